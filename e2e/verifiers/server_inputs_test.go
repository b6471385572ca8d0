//go:build e2e

package verifiers

import (
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	_ "modernc.org/sqlite"

	"synod/internal/lab/testkit"
)

// the driver of the server's database

var (
	backupKind   = &kind{inputs: backupInputs}
	historyKind  = &kind{inputs: historyInputs}
	auditLogKind = &kind{inputs: auditLogInputs}
)

// backupOf returns a backup as a hostile store would make it: all digests in its manifest match its files.
func backupOf(manifest []byte, chunks, snapshot files) ([]byte, files) {
	all := files{}
	var listed []object
	add := func(path string, data []byte) {
		all[path] = data
		listed = append(listed, object{"path": path, "size_bytes": len(data), "sha256": digest(data)})
	}
	last := 0
	for _, c := range parseLedger(chunks) {
		add("ledger/"+c.name, chunks[c.name])
		last = max(last, c.last())
	}
	for path, data := range snapshot {
		add(path, data)
	}
	return with(with(manifest, listed, "files"), last, "last"), all
}

// writeBackup writes a backup of bank that shares no file with another. Its name is later than the manifest's.
func writeBackup(store string, manifest []byte, content files, later time.Duration) (name string) {
	made := testkit.Must(time.Parse(time.RFC3339, textAt(decode(manifest), "created_at")))
	name = "bank-" + made.Add(later).Format("20060102-150405")
	network, _, _ := strings.Cut(textAt(decode(manifest), "series"), "-")
	series := network + "-" + digest([]byte(name))[:16]
	content.writeTo(store, "_shared", series)
	write(store, name+"/manifest.json", with(with(manifest, name, "name"), series, "series"))
	return name
}

// keepNewestBackupWhole gives an honest backup the latest name in the server's store. If an altered one had it, the
// server would replace that one, and bank's ledger would grow beyond what the oracle knows.
func (w *world) keepNewestBackupWhole() {
	manifest, content := backupOf(w.bank.manifest, w.bank.ledger.files(), w.bank.snapshot)
	writeBackup(w.store(), manifest, content, time.Hour)
}

// backupInputs has each altered ledger as a backup, and alters the snapshot and the manifest too.
func backupInputs(w *world, random *rand.Rand) []input {
	list := ledgerInputs(w, random)
	for i, in := range list {
		// Without a snapshot, only the check of the ledger can refuse an alteration of it.
		var snapshot files
		if in.owner != nil {
			snapshot = in.owner.snapshot
		}
		list[i].data, list[i].files = backupOf(w.bank.manifest, in.files, snapshot)
	}
	add := func(col column, name string, manifest []byte, owner *service, snapshot files) {
		in := input{column: col, name: name, owner: owner, damaged: col != honest}
		in.data, in.files = backupOf(manifest, owner.ledger.files(), snapshot)
		list = append(list, in)
	}
	manifest := w.bank.manifest
	add(honest, "without a snapshot", manifest, w.bank, nil)
	add(anotherService, "its ledger and its certificate", with(manifest, w.other.certificate, "service"), w.other, w.other.snapshot)
	add(anotherService, "its certificate", with(manifest, w.other.certificate, "service"), w.bank, w.bank.snapshot)
	add(anotherService, "its snapshot", manifest, w.bank, w.other.snapshot)
	add(secondCertificate, "in the manifest, for its ledger", with(manifest, w.bank.certificate+w.other.certificate, "service"), w.other, w.other.snapshot)
	for path, data := range w.bank.snapshot {
		flipped := slices.Clone(data)
		flipped[len(data)/4+random.IntN(len(data)/2)] ^= 1
		add(changed, "one bit of the snapshot", manifest, w.bank, files{path: flipped})
		add(changed, "the snapshot to zeros", manifest, w.bank, files{path: make([]byte, len(data))})
		add(renamed, "the snapshot", manifest, w.bank, files{"snapshots/snapshot_4_5.committed": data})
	}
	promised := with(list[0].data, len(w.bank.ledger.entries())+2, "last")
	return append(list, input{column: omitted, name: "entries that the manifest promises", data: promised, files: list[0].files, damaged: true})
}

// historyInputs are responses of the managed service's identity service.
func historyInputs(w *world, random *rand.Rand) []input {
	history := func(s *service) []byte {
		return without(get(string(read(w.server.Data, "ca.pem")), w.server.URL+"/ledgerIdentity/"+s.name), "nodes")
	}
	own, foreign := history(w.bank), history(w.other)
	earlier := path{"previousIdentities", 0, "certificate"}
	list := []input{
		{column: honest, name: "history", owner: w.bank, data: own},
		{column: anotherService, name: "its history", owner: w.other, data: foreign},
		{column: anotherService, name: "its key as an earlier one", data: with(own, w.other.certificate, earlier...)},
		{column: secondCertificate, name: "behind the present one", data: with(own, w.bank.certificate+w.other.certificate, "ledgerTlsCertificate")},
		{column: reordered, name: "the two keys", data: swapped(own, earlier, path{"ledgerTlsCertificate"})},
	}
	// The command contacts the address in the response, so that stays one of this test.
	more := slices.DeleteFunc(w.jsonAlterations(own, foreign, random), func(in input) bool {
		return in.name == "appUri" && in.column != anotherService && in.column != omitted
	})
	return append(list, more...)
}

// auditLog is a copy of the server's database. The hash of its last entry stands for a service's key.
type auditLog struct {
	owner *service
	files files
}

func openDatabase(dir string) *sql.DB {
	return testkit.Must(sql.Open("sqlite", "file:"+filepath.Join(dir, "server.db")+"?_pragma=busy_timeout(60000)"))
}

func (w *world) copyAuditLog(t *testing.T) auditLog {
	dir := t.TempDir()
	live := openDatabase(w.server.Data)
	testkit.Must(live.ExecContext(t.Context(), "VACUUM INTO ?", filepath.Join(dir, "server.db")))
	check(live.Close())
	write(dir, "server.db.key", read(w.server.Data, "server.db.key"))

	owner := &service{name: "the server", facts: facts{}}
	db := openDatabase(dir)
	rows := testkit.Must(db.QueryContext(t.Context(), "SELECT seq, principal, action, target, result, lower(hex(hash)) FROM audit ORDER BY seq"))
	for rows.Next() {
		var seq int
		var principal, action, target, outcome string
		check(rows.Scan(&seq, &principal, &action, &target, &outcome, &owner.fingerprint))
		owner.facts.add(seq, "logged", seq, principal, action, target, outcome)
	}
	check(errors.Join(rows.Err(), rows.Close(), db.Close()))
	return auditLog{owner, readFiles(dir)}
}

// auditLogInputs are statements that alter the copy of the database.
func auditLogInputs(w *world, random *rand.Rand) []input {
	last := len(w.auditLog.owner.facts)
	some := 1 + random.IntN(last-2)
	const copyOf = "INSERT INTO audit SELECT %d, at, principal, action, target, result, request_id, hash FROM audit WHERE seq = %d"
	altered := func(col column, name, format string, args ...any) input {
		return input{column: col, name: name, data: fmt.Appendf(nil, format, args...), damaged: true}
	}
	return []input{
		{column: honest, name: "log", owner: w.auditLog.owner, data: []byte("SELECT 1")},
		altered(unsignedEnd, "an entry after the kept hash", copyOf, last+1, some),
		altered(changed, "a result", "UPDATE audit SET result = 'denied' WHERE seq = %d", some),
		altered(omitted, "an entry", "DELETE FROM audit WHERE seq = %d", some),
		altered(omitted, "the end", "DELETE FROM audit WHERE seq > %d", some),
		altered(repeated, "the last entry", copyOf, last+1, last),
		altered(repeated, "an entry before the first", copyOf, 0, some),
		altered(reordered, "two entries", "UPDATE audit SET seq = -seq WHERE seq IN (%d, %d); UPDATE audit SET seq = %d + seq WHERE seq < 0", some, some+1, 2*some+1),
		altered(renamed, "a principal", "UPDATE audit SET principal = 'alice' WHERE seq = %d", some),
	}
}
