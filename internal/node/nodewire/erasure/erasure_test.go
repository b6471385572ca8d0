package erasure_test

import (
	"strings"
	"testing"

	"synod"
	"synod/internal/node/nodewire"
	"synod/internal/node/nodewire/erasure"
)

func TestOnlyWhatAllNodesHaveErasedCounts(t *testing.T) {
	const day = 24 * 60 * 60
	answer := func(r nodewire.Retention) erasure.Node {
		return erasure.Node{Name: "node 2", Responded: true, Retention: &r}
	}
	done := answer(nodewire.Retention{PeriodSeconds: 30 * day, Horizon: 90, HorizonTime: 2 * day, Erased: 90, ErasedTime: 2 * day})
	done.Name = "node 1"
	for want, other := range map[string]erasure.Node{
		"Rows deleted up to transaction 90 (signed at 1970-01-03 00:00:00 UTC) are on no node.":                                                 done,
		"Deleted rows are not yet known to be gone. They may still be on node 2, which could not be asked.":                                     {Name: "node 2"},
		"Deleted rows are not yet known to be gone. Rows deleted up to transaction 90 (signed at 1970-01-03 00:00:00 UTC) are still on node 2.": {Name: "node 2", Responded: true},

		"Rows deleted up to transaction 40 (signed at 1970-01-02 00:00:00 UTC) are on no node. Rows deleted up to transaction 90 (signed at 1970-01-03 00:00:00 UTC) are still on node 2, " +
			"in files that it may not remove: /old/ledger_41-90.committed.": answer(nodewire.Retention{
			PeriodSeconds: 30 * day, Horizon: 90, HorizonTime: 2 * day, Erased: 40, ErasedTime: day, Copies: []string{"/old/ledger_41-90.committed"},
		}),
		"Rows deleted up to transaction 40 are on no node. Rows deleted up to transaction 90 (signed at 1970-01-03 00:00:00 UTC) are still on node 2. " +
			"Retention waits on node 2: it has no snapshot.": answer(nodewire.Retention{Horizon: 40, Erased: 40, Waiting: "it has no snapshot"}),
	} {
		want += " Transactions go after 30 days."
		for _, nodes := range [][]erasure.Node{{done, other}, {other, done}} {
			got := erasure.Of(nodes).Describe(erasure.Rows)
			if got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		}
	}
}

func TestReportBeforeTheFirstMove(t *testing.T) {
	got := erasure.Of([]erasure.Node{{Name: "node 1", Responded: true}, {Name: "node 2"}})
	if got != nil {
		t.Errorf("without a vote: got %+v, want no report", got)
	}
	voted := &nodewire.Retention{UpTo: 7, Waiting: "node " + synod.NodeID(strings.Repeat("ab", 32)).String() + " does not have the transactions yet"}
	got = erasure.Of([]erasure.Node{{Name: "node 1", Responded: true, Retention: voted}})
	const want = "Nothing is erased yet. Retention waits on node 1: node abababababab does not have the transactions yet. Members have voted to let transactions up to 7 go."
	if got.Describe(erasure.Rows) != want {
		t.Errorf("got %q, want %q", got.Describe(erasure.Rows), want)
	}
}
