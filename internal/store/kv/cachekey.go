package kv

import "synod"

// CacheKey names the state from which a cached value was derived. A transaction ID is not enough:
// forged entries can have the IDs of the true ones that replace them. So each key has the store's epoch.
// The zero value is the key of no transaction.
type CacheKey struct {
	id    synod.TxID
	epoch uint64
}

// Versioned is a state with an epoch, such as a *Tx.
type Versioned interface {
	ReadVersion() synod.TxID
	Epoch() uint64
}

// CacheKeyOf returns the key of a value that may depend on all of a state.
func CacheKeyOf(state Versioned) CacheKey {
	return CacheKey{id: state.ReadVersion(), epoch: state.Epoch()}
}

// WrittenAt returns the key of a value that depends only on rows whose last write was at seqno.
// Later writes to other rows leave this key as it is.
func (k CacheKey) WrittenAt(seqno synod.SeqNo) CacheKey {
	k.id.SeqNo = seqno
	return k
}

// Matches reports whether a value that was cached under other is valid for k. Nothing is valid for a
// state before the first transaction, so that an empty cache needs no flag.
func (k CacheKey) Matches(other CacheKey) bool { return k == other && !k.id.IsZero() }
