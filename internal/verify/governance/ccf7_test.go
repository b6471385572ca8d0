package governance

import (
	"strings"
	"testing"

	"synod/internal/crypto/cose"
	"synod/internal/lab/testkit"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
	"synod/internal/verify/ledgercheck"
)

// Nodes of CCF 7 write these tables, but not in every way.
func TestTablesOfCCF7(t *testing.T) {
	s := newService(t, defaultConstitution())
	join := func(tx *kv.Tx) { s.put(tx, tables.Nodes, "new", tables.NodeInfo{Status: tables.NodePending}) }
	key := func(tx *kv.Tx) { s.put(tx, tables.CCFSealedKeys, "new", "key") }
	s.tx(func(tx *kv.Tx) { join(tx); key(tx) })
	replaced := s.tx(key)
	forPending := s.tx(func(tx *kv.Tx) {
		tx.Put(tables.CCFSealedShares, tables.UnitKey(), []byte(`{"encrypted_wrapping_keys":{"new":""}}`))
	})
	s.tx(func(tx *kv.Tx) {
		tx.Delete(tables.Nodes, []byte("new"))
		tx.Delete(tables.CCFSealedKeys, []byte("new"))
	})
	s.sign()
	if found := s.replay().Findings; len(found) != 2 || found[0].TxID != replaced || found[1].TxID != forPending {
		t.Errorf("want findings at %s and %s: %+v", replaced, forPending, found)
	}
}

// A second row must neither hide a false endorsement, nor count as a violation in a ledger of CCF 8.
func TestSecondEndorsementLeavesTheFirstChecked(t *testing.T) {
	const second = "\x01\x00\x00\x00\x00\x00\x00\x00"
	for _, c := range []struct {
		name                string
		secondIdentity, own bool
		want                string
	}{
		{"CCF 8", true, true, ""},
		{"a false endorsement", true, false, "is not signed with the service's key"},
		{"no second identity", false, false, "other changes than the endorsement"},
	} {
		s := newService(t, defaultConstitution())
		s.tx(func(tx *kv.Tx) {
			tx.Put(tables.CCFSigningIdentities, tables.UnitKey(), []byte("{}"))
			if c.secondIdentity {
				tx.Put(tables.CCFSigningIdentities, []byte(second), []byte("{}"))
			}
			s.put(tx, tables.Service, "", tables.ServiceInfo{Cert: s.cert, Status: tables.ServiceRecovering})
		})
		s.setStatus(tables.ServiceWaitingForRecoveryShares)
		key := s.signer.ServiceKey
		if !c.own {
			key = s.signer.NodeKey
		}
		endorsement := testkit.Must(cose.SignEndorsement(key, cose.Endorsement{IssuedAt: 1, EpochStart: s.next(), EndorsedKey: []byte("key")}))
		opened := s.tx(func(tx *kv.Tx) {
			s.put(tx, tables.Service, "", tables.ServiceInfo{Cert: s.cert, Status: tables.ServiceOpen})
			s.put(tx, tables.ServiceEndorsement, "", tables.COSEEndorsement{Endorsement: endorsement, EndorsementEpochBegin: s.next()})
			tx.Put(tables.ServiceEndorsement, []byte(second), []byte("{}"))
		})
		s.sign()
		dir := t.TempDir()
		s.write(dir)
		files, history, err := Directory(t.Context(), ledgercheck.Inspect, dir)
		testkit.NoError(t, err)
		got := ""
		for _, f := range history.Findings {
			if f.TxID == opened {
				got += f.Text
			}
		}
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
		if u := files.Unchecked; u.Endorsements != 1 || (u.Identities == 1) != c.secondIdentity {
			t.Errorf("%s: unchecked are %+v", c.name, u)
		}
	}
}
