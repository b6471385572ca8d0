package app

import (
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"sync/atomic"

	"synod"
)

// Index receives the committed writes to one map. Its state is lost when the process ends. Use
// it for reads only, not for decisions that all nodes have to share.
type Index struct {
	Name string // unique on the node
	Map  string
	// FromStart begins with the first transaction of the service: after a start, the node
	// reads the ledger in the background. Otherwise the index begins with new transactions.
	FromStart bool
	// Apply receives the writes of each transaction to the map, in order. It must be fast,
	// because it can run on the goroutine that commits. It must not keep or change the
	// slices. If it panics, it continues with the next transaction.
	Apply func(id synod.TxID, writes []Write)
	// Attach receives an empty KeyStore before the first call of Apply. It is for KeyIndex.
	Attach func(KeyStore)
}

// Write is one change of a map.
type Write struct {
	Key     []byte
	Value   []byte // nil if Deleted
	Deleted bool
}

// KeyStore holds the content of a KeyIndex. Nodes implement it.
type KeyStore interface {
	// Add records that a transaction concerns a key. Sequence numbers must not fall.
	Add(key []byte, seqno synod.SeqNo)
	// Find returns the first limit transactions from..to of a key, in ascending order.
	Find(key []byte, from, to synod.SeqNo, limit int) ([]synod.SeqNo, error)
	// Keys returns the number of keys.
	Keys() (int, error)
	// Err returns the reason why the store has failed, or nil.
	Err() error
}

// KeyIndex lists for each key of a map the transactions that wrote it since the service began.
// The node keeps it in encrypted files, with 24 bytes for each write. It is safe for concurrent
// use, and belongs to one node.
type KeyIndex struct {
	name    string
	extract func(Write) [][]byte
	store   atomic.Pointer[KeyStore] // nil until the node installs the index
	// gaps is the key under which the store lists the transactions for which extract has panicked. It is
	// random, so that no write has it.
	gaps    []byte
	hasGaps atomic.Bool
}

// IndexKeys declares an index of the transactions that wrote or deleted each key of a map.
// Every node of the application keeps it (CCF: src/indexing/strategies/
// seqnos_by_key_bucketed.cpp). It is built from the ledger when a node starts.
func (a *App) IndexKeys(mapName string) *KeyIndex {
	return a.IndexBy("keys of "+mapName, mapName, func(w Write) [][]byte { return [][]byte{w.Key} })
}

// IndexBy declares an index like IndexKeys, with keys that extract returns for each write, for
// example a field of the value. extract must not keep the slices. If it panics, Find fails for
// each range with that transaction.
func (a *App) IndexBy(name, mapName string, extract func(Write) [][]byte) *KeyIndex {
	ix := &KeyIndex{name: name, extract: extract, gaps: []byte(rand.Text())}
	a.indexes = append(a.indexes, Index{
		Name: name, Map: mapName, FromStart: true, Apply: ix.apply, Attach: func(s KeyStore) { ix.store.Store(&s) },
	})
	return ix
}

// Indexes returns the indexes declared with IndexKeys and IndexBy. It is for nodes.
func (a *App) Indexes() []Index { return a.indexes }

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
// Find leaves nothing out. While the index has not reached to, the error wraps ErrNotYet. A handler
// that returns it responds 503 HistoryNotReady, with retry-after and the progress.
func (ix *KeyIndex) Find(c *Context, key []byte, from, to synod.SeqNo, limit int) ([]synod.SeqNo, error) {
	upTo, why := c.Node().Indexed(ix.name)
	store := ix.store.Load()
	if store != nil && (*store).Err() != nil {
		return nil, (*store).Err()
	}
	if store == nil || upTo < to {
		text := fmt.Sprintf("The index %q of this node has reached transaction %d of %d", ix.name, upTo, to)
		if why != nil {
			text += ": " + why.Error()
		}
		c.SetHeader("retry-after", retryAfter)
		return nil, &synod.Error{Status: 503, Code: synod.CodeHistoryNotReady, Message: text + ". Retry later, or use another node.", Cause: ErrNotYet}
	}
	if limit <= 0 {
		limit = math.MaxInt
	}
	found, err := (*store).Find(key, from, to, limit)
	if err != nil || !ix.hasGaps.Load() {
		return found, err
	}
	if len(found) == limit {
		to = found[limit-1]
	}
	gaps, err := (*store).Find(ix.gaps, from, to, 1)
	if err != nil {
		return nil, err
	}
	if len(gaps) > 0 {
		return nil, synod.Errorf(500, synod.CodeInternalError,
			"The index %q lacks transaction %d, because the application panicked on it. Ask for the transactions before and after it, or fix the application.", ix.name, gaps[0])
	}
	return found, nil
}

// FindLast is like Find, but returns the last limit transactions, still in ascending order.
func (ix *KeyIndex) FindLast(c *Context, key []byte, from, to synod.SeqNo, limit int) ([]synod.SeqNo, error) {
	found, err := ix.Find(c, key, from, to, limit)
	if err != nil || limit <= 0 || len(found) < limit || found[limit-1] == to {
		return found, err
	}
	// The store reads only forwards, so this is a binary search.
	middle := from + (to-from)/2
	later, err := ix.FindLast(c, key, middle+1, to, limit)
	if err != nil || len(later) == limit {
		return later, err
	}
	earlier, err := ix.FindLast(c, key, from, middle, limit-len(later))
	return append(earlier, later...), err
}

// UpTo returns the last transaction that the index of a node covers. The error is the reason
// if the index cannot continue.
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
	store := ix.store.Load()
	if store == nil {
		return nil
	}
	found, err := (*store).Find(key, from, to, math.MaxInt)
	if err != nil {
		panic(err)
	}
	return found
}

// Keys returns the number of keys in the index. It reads the whole index, and panics like Seqnos.
func (ix *KeyIndex) Keys() int {
	store := ix.store.Load()
	if store == nil {
		return 0
	}
	hasGaps := ix.hasGaps.Load()
	n, err := (*store).Keys()
	if err != nil {
		panic(err)
	}
	if hasGaps {
		n--
	}
	return n
}
