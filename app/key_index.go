package app

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"sync/atomic"

	"synod"
)

// KeyIndex lists for each key of a map the transactions that wrote it since the service began.
// It is safe for concurrent use, and belongs to one node.
type KeyIndex struct {
	name, mapName, version string
	extract                func(Write) [][]byte

	// A node gives the index a search if it has a version, and otherwise a store.
	search atomic.Pointer[KeySearch]
	store  atomic.Pointer[KeyStore]
	// gaps is the key under which the store lists the transactions for which extract has panicked. It is
	// random, so that no write has it.
	gaps    []byte
	hasGaps atomic.Bool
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
// Give the index a Version. Otherwise each node builds it again after each start, from the first
// transaction, and searches have to wait for that.
func (a *App) IndexBy(name, mapName string, extract func(Write) [][]byte) *KeyIndex {
	ix := &KeyIndex{name: name, mapName: mapName, extract: extract, gaps: []byte(rand.Text())}
	a.indexes = append(a.indexes, ix)
	return ix
}

// Version names the behaviour of the index's function, such as "1". The service then builds the index once, and keeps it
// in its ledger. A search costs what its own range needs, also directly after a start.
//
// The function must depend only on the write: nodes call it in any order, and on several goroutines at once. Change the
// version whenever the function returns other keys for a past write. The service then builds all indexes of the
// application again. Call Version before the node starts.
func (ix *KeyIndex) Version(version string) *KeyIndex {
	ix.version = version
	return ix
}

func (ix *KeyIndex) apply(id synod.TxID, writes []Write) {
	store, complete := *ix.store.Load(), false
	defer func() {
		if !complete { // the node recovers from the panic, and logs it
			store.Add(ix.gaps, id.SeqNo)
			ix.hasGaps.Store(true)
		}
	}()
	for _, w := range writes {
		for _, key := range ix.extract(w) {
			store.Add(key, id.SeqNo)
		}
	}
	complete = true
}

// ErrIndexFull is never returned: indexes have no limit after release 0.2.0.
var ErrIndexFull = errors.New("the index is full")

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
	return ix.find(c, KeyQuery{Key: key, From: from, To: to, Limit: limit})
}

// FindLast is like Find, but returns the last limit transactions, still in ascending order.
func (ix *KeyIndex) FindLast(c *Context, key []byte, from, to synod.SeqNo, limit int) ([]synod.SeqNo, error) {
	return ix.find(c, KeyQuery{Key: key, From: from, To: to, Limit: limit, Last: true})
}

func (ix *KeyIndex) find(c *Context, q KeyQuery) ([]synod.SeqNo, error) {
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
func (ix *KeyIndex) findComplete(c *Context, q KeyQuery) ([]synod.SeqNo, error) {
	search, err := ix.searchFor(c.Node(), q.To)
	if err != nil {
		return nil, err
	}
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
	gaps, err := search(c.Context(), KeyQuery{From: q.From, To: q.To, Limit: 1, Panicked: true})
	if err != nil {
		return nil, err
	}
	if len(gaps) > 0 {
		return nil, synod.Errorf(500, synod.CodeInternalError,
			"The index %q lacks transaction %d, because the application panicked on it. Ask for the transactions before and after it, or fix the application.", ix.name, gaps[0])
	}
	return found, nil
}

// searchFor returns the search for a range that ends with to.
func (ix *KeyIndex) searchFor(n Node, to synod.SeqNo) (func(context.Context, KeyQuery) ([]synod.SeqNo, error), error) {
	search, store := ix.search.Load(), ix.store.Load()
	if store == nil && search != nil {
		return (*search).Search, nil
	}
	upTo, why := n.Indexed(ix.name)
	switch {
	case store != nil && (*store).Err() != nil:
		return nil, (*store).Err()
	case store != nil && upTo >= to:
		return ix.searchStore, nil
	case why != nil:
		return nil, fmt.Errorf("%w: this node has reached transaction %d of %d: %s", ErrNotYet, upTo, to, why.Error())
	}
	return nil, fmt.Errorf("%w: this node has reached transaction %d of %d", ErrNotYet, upTo, to)
}

// searchStore is KeySearch.Search on the store.
func (ix *KeyIndex) searchStore(ctx context.Context, q KeyQuery) ([]synod.SeqNo, error) {
	if q.Panicked && !ix.hasGaps.Load() {
		return nil, nil
	}
	if q.Panicked {
		q.Key = ix.gaps
	}
	if q.Limit <= 0 {
		q.Limit = math.MaxInt
	}
	found, err := (*ix.store.Load()).Find(q.Key, q.From, q.To, q.Limit)
	if err != nil || !q.Last || len(found) < q.Limit || found[q.Limit-1] == q.To {
		return found, err
	}
	// The store reads only forwards, so this is a binary search.
	low, high := q, q
	low.To = q.From + (q.To-q.From)/2
	high.From = low.To + 1
	later, err := ix.searchStore(ctx, high)
	if err != nil || len(later) == q.Limit {
		return later, err
	}
	low.Limit -= len(later)
	earlier, err := ix.searchStore(ctx, low)
	return append(earlier, later...), err
}

// UpTo returns the last transaction up to which the index of a node is ready for any search. The error
// is the reason if the index cannot continue.
func (ix *KeyIndex) UpTo(n Node) (synod.SeqNo, error) {
	upTo, err := n.Indexed(ix.name)
	if store := ix.store.Load(); store != nil && (*store).Err() != nil {
		return 0, (*store).Err()
	}
	return upTo, err
}

// Seqnos is like Find, which new code should use. It leaves out the transactions above UpTo, and those for which
// extract has panicked. If the disk fails, it panics, so that the request fails and gets no wrong result.
func (ix *KeyIndex) Seqnos(key []byte, from, to synod.SeqNo) []synod.SeqNo {
	var found []synod.SeqNo
	var err error
	switch search, store := ix.search.Load(), ix.store.Load(); {
	case store != nil:
		found, err = (*store).Find(key, from, to, math.MaxInt)
	case search != nil:
		found, err = (*search).Search(context.Background(), KeyQuery{Key: key, From: from, To: to, Ready: true})
	}
	if err != nil {
		panic(err)
	}
	return found
}

// Keys returns the number of keys in the index up to UpTo. It reads the whole index, and panics like Seqnos.
func (ix *KeyIndex) Keys() int {
	var n int
	var err error
	switch search, store := ix.search.Load(), ix.store.Load(); {
	case store != nil:
		hasGaps := ix.hasGaps.Load()
		n, err = (*store).Keys()
		if hasGaps {
			n--
		}
	case search != nil:
		n, err = (*search).Keys(context.Background())
	}
	if err != nil {
		panic(err)
	}
	return n
}
