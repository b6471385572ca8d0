package successors

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/cose/cosetest"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

func newServiceCertificate() []byte {
	key := testkit.Must(identity.NewKey(identity.Secp256r1))
	return testkit.Must(identity.SelfSigned(key, identity.SelfSignedRequest{Subject: "CN=Service", NotBefore: time.Unix(0, 0), Days: 1}))
}

// A restore can bring back a member, so that two signatures are a majority for trust files and keepers, but not for the node.
func TestKeepersThatFollowPersonsDoNotMakeARecoveryTheirs(t *testing.T) {
	previous := identity.CertPEM(newServiceCertificate())
	next := newServiceCertificate()
	statement := testkit.Must(json.Marshal(map[string]any{"kind": "succession", "old_key": keyOf(previous), "service": next}))
	message := testkit.Must(cosetest.SignGov(testkit.Must(identity.NewKey(identity.Secp256r1)), "", cose.GovHeader{MsgType: "succession"}, statement))
	for signers, want := range map[string]string{
		"a/keeper b/keeper":              "no row",
		"a/keeper b/keeper c/keeper":     "by keepers: true",
		"a/keeper b/keeper c/keeper a":   "by keepers: true",
		"a b c a/keeper":                 "by keepers: false",
		"a b a/keeper b/keeper c/keeper": "by keepers: false",
	} {
		tx := kv.New().Begin()
		testkit.NoError(t, tables.PutJSON(tx, tables.PreviousServiceIdentity, tables.UnitKey(), previous))
		testkit.NoError(t, tables.PutJSON(tx, tables.Service, tables.UnitKey(), tables.ServiceInfo{
			Cert: identity.CertPEM(next), Status: tables.ServiceOpen,
			CurrentServiceCreateTxID: &synod.TxID{View: 4, SeqNo: 9}, PreviousServiceIdentityVersion: new(uint64(1)),
		}))
		for _, member := range []string{"a", "b", "c", "d"} {
			testkit.NoError(t, tables.PutJSON(tx, tables.Members, []byte(member), tables.MemberInfo{Status: tables.MemberActive}))
		}
		for signer := range strings.FieldsSeq(signers) {
			testkit.NoError(t, tables.PutJSON(tx, tables.Successions, []byte(signer), tables.SignedStatements{message}))
			testkit.NoError(t, NoteSigned(tx))
		}
		row, isNoted, err := tables.GetJSON[tables.SignedRecovery](tx, tables.SignedRecoveries, []byte("9"))
		testkit.NoError(t, err)
		got := "no row"
		if isNoted {
			got = fmt.Sprint("by keepers: ", row.ByKeepers)
		}
		if got != want {
			t.Errorf("signed by %s: got %q, want %q", signers, got, want)
		}
		tx.Release()
	}
}
