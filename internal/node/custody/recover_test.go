package custody

import (
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/secrets"
)

// A resume keeps the service key. So a former node can respond to a join request with a secret of its own,
// and then copy the true service's ciphertexts into its own ledger.
func TestPastSecretsOpenOnlyInTheirRecovery(t *testing.T) {
	tier.Check(t)
	const origin = 100
	fresh, own := secrets.SecretFrom([secrets.Size]byte{1}), secrets.SecretFrom([secrets.Size]byte{2})
	for given, want := range map[*secrets.Secret]bool{fresh: true, own: false} {
		p, n := openService(t)
		_, past := p.chain.Latest()
		for node, secret := range map[*testNode]*secrets.Secret{p: fresh, n: given} {
			node.origin = origin
			node.chain.Set(origin, secret)
			node.recovery.Store(&recovery{})
		}
		tx := p.node.Store.Begin()
		testkit.NoError(t, p.restore(tx, past, nil))
		row := tx.WriteSet().Maps[0]
		tx.Release()

		if taken, err := n.TakePast(row); taken != want {
			t.Errorf("got taken %v, %v, want %v", taken, err, want)
		}
		list, err := n.ownSecrets(row)
		testkit.NoError(t, err)
		if _, err := n.decrypt(list[0], nil); err == nil {
			t.Error("the ciphertext also passes for a rekey of an earlier release, want an error")
		}
	}
}
