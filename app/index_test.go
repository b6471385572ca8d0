package app

import (
	"errors"
	"strings"
	"testing"

	"synod"
)

// indexedNode is a node whose indexes have reached a transaction.
type indexedNode struct {
	Node
	upTo synod.SeqNo
	why  error
}

func (n indexedNode) Indexed(string) (synod.SeqNo, error) { return n.upTo, n.why }

// emptyStore is a KeyStore without keys.
type emptyStore struct {
	KeyStore
	err error
}

func (s emptyStore) Err() error { return s.err }

func (s emptyStore) Find([]byte, synod.SeqNo, synod.SeqNo, int) ([]synod.SeqNo, error) {
	return nil, s.err
}

func TestIndexThatIsBehindSaysHowFarItIs(t *testing.T) {
	a := New("x")
	ix := a.IndexKeys("m")
	a.Indexes()[0].Attach(emptyStore{})
	c := &Context{node: indexedNode{upTo: 7, why: errors.New("files are missing")}}
	if _, err := ix.Find(c, nil, 1, 7, 0); err != nil {
		t.Errorf("within the index: got %v, want no error", err)
	}
	_, err := ix.Find(c, nil, 1, 8, 0)
	wire, _ := errors.AsType[*synod.Error](err)
	if !errors.Is(err, ErrNotYet) || wire.Status != 503 || !strings.Contains(wire.Message, "7 of 8: files are missing") || !c.Response().Header.Has("retry-after") {
		t.Errorf("got %v with %v, want 503 with progress and retry-after", err, c.Response().Header)
	}
}

func TestFailedIndexGivesNoResult(t *testing.T) {
	a, lost := New("x"), errors.New("lost")
	ix := a.IndexKeys("m")
	a.Indexes()[0].Attach(emptyStore{err: lost})
	n := indexedNode{upTo: 7}
	if _, err := ix.Find(&Context{node: n}, nil, 1, 8, 0); !errors.Is(err, lost) {
		t.Errorf("Find: got %v, want %v", err, lost)
	}
	if upTo, err := ix.UpTo(n); upTo != 0 || !errors.Is(err, lost) {
		t.Errorf("UpTo: got %d and %v, want 0 and %v", upTo, err, lost)
	}
	defer func() {
		if recover() == nil {
			t.Error("Seqnos has returned, want a panic")
		}
	}()
	ix.Seqnos(nil, 1, 7)
}
