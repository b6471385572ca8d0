//go:build e2e

package verifiers

import (
	"encoding/binary"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"
)

func (w *world) writeTrust(t *testing.T, s *service) []byte {
	file := filepath.Join(t.TempDir(), "trust.json")
	w.synod(t, "trust", "write", "--url", s.url, "--service-cert", s.certificateFile(), "--out", file)
	return read(file)
}

// withoutTrustFile returns the reason why a row has no input in the column trustFile, or "".
func (r row) withoutTrustFile() string {
	isThis := func(other row) bool { return other.name == r.name }
	switch {
	case slices.ContainsFunc(slices.Concat(clientRows(), portalRows()), isThis):
		return "e2e/clients and e2e/portal give them trust files"
	case r.name == backupByServer:
		return ""
	case r.kind == auditLogKind:
		return "it verifies a server, which has no members"
	}
	return r.keyless
}

// withTrustFile is withKey for a trust file.
func (c *cell) withTrustFile(args []string) []string {
	args = append(args, "--policy", c.file("trust.json", c.key.policy))
	if c.key.text != "" {
		args = append(args, "--service-cert", c.file("trusted.pem", []byte(c.key.text)))
	}
	if c.key.successions != nil {
		args = append(args, "--successions", c.file("successions.json", c.key.successions))
	}
	if c.row.kind == stateKind && c.want == refused {
		args = append(args, "--timeout", "1s") // they wait for the members' signatures
	}
	return args
}

// savedOnWindows returns a text as PowerShell's > writes it.
func savedOnWindows(text []byte) (saved []byte) {
	for _, unit := range utf16.Encode([]rune("\ufeff" + strings.ReplaceAll(string(text), "\n", "\r\n"))) {
		saved = binary.LittleEndian.AppendUint16(saved, unit)
	}
	return saved
}

func (w *world) successions() []byte {
	return savedOnWindows(w.bank.get("/gov/service/successions?api-version=2024-07-01"))
}

// trustFileAlterations give a verifier a trust file instead of a certificate.
func (w *world) trustFileAlterations(r row, base input) (list []input) {
	var successions []byte // the others find them in the ledger, or ask the node
	if r.name == backupByServer || slices.ContainsFunc(receiptRows(), func(other row) bool { return other.name == r.name }) {
		successions = w.successions()
	}
	add := func(name string, in input, k key, want verdict) {
		k.successions = successions
		in.column, in.name, in.key, in.want = trustFile, name, &k, want
		list = append(list, in)
	}
	s := base.owner
	add("another service's", base, key{policy: w.other.trust, listed: []identity{w.other.identity}}, refused)
	if r.kind == forkKind {
		add("with a root of the fork as its floor", base, key{policy: w.trustFileOfFork(base), listed: []identity{s.identity}}, verified)
		return list
	}
	newer := key{policy: s.trust, listed: []identity{s.identity}}
	add("of the present key", base, newer, verified)
	if s.earlier == nil {
		return list
	}
	older := key{policy: savedOnWindows(s.olderTrust), listed: []identity{*s.earlier, s.identity}}
	add("from before the recovery, saved on Windows", base, older, verified)

	// The service's only member has signed. For files that name others, that is nobody, or a minority.
	signer, absent := at(decode(s.olderTrust), "consortium", "members", 0), object{"key": digest(nil)}
	unsigned := with(s.olderTrust, []any{absent}, "consortium", "members")
	minority := with(with(s.olderTrust, []any{signer, absent}, "consortium", "members"), 2, "consortium", "threshold")
	old := []identity{*s.earlier}
	add("an unsigned recovery", base, key{policy: unsigned, listed: old}, refused)
	add("a recovery that a minority has signed", base, key{policy: minority, listed: old}, refused)
	add("a recovery below the floor", base, key{policy: s.lostTrust, listed: old}, refused)
	add("beside a pin of the old key", base, key{policy: s.olderTrust, text: s.earlier.certificate, listed: old}, refused)
	if r.kind == nodeKind {
		add("a relay in between", input{url: w.relay(s, false)}, older, refused)
	}
	kept, dropped := s.payments[0].receiptFor(r.kind), s.dropped.receiptFor(r.kind)
	if kept != nil {
		add("an older file, and a kept transaction", input{data: kept}, older, verified)
		add("a newer file, and a kept transaction", input{data: kept}, newer, verified)
		add("an older file, and a dropped transaction", input{data: dropped}, older, refused)
		add("a newer file, and a dropped transaction", input{data: dropped}, newer, refused)
	}
	return list
}

// receiptFor returns nil if the kind is no receipt.
func (p payment) receiptFor(k *kind) []byte {
	return map[*kind][]byte{jsonReceiptKind: p.json, coseReceiptKind: p.cose, savedEntryKind: p.saved, metadataKind: p.metadata, hiddenKind: p.hidden}[k]
}

// trustFileOfFork returns a trust file for the service of a recorded fork, which has no node to write one.
func (w *world) trustFileOfFork(fork input) []byte {
	file := with(w.other.trust, fork.owner.fingerprint, "service_keys", 0, "value")
	file = with(file, fork.owner.certificate, "consortium", "service_certificate")
	return with(file, at(decode(fork.data), "older"), "consortium", "floor")
}
