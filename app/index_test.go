package app

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"synod"
	"synod/internal/base/keysearch"
)

// failingSearcher responds to everything with one error.
type failingSearcher struct{ err error }

func (s failingSearcher) Search(context.Context, keysearch.Query) ([]synod.SeqNo, error) {
	return nil, s.err
}

func (s failingSearcher) Keys(context.Context) (int, error) { return 0, s.err }

func TestIndexThatIsNotReadySaysWhy(t *testing.T) {
	a := New("x")
	ix := a.IndexKeys("m")
	wantRetry := func(reason string) {
		t.Helper()
		c := &Context{}
		_, err := ix.Find(c, nil, 1, 8, 0)
		wire, _ := errors.AsType[*synod.Error](err)
		if !errors.Is(err, ErrNotYet) || wire.Status != 503 || !strings.Contains(wire.Message, reason) || !c.Response().Header.Has("retry-after") {
			t.Errorf("got %v with %v, want 503 with %q and retry-after", err, c.Response().Header, reason)
		}
	}
	wantRetry("not installed on this node")
	a.Indexes()[0].Attach(failingSearcher{fmt.Errorf("%w: files are missing", ErrNotYet)})
	wantRetry("files are missing")
}

func TestFailedIndexGivesNoResult(t *testing.T) {
	a, lost := New("x"), errors.New("lost")
	ix := a.IndexKeys("m")
	a.Indexes()[0].Attach(failingSearcher{lost})
	_, err := ix.Find(&Context{}, nil, 1, 8, 0)
	if !errors.Is(err, lost) {
		t.Errorf("Find: got %v, want %v", err, lost)
	}
	defer func() {
		if recover() == nil {
			t.Error("Keys has returned, want a panic")
		}
	}()
	ix.Keys()
}
