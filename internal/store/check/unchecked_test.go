package check

import (
	"encoding/json"
	"testing"
	"time"

	"synod"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/merkle"
	"synod/internal/lab/testkit"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

func TestUncheckedRowsOfASnapshotSurviveACheckpoint(t *testing.T) {
	state := kv.New().Begin()
	defer state.Release()
	for _, table := range []string{tables.CCFSigningIdentities, tables.COSESignatures, tables.ServiceEndorsement, "public:app"} {
		state.Put(table, tables.UnitKey(), []byte("ECDSA"))
		state.Put(table, []byte{1, 0, 0, 0, 0, 0, 0, 0}, []byte("ML-DSA"))
	}
	service := testkit.Must(identity.NewUser("service", identity.Secp256r1, time.Now()))
	testkit.NoError(t, tables.PutJSON(state, tables.Service, tables.UnitKey(), tables.ServiceInfo{Cert: service.CertPEM, Status: tables.ServiceOpen}))
	tree := merkle.New()
	tree.Append(merkle.Hash{})
	v := testkit.Must(NewVerifierAfter(synod.TxID{View: 2, SeqNo: 1}, tree, state))
	var saved Position
	testkit.NoError(t, json.Unmarshal(testkit.Must(json.Marshal(testkit.Must(v.Position()))), &saved))
	got := testkit.Must(NewVerifierAt(saved)).Unchecked()
	if want := (Unchecked{Identities: 1, Signatures: 1, Endorsements: 1}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
