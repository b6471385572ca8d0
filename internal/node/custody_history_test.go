package node_test

import (
	"errors"
	"testing"

	"synod/client"
	"synod/internal/lab/testkit/tier"
)

func TestReceiptsOnSNPOutliveRekeys(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newService(t)
	s.on(allowedGuest(t))
	s.startNodes(1)
	for range 2 {
		s.pass(client.Action{Name: "trigger_ledger_rekey"})
		s.put(s.primary(), 1, "x")
	}
	s.poll("a receipt from before the rekeys", func() error {
		if a := s.request(s.primary(), "GET", "/node/receipt?transaction_id=2.1", ""); a.status != 200 {
			return errors.New(a.body)
		}
		return nil
	})
}
