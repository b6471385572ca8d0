package custody

import (
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/kv"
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

// A transaction of restore can be undone, and another one committed.
func TestPrimaryDecryptsPastSecretsUnlessItHasJustSentThem(t *testing.T) {
	tier.Check(t)
	const origin = 100
	for _, restoresAgain := range []bool{false, true} {
		p, _ := openService(t)
		_, past := p.chain.Latest()
		p.origin = origin
		p.chain.Set(origin, secrets.SecretFrom([secrets.Size]byte{1}))
		p.recovery.Store(&recovery{})
		restore := func(older byte) kv.MapWrites {
			tx := p.node.Store.Begin()
			defer tx.Release()
			testkit.NoError(t, p.restore(tx, past, []secrets.Entry{{From: origin - 1, Secret: secrets.SecretFrom([secrets.Size]byte{older})}}))
			return tx.WriteSet().Maps[0]
		}
		committed := restore(2)
		if restoresAgain {
			restore(3)
		} else {
			p.decryptionKey = nil // it must not be needed
		}
		testkit.Must(p.TakePast(committed))
		if testkit.Must(p.chain.At(origin-1)).Bytes() != [secrets.Size]byte{2} {
			t.Errorf("restores again %t: got another secret than the committed one", restoresAgain)
		}
	}
}
