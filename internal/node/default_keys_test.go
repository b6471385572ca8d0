package node_test

import (
	"crypto/ecdsa"
	"crypto/rsa"
	"testing"

	"synod/client"
	"synod/examples/logging/logapp"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/preparedkeys"
	"synod/internal/store/tables"
	"synod/receipt"
)

// encryptionKey returns the public key with which others encrypt ledger secrets for the node.
func (s *service) encryptionKey() *rsa.PublicKey {
	return testkit.Must(identity.ParsePublicKeyPEM([]byte(s.Gate().EncryptionKey()))).(*rsa.PublicKey)
}

// wantDefaultKeys wants the node and its service to have keys as the product makes them.
func (s *service) wantDefaultKeys() {
	s.t.Helper()
	if got := s.Gate().PublicKey().Params().Name; got != "P-384" {
		s.t.Errorf("the node's curve: got %s, want P-384", got)
	}
	cert := testkit.Must(identity.ParseCertPEM([]byte(s.ServiceCertificate())))
	if got := cert.PublicKey.(*ecdsa.PublicKey).Params().Name; got != "P-384" {
		s.t.Errorf("the service's curve: got %s, want P-384", got)
	}
	if preparedkeys.Contains(s.encryptionKey()) {
		s.t.Error("got a prepared encryption key, want one that the node has made")
	}
}

// TestServiceLivesAndRecoversWithDefaultKeys covers what most other tests leave out to save time: the
// curve P-384, and nodes that make their own RSA keys.
func TestServiceLivesAndRecoversWithDefaultKeys(t *testing.T) {
	t.Parallel()
	first := setup{app: logapp.New(), onP384: true}.start(t)
	first.wantDefaultKeys()
	first.open()
	first.record(1, "before the join")

	second := first.attach("")
	id := identity.NodeIDOf(second.Gate().PublicKey())
	first.status(id, tables.NodePending)
	first.commit(trustAction(id))
	second.wantState("PartOfNetwork")
	second.wantDefaultKeys()

	// The second node gets the new ledger secret under its RSA key.
	first.commit(client.Action{Name: "trigger_ledger_rekey"})
	written := first.record(2, "after the rekey")
	second.poll("the receipt from the second node", func() error {
		_, err := second.reuse(second.Node, nil).Receipt(t.Context(), written, receipt.Options{TxID: written})
		return err
	})
	second.wantRecord(1, "before the join")
	second.wantRecord(2, "after the rekey")
	testkit.NoError(t, second.stop())

	recovered := first.recover(false)
	recovered.reopen()
	recovered.wantDefaultKeys()
	recovered.wantRecord(1, "before the join")
	recovered.wantRecord(2, "after the rekey")
	recovered.wantPast(written.String(), recovered.record(3, "after the recovery").String())
}

// If two parties had the same prepared key, the tests of custody could not tell who can read a secret.
func TestNodesAndMembersOfATestHaveDifferentKeys(t *testing.T) {
	t.Parallel()
	first := start(t, logapp.New())
	first.governed()
	owners := map[string]string{} // by modulus
	note := func(owner string, key *rsa.PublicKey) {
		if other, found := owners[key.N.String()]; found {
			t.Errorf("%s has the key of %s, want a key of its own", owner, other)
		}
		owners[key.N.String()] = owner
	}
	for _, key := range shareKeys() {
		note("a member", testkit.Must(identity.ParsePublicKeyPEM([]byte(key.public))).(*rsa.PublicKey))
	}
	note("the first node", first.encryptionKey())
	note("a joining node", first.attach("").encryptionKey())
	t.Run("subtest", func(t *testing.T) {
		note("the node of a subtest", start(t, logapp.New()).encryptionKey())
	})
}
