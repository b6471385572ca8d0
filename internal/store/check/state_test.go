package check

import (
	"testing"
	"time"

	"synod"
	"synod/internal/crypto/identity"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// CCF's reader accepts these rows, so a recovery must not end at them.
func TestRowsOfOtherReleases(t *testing.T) {
	var sig signatureWrites
	both := []kv.Write{{Key: tables.UnitKey(), Value: []byte("ECDSA")}, {Key: []byte{1, 7: 0}, Value: []byte("other")}}
	if err := sig.take(kv.MapWrites{Name: tables.COSESignatures, Writes: both}); err != nil || string(sig.cose) != "ECDSA" {
		t.Errorf("signatures of two identities: %q, %v", sig.cose, err)
	}
	s := newState()
	learner := kv.MapWrites{Name: tables.Nodes, Writes: []kv.Write{{Key: []byte("n"), Value: []byte(`{"status":"Learner"}`)}}}
	if err := s.nodes(learner); err != nil {
		t.Error(err)
	}
	if Accepts(kv.New(), &kv.WriteSet{Maps: []kv.MapWrites{learner}}) == nil {
		t.Error("a new transaction may write a former status")
	}
}

// CCF's reader looks at a node's status and certificate only when the node signs.
func TestOddNodesMayExistButNotSign(t *testing.T) {
	var certs [2]string
	for i := range certs {
		p, err := identity.NewUser("node", identity.Secp384r1, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		certs[i] = p.CertPEM
	}
	key, err := certificateKey([]byte(certs[0]))
	if err != nil {
		t.Fatal(err)
	}
	id := identity.NodeIDOf(key)
	row := func(table, value string) kv.MapWrites {
		return kv.MapWrites{Name: table, Writes: []kv.Write{{Key: []byte(id), Value: []byte(value)}}}
	}
	for name, odd := range map[string]kv.MapWrites{
		"an unknown status":      row(tables.Nodes, `{"status":"Banned"}`),
		"a row that is null":     row(tables.Nodes, `null`),
		"a row that is no JSON":  row(tables.Nodes, "rubbish"),
		"no certificate":         row(tables.NodeEndorsedCertificates, "rubbish"),
		"another's certificate":  row(tables.NodeEndorsedCertificates, certs[1]),
		"rubbish in its own row": row(tables.Nodes, `{"status":"Trusted","cert":"rubbish"}`),
	} {
		v := NewVerifier()
		for i, m := range []kv.MapWrites{row(tables.Nodes, `{"status":"Trusted"}`), row(tables.NodeEndorsedCertificates, certs[0]), odd} {
			entry := &ledger.Entry{TxID: synod.TxID{View: 2, SeqNo: synod.SeqNo(i + 1)}}
			if _, err := v.AddDecoded(&Decoded{entry: entry, Maps: []kv.MapWrites{m}}); err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			if _, err := v.signingKey(&tables.SignatureRecord{Node: id}); (err == nil) != (i == 1) {
				t.Errorf("%s, a signature after entry %d: %v", name, i+1, err)
			}
		}
		if Accepts(kv.New(), &kv.WriteSet{Maps: []kv.MapWrites{odd}}) == nil {
			t.Errorf("a new transaction may write %s", name)
		}
	}
}

func TestServiceStatusMayNotJump(t *testing.T) {
	for from, allowed := range mayFollow {
		for _, to := range []tables.ServiceStatus{tables.ServiceOpening, tables.ServiceOpen, tables.ServiceWaitingForRecoveryShares, tables.ServiceRecovering, "Closed"} {
			want := to == from || to == tables.ServiceOpening
			for _, a := range allowed {
				want = want || a == to
			}
			if got := statusMayChange(from, to); got != want {
				t.Errorf("%s to %s: %v", from, to, got)
			}
		}
	}
}
