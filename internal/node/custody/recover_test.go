package custody

import (
	"encoding/json"
	"errors"
	"testing"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/founding"
	"synod/internal/store/kv"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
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
			t.Error("the ciphertext opens without a label, want an error")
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

// A former node has the service key, but not the newest secret. It can end a ledger under a secret of its own, and have
// the true links listed, so that members see no change of the shares. Then only the node can refuse.
func TestSharesMustOpenTheLinksOfTheStatement(t *testing.T) {
	tier.Check(t)
	const origin = 100
	older, newest, own := secrets.SecretFrom([secrets.Size]byte{1}), secrets.SecretFrom([secrets.Size]byte{2}), secrets.SecretFrom([secrets.Size]byte{3})
	trueLink, ownLink := testkit.Must(newest.Wrap(older)), testkit.Must(own.Wrap(own))
	for name, c := range map[string]struct {
		wrapped *secrets.Secret
		links   []tables.Bytes
		want    error
	}{
		"the true secret": {newest, []tables.Bytes{trueLink}, nil},
		"its own secret, and no true link, which members doubt": {own, []tables.Bytes{ownLink}, nil},
		"its own secret, and the true link":                     {own, []tables.Bytes{trueLink}, ErrForged},
		"its own secret, and the true link after its own":       {own, []tables.Bytes{ownLink, trueLink}, ErrForged},
	} {
		t.Run(name, func(t *testing.T) {
			p, _ := openService(t)
			p.origin = origin
			p.chain.Set(origin, secrets.SecretFrom([secrets.Size]byte{4}))
			p.recovery.Store(&recovery{shareSecret: testkit.Must(secrets.NewSecret())})
			wrapping := testkit.Must(secrets.NewWrappingKeyOn(false, "", 1, 1))
			statement := testkit.Must(json.Marshal(founding.Statement{Version: founding.Version, Kind: founding.Recovery, Previous: &founding.Previous{Last: synod.TxID{View: 2, SeqNo: origin - 1}, Links: c.links}}))
			tx := p.node.Store.Begin()
			defer tx.Release()
			testkit.NoError(t, errors.Join(
				tables.PutJSON(tx, tables.Service, tables.UnitKey(), tables.ServiceInfo{Cert: p.service.PEM(), Status: tables.ServiceOpen, CurrentServiceCreateTxID: &synod.TxID{View: 4, SeqNo: origin}}),
				tables.PutJSON(tx, tables.Foundings, founding.RowKey(origin), tables.Founding{Statement: statement}),
				tables.PutJSON(tx, tables.Shares, tables.UnitKey(), tables.RecoveryShares{WrappedLatestLedgerSecret: wrapping.Wrap(c.wrapped)}),
			))
			_, _, err := p.SubmitShare(tx, "m", wrapping.Full.Bytes())
			testkit.NoError(t, err)

			_, err = p.Recover(tx)
			if !errors.Is(err, c.want) {
				t.Errorf("got %v, want %v", err, c.want)
			}
			released := p.recovery.Load().sent.Load() != nil
			if released != (c.want == nil) {
				t.Errorf("got released secrets %t, want %t", released, c.want == nil)
			}
		})
	}
}
