package app

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"synod"
	"synod/internal/base/keysearch"
)

// KeyIndex lists for each key of a map the transactions that wrote it since the service began.
// It is safe for concurrent use, and belongs to one node.
type KeyIndex struct {
	name, mapName, version string
	extract                func(Write) [][]byte
	searcher               atomic.Pointer[keysearch.Searcher] // nil until a node has installed the index
}

// IndexKeys declares an index of the transactions that wrote or deleted each key of a map (CCF:
// src/indexing/strategies/seqnos_by_key_bucketed.cpp). The service keeps it in its ledger.
func (a *App) IndexKeys(mapName string) *KeyIndex {
	return a.IndexBy("keys of "+mapName, mapName, func(w Write) [][]byte { return [][]byte{w.Key} }).Version("keys")
}

// IndexBy declares an index like IndexKeys, with keys that extract returns for each write, for
// example a field of the value. extract must not keep the slices. If it panics, Find fails for
// each range with that transaction.
//
// The index needs a Version. Without one, the node does not start.
func (a *App) IndexBy(name, mapName string, extract func(Write) [][]byte) *KeyIndex {
	ix := &KeyIndex{name: name, mapName: mapName, extract: extract}
	a.indexes = append(a.indexes, ix)
	return ix
}

// Version names the behaviour of the index's function, such as "1". The service builds the index once, and keeps it
// in its ledger. A search costs what its own range needs, also directly after a start.
//
// The function must depend only on the write: nodes call it in any order, and on several goroutines at once. Change the
// version whenever the function returns other keys for a past write. The service then builds all indexes of the
// application again. Call Version before the node starts.
func (ix *KeyIndex) Version(version string) *KeyIndex {
	ix.version = version
	return ix
}

// Indexes returns the indexes declared with IndexKeys and IndexBy. a may be nil. It is for nodes.
func (a *App) Indexes() []keysearch.Index {
	if a == nil {
		return nil
	}
	all := make([]keysearch.Index, len(a.indexes))
	for i, ix := range a.indexes {
		all[i] = keysearch.Index{
			Name: ix.name, Map: ix.mapName, Version: ix.version,
			Keys: func(key, value []byte, deleted bool) [][]byte {
				return ix.extract(Write{Key: key, Value: value, Deleted: deleted})
			},
			Attach: func(s keysearch.Searcher) { ix.searcher.Store(&s) },
		}
	}
	return all
}

// Find returns the transactions from..to that wrote a key, in ascending order. If limit is above
// zero, it returns only so many: continue after the last one.
//
// Find leaves nothing out. If the node does not know a part of the range yet, or lacks a ledger file for
// it, the error wraps ErrNotYet. A handler that returns it responds 503 HistoryNotReady, with retry-after
// and the reason.
//
// With from at 0 or 1, the search begins after Context.Horizon. Any other range that reaches down to the horizon, and
// one that ends there, fails with 410 HistoryGone.
func (ix *KeyIndex) Find(c *Context, key []byte, from, to synod.SeqNo, limit int) ([]synod.SeqNo, error) {
	return ix.find(c, keysearch.Query{Key: key, From: from, To: to, Limit: limit})
}

// FindLast is like Find, but returns the last limit transactions, still in ascending order.
func (ix *KeyIndex) FindLast(c *Context, key []byte, from, to synod.SeqNo, limit int) ([]synod.SeqNo, error) {
	return ix.find(c, keysearch.Query{Key: key, From: from, To: to, Limit: limit, Last: true})
}

func (ix *KeyIndex) find(c *Context, q keysearch.Query) ([]synod.SeqNo, error) {
	horizon := c.Horizon()
	if q.From <= 1 && q.To > horizon.SeqNo {
		q.From = horizon.SeqNo + 1
	}
	first := max(q.From, 1)
	if first <= min(q.To, horizon.SeqNo) {
		return nil, HistoryGone(horizon)
	}
	found, err := ix.findComplete(c, q)
	if !errors.Is(err, ErrNotYet) {
		return found, err
	}
	c.SetHeader("retry-after", retryAfter)
	text := fmt.Sprintf("The index %q cannot be searched yet: %s. Retry later, or use another node.", ix.name, err)
	return nil, &synod.Error{Status: 503, Code: synod.CodeHistoryNotReady, Message: text, Cause: err}
}

// findComplete fails if the function has panicked on a transaction that could belong to the result.
func (ix *KeyIndex) findComplete(c *Context, q keysearch.Query) ([]synod.SeqNo, error) {
	searcher := ix.searcher.Load()
	if searcher == nil {
		return nil, fmt.Errorf("%w: the index is not installed on this node", ErrNotYet)
	}
	search := (*searcher).Search
	found, err := search(c.Context(), q)
	if err != nil {
		return nil, err
	}
	switch isCut := q.Limit > 0 && len(found) == q.Limit; {
	case isCut && q.Last:
		q.From = found[0]
	case isCut:
		q.To = found[q.Limit-1]
	}
	gaps, err := search(c.Context(), keysearch.Query{From: q.From, To: q.To, Limit: 1, Panicked: true})
	if err != nil {
		return nil, err
	}
	if len(gaps) > 0 {
		return nil, synod.Errorf(500, synod.CodeInternalError,
			"The index %q lacks transaction %d, because the application panicked on it. Ask for the transactions before and after it, or fix the application.", ix.name, gaps[0])
	}
	return found, nil
}

// UpTo returns the last transaction up to which the index of a node is ready for any search. The error
// is the reason if the index cannot continue.
func (ix *KeyIndex) UpTo(n Node) (synod.SeqNo, error) {
	return n.Indexed(ix.name)
}

// Keys returns the number of keys in the index up to UpTo. It reads the whole index. If that fails, it panics, so
// that the request fails and gets no wrong result.
func (ix *KeyIndex) Keys() int {
	searcher := ix.searcher.Load()
	if searcher == nil {
		return 0
	}
	n, err := (*searcher).Keys(context.Background())
	if err != nil {
		panic(err)
	}
	return n
}
