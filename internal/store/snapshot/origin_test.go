package snapshot

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"os"
	"testing"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/store/founding"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
	"synod/receipt"
)

func TestFindOriginAcceptsOnlyGenuineSnapshots(t *testing.T) {
	const (
		seven = "../../node/testdata/ccf-releases/7/"
		six   = "../../node/testdata/ccf-releases/6/"
		early = "snapshot_8_9.committed"
	)
	for what, x := range map[string]struct {
		snapshots, name, cert, ledger string
		flip                          int // from the end of the file
		want                          error
	}{
		"COSE, one recovery ago": {seven + "snapshots/", early, seven + "service_cert.pem", seven + "ledger", 0, nil},
		"JSON, two recoveries ago": {
			"../ledger/testdata/snapshots/", "snapshot_30_31.committed", "../../node/testdata/ccf-service/service-3_cert.pem", "../check/testdata/ledger", 0, nil,
		},
		"no ledger":           {seven + "snapshots/", early, seven + "service_cert.pem", "missing", 0, receipt.ErrWrongService},
		"another identity":    {seven + "snapshots/", early, six + "service_cert.pem", seven + "ledger", 0, receipt.ErrWrongService},
		"of another service":  {six + "snapshots/", early, seven + "service_cert.pem", seven + "ledger", 0, receipt.ErrWrongService},
		"a changed signature": {seven + "snapshots/", early, seven + "service_cert.pem", seven + "ledger", 1, receipt.ErrBadSignature},
		"a changed table":     {seven + "snapshots/", early, seven + "service_cert.pem", seven + "ledger", 2000, ErrDigest},
	} {
		file, err := os.ReadFile(x.snapshots + x.name)
		testkit.NoError(t, err)
		cert, err := os.ReadFile(x.cert)
		testkit.NoError(t, err)
		if x.flip > 0 {
			file[len(file)-x.flip] ^= 1
		}
		name, _ := ledger.ParseSnapshotName(x.name)
		o, err := FindOrigin(bytes.NewReader(file), int64(len(file)), name, string(cert), []string{x.ledger})
		if !errors.Is(err, x.want) || err == nil && o.Evidence.TxID.SeqNo != name.Evidence {
			t.Errorf("%s: %v, want %v", what, err, x.want)
		}
	}
}

// The host can replace the file after FindOrigin, so each load compares it with the statement again.
func TestStatementStandsOnlyForTheSnapshotThatItNames(t *testing.T) {
	s := newService(t, 2)
	file, trust := s.snapshot()
	digest := testkit.Must(Verify(bytes.NewReader(file), int64(len(file)), trust)).Digest
	for named, want := range map[string]error{hex.EncodeToString(digest[:]): nil, hex.EncodeToString(make([]byte, 32)): ErrEvidence, "": ErrEvidence} {
		text := testkit.Must(json.Marshal(founding.Statement{Version: founding.Version, Previous: &founding.Previous{Last: s.sig.TxID, Snapshot: named}}))
		s.set(tables.Foundings, founding.RowKey(trust.Name.Evidence), testkit.Must(json.Marshal(tables.Founding{Statement: text})))
		first := testkit.Must(ledger.ParseEntry(s.entries[s.store.Tip().SeqNo]))
		first.TxID.SeqNo = trust.Name.Evidence
		_, err := loadBytes(file, Origin{Service: string(s.cert), Evidence: first}.Trust(trust.Name), nil)
		if !errors.Is(err, want) {
			t.Errorf("the statement names %q: got %v, want %v", named, err, want)
		}
	}
}

// A secret that was replaced cannot stand for the evidence.
func TestReplacedSecretDoesNotVouchForEvidence(t *testing.T) {
	old, now, chain := secrets.SecretFrom([32]byte{1}), secrets.SecretFrom([32]byte{2}), secrets.NewChain()
	chain.Set(1, old)
	chain.Set(10, now)
	id := synod.TxID{View: 2, SeqNo: 20}
	if evidence := string(now.CommitEvidence(nil, id)); sameSecret(chain, 9, id, evidence) || !sameSecret(chain, 10, id, evidence) {
		t.Error("want only the snapshot after the rekey")
	}
}
