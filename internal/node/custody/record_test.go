package custody

import (
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"synod"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/identity"
	"synod/internal/lab/fakesnp"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/preparedkeys"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/founding"
	"synod/internal/store/kv"
	"synod/internal/store/sealing"
	"synod/internal/store/tables"
)

var testRoot = sync.OnceValues(simulated.NewRoot)

// attestedGate returns a gate whose measurement begins with code. Its clock is a century ahead, and
// it lacks a revocation list that it requires.
func attestedGate(t *testing.T, service *Service, code byte) *Gate {
	t.Helper()
	root := testkit.Must(testRoot())
	chip := testkit.Must(root.NewChip(simulated.Model{TCB: snp.TCB{4, 0, 0, 0, 0, 0, 0x18, 0xdb}, ID: [64]byte{code}}))
	guest := testkit.Must(fakesnp.New(root, chip, simulated.Guest{Measurement: [48]byte{code}}, "", t.TempDir()))
	g := testkit.Must(New(identity.Secp256r1, service, preparedkeys.Of(t).Next))
	data := testkit.Must(attest.ReportDataOf(g.PublicKey()))
	q := tables.QuoteInfo{Format: string(attest.FormatSNP), Quote: testkit.Must(guest.Report([64]byte(append(data[:], make([]byte, 32)...)))), Endorsements: chip.Endorsements()}
	g.Attach(Node{
		Store: kv.New(), Evidence: q, Claims: testkit.Must(verify(attest.Verifier{SNP: snp.Verifier{Roots: root}}, g.id, q)),
		Verifier: func() attest.Verifier {
			return attest.Verifier{Now: func() time.Time { return time.Now().AddDate(100, 0, 0) }, SNP: snp.Verifier{Roots: root, Revocation: snp.RevocationRequired}}
		},
	})
	return g
}

func founder(t *testing.T, code byte) *Gate {
	t.Helper()
	g := attestedGate(t, &Service{}, code)
	if err := g.NewServiceKey(identity.SelfSignedRequest{Subject: "CN=service", NotBefore: time.Now(), Days: 1}); err != nil {
		t.Fatal(err)
	}
	return g
}

func codeIn(g *Gate) (first []string) {
	for _, c := range g.record.known.Code {
		first = append(first, c.Measurement[:2])
	}
	slices.Sort(first)
	return first
}

func TestGiverCannotHideItself(t *testing.T) {
	tier.Check(t)
	giver := founder(t, 0xbb)
	for name, c := range map[string]struct {
		change func(to *Gate, r *joinRecord) *joinRecord
		want   string
	}{
		"it signs an empty record": {func(_ *Gate, r *joinRecord) *joinRecord { return r }, "aa bb"},
		"it sends no record":       {func(*Gate, *joinRecord) *joinRecord { return nil }, "aa incomplete"},
		"it shows the evidence of another node": {func(to *Gate, r *joinRecord) *joinRecord {
			r.Evidence = to.node.Evidence
			return r
		}, "aa virtual"},
		"it sends a record that was for another node": {func(*Gate, *joinRecord) *joinRecord {
			return testkit.Must(giver.recordFor(giver.id, giver.node.Evidence))
		}, "aa incomplete"},
		"it sends a record that was for a caller": {func(to *Gate, r *joinRecord) *joinRecord {
			r.SignedRecord = *testkit.Must(giver.signRecord(founding.ForCaller, []byte(to.id)))
			return r
		}, "aa incomplete"},
		"it sends a record of another service": {func(to *Gate, _ *joinRecord) *joinRecord {
			return testkit.Must(founder(t, 0xaa).recordFor(to.id, to.node.Evidence))
		}, "aa incomplete"},
	} {
		to := attestedGate(t, giver.service, 0xaa)
		giver.note(to.id, to.node.Evidence)
		giver.record.known = founding.Record{}
		to.inherit(c.change(to, testkit.Must(giver.recordFor(to.id, to.node.Evidence))))
		got := strings.Join(codeIn(to), " ")
		if to.record.known.Incomplete {
			got += " incomplete"
		}
		if to.record.known.Virtual {
			got += " virtual"
		}
		if got != c.want {
			t.Errorf("%s: the record has %q, want %q", name, got, c.want)
		}
	}
}

func TestRecordHasNodesThatOthersAdmit(t *testing.T) {
	tier.Check(t)
	g := founder(t, 0xaa)
	g.origin = 2
	for i, c := range []struct {
		code       byte
		status     tables.NodeStatus
		mark, want string
	}{
		{0xbb, tables.NodeTrusted, "", "aa"}, // before the recovery
		{0xcc, tables.NodePending, "", "aa"},
		{0xdd, tables.NodeTrusted, boundMark, "aa dd"},
		{0xee, tables.NodeTrusted, "", "aa dd ee incomplete"}, // 0.2.0
	} {
		other := attestedGate(t, g.service, c.code)
		tx := g.node.Store.Begin()
		tx.Put(tables.Nodes, []byte(other.id), testkit.Must(json.Marshal(tables.NodeInfo{Status: c.status, QuoteInfo: other.node.Evidence, EncryptionPubKey: c.mark})))
		testkit.NoError(t, g.node.Store.Commit(tx.WriteSet(), synod.TxID{View: 2, SeqNo: g.node.Store.Tip().SeqNo + 1}))
		tx.Release()
		got := strings.Join(codeIn(g), " ")
		if g.record.known.Incomplete {
			got += " incomplete"
		}
		if got != c.want {
			t.Errorf("after row %d, the record has %q, want %q", i, got, c.want)
		}
	}
}

// A node of 0.2.0 passes the key on without the record.
func TestStatementKeepsCeilingWithoutRecord(t *testing.T) {
	tier.Check(t)
	g := founder(t, 0xaa)
	other := attestedGate(t, g.service, 0xbb)
	for _, ceiling := range []bool{false, true} {
		tx := g.node.Store.Begin()
		statement := testkit.Must(json.Marshal(founding.Statement{Version: founding.Version, ServiceKey: identity.ServiceKID(g.service.Key()), Ceiling: ceiling}))
		tx.Put(tables.Foundings, founding.RowKey(1), testkit.Must(json.Marshal(tables.Founding{Statement: statement})))
		if err := g.checkCeiling(tx, other.id, g.node.Evidence); (err != nil) != ceiling {
			t.Errorf("the evidence of another node: got %v, want a refusal: %t", err, ceiling)
		}
		if err := g.checkCeiling(tx, other.id, other.node.Evidence); err != nil {
			t.Errorf("expired endorsements and no revocation list: got %v, want nil", err)
		}
		tx.Release()
	}
}

// Whoever knows the keys of old firmware can write a sealed file for this version.
func TestResumeRecordsFirmwareOfSealedFile(t *testing.T) {
	const old = "0100000000000001"
	for _, record := range []json.RawMessage{[]byte("{}"), nil} {
		g := founder(t, 0xaa)
		g.unsealed = &sealing.Service{Record: record, TCB: old}
		tx := g.node.Store.Begin()
		g.inheritSealed(tx)
		tx.Release()
		got := g.record.known
		if got.Incomplete != (record == nil) || !slices.ContainsFunc(got.Firmware, func(f founding.Firmware) bool { return f.TCB == old }) {
			t.Errorf("sealed record %q: got %+v, want TCB %s, and incomplete only without a record", record, got, old)
		}
	}
}
