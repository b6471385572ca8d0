package app

import (
	"context"

	"synod"
)

// Index receives the committed writes to one map. Its state is lost when the process ends. Use
// it for reads only, not for decisions that all nodes have to share.
type Index struct {
	Name string // unique on the node
	Map  string
	// FromStart begins with the first transaction of the service: after a start, the node
	// reads the ledger in the background. Otherwise the index begins with new transactions.
	// Of the transactions up to Context.Horizon, it gets only the writes that are still in the state.
	FromStart bool
	// Apply receives the writes of each transaction to the map, in order. It must be fast,
	// because it can run on the goroutine that commits. It must not keep or change the
	// slices. If it panics, it continues with the next transaction.
	Apply func(id synod.TxID, writes []Write)
	// Attach receives an empty KeyStore before the first call of Apply. It is for KeyIndex.
	Attach func(KeyStore)

	// Keys, Version and AttachSearch are for KeyIndex too, and count only in App.Indexes. If there is a version, the node
	// passes a search of the keys to AttachSearch, and calls neither Apply nor Attach.
	Keys         func(Write) [][]byte
	Version      string
	AttachSearch func(KeySearch)
}

// Write is one change of a map.
type Write struct {
	Key     []byte
	Value   []byte // nil if Deleted
	Deleted bool
}

// KeyStore holds the content of a KeyIndex without a version. Nodes implement it.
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

// KeySearch searches any range of a KeyIndex. Nodes implement it.
type KeySearch interface {
	// Search returns the transactions of a query, in ascending order. The error wraps ErrNotYet if a later
	// search may succeed.
	Search(context.Context, KeyQuery) ([]synod.SeqNo, error)
	// Keys returns the number of keys in the transactions up to Node.Indexed.
	Keys(context.Context) (int, error)
}

// KeyQuery selects the committed transactions From..To that concern a key.
type KeyQuery struct {
	Key      []byte
	From, To synod.SeqNo
	// Limit selects only so many, if it is above zero: the first ones, or with Last the last ones.
	Limit int
	Last  bool
	// Panicked selects, instead of those of a key, the transactions on which Index.Keys has panicked.
	Panicked bool
	// Ready leaves out the transactions above Node.Indexed and those up to the horizon, instead of failing for them.
	Ready bool
}

// Indexes returns the indexes declared with IndexKeys and IndexBy. It is for nodes.
func (a *App) Indexes() []Index {
	all := make([]Index, len(a.indexes))
	for i, ix := range a.indexes {
		all[i] = Index{
			Name: ix.name, Map: ix.mapName, FromStart: true, Apply: ix.apply, Keys: ix.extract, Version: ix.version,
			Attach:       func(s KeyStore) { ix.store.Store(&s) },
			AttachSearch: func(s KeySearch) { ix.search.Store(&s) },
		}
	}
	return all
}
