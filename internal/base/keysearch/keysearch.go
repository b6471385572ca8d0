// Package keysearch connects the key indexes that an application declares (app.KeyIndex) with the node that
// searches them (package host). Applications need none of this, so it is not in package app.
//
// The package starts no goroutine.
package keysearch

import (
	"context"
	"fmt"

	"synod"
)

// Index is a key index as an application has declared it.
type Index struct {
	Name, Map, Version string
	// Keys returns the keys of one write to the map. value is nil for a deletion.
	Keys func(key, value []byte, deleted bool) [][]byte
	// Attach passes the node's Searcher to the application.
	Attach func(Searcher)
}

// Searcher searches any range of one index. It is safe for concurrent use.
type Searcher interface {
	// Search returns the transactions of a query, in ascending order. The error wraps app.ErrNotYet if a later
	// search may succeed.
	Search(context.Context, Query) ([]synod.SeqNo, error)
	// Keys returns the number of keys in the transactions up to app.Node.Indexed.
	Keys(context.Context) (int, error)
}

// Query selects the committed transactions From..To that concern a key.
type Query struct {
	Key      []byte
	From, To synod.SeqNo
	// Limit selects only so many, if it is above zero: the first ones, or with Last the last ones.
	Limit int
	Last  bool
	// Panicked selects, instead of those of a key, the transactions on which Index.Keys has panicked.
	Panicked bool
}

// CheckVersions returns an error if an index has no version. The ledger keeps an index under its version, so
// a node could not tell whether another function has made the recorded keys.
func CheckVersions(indexes []Index) error {
	for _, ix := range indexes {
		if ix.Version == "" {
			return fmt.Errorf(`the application's index %q has no version: add .Version("1") to its call of IndexBy, `+
				"and make sure that its function depends only on the write (docs/develop/history.md#indexes)", ix.Name)
		}
	}
	return nil
}
