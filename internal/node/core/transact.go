package core

import (
	"errors"

	"synod/internal/consensus"
	"synod/internal/consensus/apply"
	"synod/internal/store/kv"
)

// Transact runs f as a transaction of the node itself. After a conflict it runs f again.
type Transact func(f func(*kv.Tx) error) error

// NewTransact returns a Transact that reads from store and submits its writes to replica.
func NewTransact(store *kv.Store, replica *consensus.Replica) Transact {
	return func(f func(*kv.Tx) error) error {
		for {
			err := tryTransact(store, replica, f)
			if !errors.Is(err, kv.ErrConflict) {
				return err
			}
		}
	}
}

func tryTransact(store *kv.Store, replica *consensus.Replica, f func(*kv.Tx) error) error {
	tx := store.Begin()
	defer tx.Release()
	if err := f(tx); err != nil || !tx.Written() {
		return err
	}
	_, err := replica.Submit(apply.Prepare(tx, [32]byte{}))
	return err
}

// NotLeading reports whether a transaction has failed because this node is not primary, or no
// longer. The next primary then does the work.
func NotLeading(err error) bool {
	return errors.Is(err, consensus.ErrNotPrimary) || errors.Is(err, consensus.ErrStopped)
}
