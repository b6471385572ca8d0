package custody

import (
	"errors"
	"testing"

	"synod"
	"synod/internal/consensus/apply"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
)

// A former node can claim a recovery in its response to a join request. The true ledger and its next
// rekey fit that response. As primary, the node would then keep the secret of each node that leaves.
func TestFalseRecoveryHoldsBackNoRekey(t *testing.T) {
	tier.Check(t)
	secret := joinSecretBody{RawKey: make([]byte, secrets.Size)}
	for name, c := range map[string]struct {
		recovery *joinRecovery
		want     error
	}{
		"no recovery": {},
		"provisional": {recovery: &joinRecovery{Provisional: true, ShareSecret: secret}, want: errMisled},
		"resume":      {recovery: &joinRecovery{ShareSecret: secret}, want: errMisled},
	} {
		p, n := openService(t)
		keys := p.keysFor(n)
		keys.Recovery = c.recovery
		testkit.NoError(t, n.Accept(keys, 1, c.recovery != nil))
		testkit.NoError(t, n.BeginsFrom(nil))
		p.rekey()
		p.write(func(tx *kv.Tx) error { return tables.PutJSON(tx, tables.RekeyDue, tables.UnitKey(), true) })
		p.commit()
		testkit.NoError(t, n.follow(p))

		if err := n.Disproven(n.node.Tree.Last()); !errors.Is(err, c.want) {
			t.Errorf("%s: the node ends with %v, want %v", name, err, c.want)
		}
		_, signed := n.sign()
		tx := n.node.Store.Begin()
		rekeyed := n.RekeyIfDue(tx)
		tx.Release()
		if (signed == nil) != (c.want == nil) || (rekeyed == nil) != (c.want == nil) {
			t.Errorf("%s: got %v for a signature and %v for the due rekey, want errors: %v", name, signed, rekeyed, c.want != nil)
		}
	}
}

// The node would skip private data, and its gate would not wait for the end of a recovery.
func TestResponseThatOnlyClaimsARecoveryIsRefused(t *testing.T) {
	p, n := openService(t)
	err := n.Accept(p.keysFor(n), 1, true)
	if err == nil || n.serviceKey != nil || len(n.chain.All()) != 0 {
		t.Errorf("got %v and %d secrets, want an error and no keys", err, len(n.chain.All()))
	}
}

// A former node can give a joining node the true secret with a false first seqno. In a link, that
// would keep every later recovery from reading the ledger.
func TestLinksTakeNoSeqnoFromJoinResponse(t *testing.T) {
	recovered := func(p *testNode) {
		p.origin = p.next().SeqNo
		p.chain.Set(p.origin, secrets.SecretFrom([secrets.Size]byte{1}))
	}
	for name, c := range map[string]struct{ newSecret, link func(*testNode) }{
		"rekey":                    {(*testNode).rekey, (*testNode).rekey},
		"opening after a recovery": {recovered, func(n *testNode) { n.write(n.IssueShares) }},
	} {
		p, n := openService(t)
		c.newSecret(p)
		p.commit()
		keys := p.keysFor(n)
		again := keys.LedgerSecrets[1]
		again.From++
		keys.LedgerSecrets = append(keys.LedgerSecrets, again)
		testkit.NoError(t, n.Accept(keys, p.origin, false))
		testkit.NoError(t, n.BeginsFrom(nil))
		p.write(put("x"))
		p.commit()
		testkit.NoError(t, n.follow(p))
		c.link(n)

		stored := func(at synod.SeqNo) (tables.EncryptedPastSecret, bool, error) {
			e, err := ledger.ParseEntry(n.log[at-1])
			testkit.NoError(t, err)
			return apply.StoredSecret(e.PublicMaps)
		}
		last := secrets.Stored{At: n.node.Tree.Last()}
		var err error
		last.Row, _, err = stored(last.At)
		testkit.NoError(t, err)
		_, newest := n.chain.Latest()
		restored, err := secrets.Restore(newest, last, stored)
		if err != nil {
			t.Errorf("%s: a recovery gets %v, want the secrets", name, err)
			continue
		}
		for _, want := range p.chain.All() {
			if got, err := restored.At(want.From); err != nil || !got.Equal(want.Secret) {
				t.Errorf("%s: a recovery gets another secret for entry %d (%v), want the one in use there", name, want.From, err)
			}
		}
	}
}
