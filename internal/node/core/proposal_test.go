package core

import (
	"testing"

	"synod"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// The host can recover a service of its own. Its constitution could call that "Opening", and issue shares
// before other members take over. The opening of a recovered service replaces no secret.
func TestProposalMakesNoRecoveredServiceLookNew(t *testing.T) {
	for name, c := range map[string]struct {
		origin          synod.SeqNo
		before, after   tables.ServiceStatus
		shares, refused bool
	}{
		"opens a new service":       {1, tables.ServiceOpening, tables.ServiceOpen, true, false},
		"asks for shares":           {9, tables.ServiceRecovering, tables.ServiceWaitingForRecoveryShares, false, false},
		"shares of an open service": {9, tables.ServiceOpen, tables.ServiceOpen, true, false},
		"shares before the opening": {9, tables.ServiceOpening, tables.ServiceOpening, true, true},
		"opens a recovered service": {9, tables.ServiceOpening, tables.ServiceOpen, false, true},
		"undoes the opening":        {9, tables.ServiceOpen, tables.ServiceOpening, false, true},
	} {
		store := kv.New()
		writes := func(status tables.ServiceStatus, more ...string) *kv.WriteSet {
			tx := store.Begin()
			defer tx.Release()
			info := tables.ServiceInfo{Status: status, CurrentServiceCreateTxID: &synod.TxID{View: 2, SeqNo: 1}} // a constitution can write it
			if err := tables.PutJSON(tx, tables.Service, tables.UnitKey(), info); err != nil {
				t.Fatal(err)
			}
			for _, table := range more {
				tx.Put(table, tables.UnitKey(), []byte("{}"))
			}
			return tx.WriteSet()
		}
		if err := store.Commit(writes(c.before), synod.TxID{View: 2, SeqNo: 1}); err != nil {
			t.Fatal(err)
		}
		more := []string{tables.ProposalsInfo}
		if c.shares {
			more = append(more, tables.Shares)
		}
		if err := checkProposal(store, writes(c.after, more...), c.origin); (err != nil) != c.refused {
			t.Errorf("%s: got %v, want refused: %v", name, err, c.refused)
		}
	}
}
