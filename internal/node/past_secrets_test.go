package node_test

import (
	"slices"
	"strings"
	"testing"

	"synod/client"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
)

// A former node can respond to a join request, and leave out the secrets from before a recovery. The Merkle
// root covers only ciphertexts, so the true ledger and its next rekey would fit the incomplete state.
func TestNodeSkipsNoPrivateDataFromBeforeRecovery(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	old := openOn(t, allowedGuest(t))
	old.record(1, "before the recovery")
	old.on(allowedGuest(t))
	s := old.recover(false)
	s.reopen()
	chain := s.Gate().LedgerSecrets() // the primary responds as that former node
	all := chain.All()
	chain.Replace(slices.DeleteFunc(chain.All(), func(e secrets.Entry) bool { return uint64(e.From) < s.Origin().Load() })...)

	s.on(allowedGuest(t))
	fresh := s.mayEnd(s.joining(func(cfg object) { set(cfg, false, "command", "join", "fetch_recent_snapshot") }))
	id := s.nodeID(fresh)
	s.status(id, tables.NodePending)
	s.pass(trustAction(id))
	select {
	case <-fresh.ended:
		if want := "lacked the ledger secret"; fresh.err == nil || !strings.Contains(fresh.err.Error(), want) {
			t.Errorf("the node ended with %v, want %q", fresh.err, want)
		}
	case <-fresh.Opened():
		chain.Add(all...)
		s.pass(client.Action{Name: "trigger_ledger_rekey"})
		s.record(2, "after the rekey")
		s.shows(fresh, 2, "after the rekey")
		var got struct{ Msg string }
		c := s.at(fresh.Node, s.user)
		defer c.Close()
		_, err := c.Get(t.Context(), "/app/log/private?id=1", &got)
		t.Errorf("the node serves after a rekey, and has %q (%v) for the record from before the recovery; want it to end", got.Msg, err)
	}
}
