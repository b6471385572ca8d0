package custody

import (
	"errors"
	"testing"

	"synod/internal/crypto/attest"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/kv"
	"synod/internal/store/sealing"
	"synod/internal/store/tables"
)

// A secret is sealed before its commit. Its own entry may forbid sealing, or exclude this node, and
// the host chooses when this entry and its commit arrive.
func TestSealsNoSecretThatLaterRulesProtect(t *testing.T) {
	tier.Check(t)
	errWrites := errors.New("the secrets are sealed")
	nothing := func(*testNode) {}
	forbid := func(n *testNode) {
		n.write(func(tx *kv.Tx) error {
			return errors.Join(tables.PutJSON(tx, tables.SealedResume, tables.UnitKey(), tables.SealedResumePolicy{}), n.RequestRekey(tx))
		})
	}
	for name, c := range map[string]struct {
		before, after func(*testNode) // the check of the join policy
		want          error
	}{
		"rekey before the check":     {(*testNode).rekey, nothing, errWrites},
		"rekey after the check":      {nothing, (*testNode).rekey, ErrRekeyPending},
		"rekey that forbids sealing": {forbid, nothing, sealing.ErrNotAllowed},
		"another rekey at that seqno": {(*testNode).rekey, func(n *testNode) {
			n.machine.Undo(n.node.Store.Compacted())
			n.rekey()
		}, ErrRekeyPending},
	} {
		t.Run(name, func(t *testing.T) {
			p, _ := openService(t)
			committed := p.node.Store.Begin()
			defer committed.Release()
			c.before(p)
			checked := p.node.Store.Begin()
			defer checked.Release()
			c.after(p)
			dir := sealing.NewDir(t.TempDir(), nil, func(string) (attest.SealingKey, error) { return attest.SealingKey{}, errWrites })
			if _, err := p.Seal(dir, committed, checked); !errors.Is(err, c.want) {
				t.Errorf("got %v, want %v", err, c.want)
			}
		})
	}
}
