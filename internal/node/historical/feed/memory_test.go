package feed

import (
	"context"
	"errors"
	"testing"

	"synod"
	"synod/app"
)

// oneWrite is a ledger of one transaction.
type oneWrite struct{ Source }

func (oneWrite) Committed() synod.TxID              { return synod.TxID{View: 2, SeqNo: 1} }
func (oneWrite) Refuse([]string, synod.SeqNo) error { return nil }
func (oneWrite) Shown() *app.State                  { return nil }
func (oneWrite) Bytes() int64                       { return 1000 }
func (oneWrite) Wrote(string) bool                  { return true }

func (o oneWrite) Read(_, to synod.SeqNo, _ bool) ([]Transaction, synod.SeqNo, error) {
	return []Transaction{o}, to, nil
}

func TestFeedAboveTheLimitIsRefused(t *testing.T) {
	all := New(oneWrite{}, 0)
	entered := 0
	for all.counts.Enter("", false) {
		entered++
	}
	err := all.Changes(t.Context(), app.FeedQuery{}, nil, nil)
	open, _ := all.OpenFeeds()
	if open != entered || !errors.Is(err, app.ErrTooManyFeeds) || !errors.Is(all.Admits(app.FeedQuery{}), app.ErrTooManyFeeds) {
		t.Errorf("%d of %d feeds are open, and one more: %v", open, entered, err)
	}
}

func TestAFeedWaitsForMemoryBehindItsOwnCaller(t *testing.T) {
	all := New(oneWrite{}, weightOf([]Transaction{oneWrite{}}))
	// read reports whether a new feed of the caller has got an event, and calls meanwhile while that is sent.
	errTold := errors.New("told")
	read := func(caller string, meanwhile func()) (bool, <-chan struct{}) {
		f := reader{all: all, caller: caller, next: 1, maps: []string{"public:ccf.gov.service.info"}, private: true}
		f.tell = func(*app.State) error {
			meanwhile()
			return errTold
		}
		again, err := f.read(context.Background(), 1)
		return errors.Is(err, errTold), again
	}
	var again <-chan struct{}
	told, _ := read("slow", func() {
		var own bool
		own, again = read("slow", func() {})
		other, _ := read("other", func() {
			if third, _ := read("third", func() {}); third {
				t.Error("a feed has read beyond twice the limit")
			}
		})
		if own || !other {
			t.Errorf("behind a slow feed, its caller's next one reads: %t, and another's: %t", own, other)
		}
	})
	if !told || all.memory.Held() != 0 {
		t.Fatalf("told: %t, with %d bytes held afterwards", told, all.memory.Held())
	}
	<-again
}
