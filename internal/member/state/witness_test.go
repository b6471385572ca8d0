package state

import (
	"errors"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/client"
	"synod/internal/lab/recoveries"
	"synod/internal/lab/testkit"
)

// newWitness returns the witness of a command that has begun at transaction 2.10.
func newWitness(t *testing.T) (*Witness, *fakeNode) {
	n, d := newFakeNode(t), In(t.TempDir())
	testkit.NoError(t, d.Follow(t.Context(), n.showing(history{size: 10}), nil))
	w := d.NewWitness()
	w.Start(nil, false)
	t.Cleanup(func() { testkit.NoError(t, w.Close(t.Context())) })
	n.requests.Store(0)
	return w, n
}

func (n *fakeNode) names(w *Witness, path string, seqno synod.SeqNo, committed bool) {
	w.Observe(client.Observation{Client: n.client, Path: path, TxID: synod.TxID{View: 2, SeqNo: seqno}, Committed: committed})
}

func (n *fakeNode) floor(w *Witness) synod.SeqNo {
	return testkit.Must(w.dir.Seen(n.key)).Committed.SeqNo
}

func TestOutputOfNothingNewCostsNoRequest(t *testing.T) {
	w, n := newWitness(t)
	n.names(w, "/gov/members/proposals", 10, false)
	testkit.NoError(t, w.BeforeOutput(t.Context()))
	if n.requests.Load() != 0 {
		t.Errorf("got %d requests, want none", n.requests.Load())
	}
}

func TestUnconfirmedReadWarnsAndIsNoFloor(t *testing.T) {
	w, n := newWitness(t)
	n.showing(history{size: 10, stalls: "tx"})
	n.names(w, "/gov/members/proposals", 12, false)
	err := w.BeforeOutput(t.Context())
	if err == nil || !strings.Contains(err.Error(), "has not confirmed") || n.floor(w) != 10 {
		t.Errorf("got %v and the floor %d, want a warning and 10", err, n.floor(w))
	}
}

func TestShownTransactionOutlastsABrokenComparison(t *testing.T) {
	w, n := newWitness(t)
	n.showing(history{size: 20, broken: true})
	n.names(w, "/gov/members/proposals", 20, true)
	testkit.NoError(t, w.BeforeOutput(t.Context()))
	seen := testkit.Must(w.dir.Seen(n.key))
	if seen.Committed.SeqNo != 20 || !seen.JoinPolicyOutdated {
		t.Fatalf("got %+v, want 2.20 and an outdated join policy", seen)
	}

	shorter := n.showing(history{size: 15, majority: 15})
	conflict, ok := errors.AsType[*ConflictError](w.dir.Follow(t.Context(), shorter, nil))
	if !ok || conflict.Lost != 5 {
		t.Fatalf("got %v, want a loss of 5", conflict)
	}
	testkit.NoError(t, w.dir.AcceptLoss(t.Context(), shorter, nil, 5))
	testkit.NoError(t, w.dir.Follow(t.Context(), shorter, nil))
	seen = testkit.Must(w.dir.Seen(n.key))
	if seen.Committed.SeqNo != 15 || seen.JoinPolicyOutdated {
		t.Errorf("got %+v, want 2.15 and a present join policy after the consent", seen)
	}
}

func TestFeedSavesItsEventsTogether(t *testing.T) {
	w, n := newWitness(t)
	saves := map[synod.SeqNo]bool{}
	for seqno := synod.SeqNo(11); seqno <= 110; seqno++ {
		n.names(w, "/node/changes?maps=public:records", seqno, true)
		testkit.NoError(t, w.BeforeOutput(t.Context()))
		saves[n.floor(w)] = true
	}
	if !saves[11] || len(saves) > 50 {
		t.Errorf("got the floors %v, want the first event at once, and then few saves", saves)
	}
	testkit.Eventually(t, time.Minute, "the last event of a silent feed", func() bool { return n.floor(w) == 110 })
	if n.requests.Load() != 0 || testkit.Must(w.dir.Seen(n.key)).JoinPolicyOutdated {
		t.Error("an application's events have cost a request, or have outdated the join policy")
	}

	n.names(w, "/node/changes?maps=public:records", 111, true)
	testkit.NoError(t, w.Close(t.Context()))
	if n.floor(w) != 111 {
		t.Errorf("got the floor %d, want 111 at the command's end", n.floor(w))
	}
}

// A feed can outlast a resume from an older disk, and then shows transactions that have taken the numbers of lost ones.
func TestShownTransactionHidesNoLossInAnEarlierView(t *testing.T) {
	w, n := newWitness(t)
	resumed := synod.TxID{View: 4, SeqNo: 30}
	w.Observe(client.Observation{Client: n.client, Path: "/node/changes?maps=public:records", TxID: resumed, Committed: true})
	testkit.NoError(t, w.BeforeOutput(t.Context()))

	s := recoveries.NewScene(true)
	seen := testkit.Must(w.dir.Seen(n.key))
	*s.Seen = *seen
	s.Previous.Last = resumed
	s.Previous.ViewStarts = []synod.SeqNo{1, 1, 5, 5}
	if lost := s.Review().Lost; lost != 6 {
		t.Errorf("got a loss of %d, want the 6 transactions from 2.5 to 2.10", lost)
	}
}

// A balancer can send the request for the status to another node than the one that has shown its history.
func TestNodeThatLagsContradictsNoShownTransaction(t *testing.T) {
	w, n := newWitness(t)
	n.names(w, "/node/changes?maps=public:records", 20, true)
	testkit.NoError(t, w.BeforeOutput(t.Context()))
	for _, status := range []synod.TxStatus{synod.TxUnknown, synod.TxPending} {
		err := w.dir.Follow(t.Context(), n.showing(history{size: 30, status: status}), nil)
		if err != nil || n.floor(w) != 20 {
			t.Errorf("%s: got %v and the floor %d, want no conflict and still 20", status, err, n.floor(w))
		}
	}
	err := w.dir.Follow(t.Context(), n.showing(history{size: 30, status: synod.TxInvalid}), nil)
	if !errors.As(err, new(*ConflictError)) {
		t.Errorf("got %v, want a conflict for an invalid transaction", err)
	}
}
