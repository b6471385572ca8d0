package custody

import (
	"errors"
	"testing"

	"synod/internal/store/kv"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
)

// A former node can claim a recovery in its response to a join request. The true ledger and its next
// rekey fit that response. As primary, the node would then keep the secret of each node that leaves.
func TestFalseRecoveryHoldsBackNoRekey(t *testing.T) {
	secret := joinSecretBody{RawKey: make([]byte, secrets.Size)}
	for name, c := range map[string]struct {
		recovery   *joinRecovery
		publicOnly bool
		want       error
	}{
		"no recovery": {},
		"provisional": {recovery: &joinRecovery{Provisional: true, ShareSecret: secret}, want: errMisled},
		"resume":      {recovery: &joinRecovery{ShareSecret: secret}, want: errMisled},
		"as in 0.2.0": {publicOnly: true, want: errMisled},
	} {
		p, n := openService(t)
		keys := p.keysFor(n)
		keys.Recovery = c.recovery
		succeeds(t, n.Accept(keys, 1, c.publicOnly))
		succeeds(t, n.BeginsFrom(nil))
		p.rekey()
		p.write(func(tx *kv.Tx) error { return tables.PutJSON(tx, tables.RekeyDue, tables.UnitKey(), true) })
		p.commit()
		succeeds(t, n.follow(p))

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
