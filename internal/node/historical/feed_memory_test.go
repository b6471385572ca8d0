package historical

import (
	"context"
	"errors"
	"testing"

	"synod/app"
	"synod/internal/node/historical/feedlimit"
)

func TestAFeedWaitsForMemoryBehindItsOwnCaller(t *testing.T) {
	p := ccfPast(t)
	got, err := p.fetchChanges(1, p.last.SeqNo, true)
	if err != nil {
		t.Fatal(err)
	}
	p.feedMemory = feedlimit.NewMemory(weightOf(got.states))
	// read reports whether a new feed of the caller has got an event, and calls meanwhile while that is sent.
	errTold := errors.New("told")
	read := func(caller string, meanwhile func()) (bool, <-chan struct{}) {
		f := feed{h: p.History, caller: caller, next: 1, maps: []string{"public:ccf.gov.service.info"}, private: true}
		f.tell = func(*app.State) error {
			meanwhile()
			return errTold
		}
		again, err := f.read(context.Background(), p.last.SeqNo)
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
	if !told || p.feedMemory.Held() != 0 {
		t.Fatalf("told: %t, with %d bytes held afterwards", told, p.feedMemory.Held())
	}
	<-again
}
