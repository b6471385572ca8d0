package host

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"synod"
	"synod/app"
	"synod/internal/base/keysearch"
	"synod/internal/node/indexing"
	"synod/internal/store/kv"
	"synod/internal/store/segment"
	"synod/internal/store/tables"
)

// Each term begins with the position of its key index, and then with one of these.
const (
	// termOfKey is followed by the key.
	termOfKey = 'k'
	// termOfPanic lists the transactions on which the application's function has panicked.
	termOfPanic = 'p'
)

// searchKeys makes one index for several key indexes, so that the node reads each transaction once for all. It sorts
// them by name, and returns a search for each. The caller holds mu.
func (h *Host) searchKeys(declared []keysearch.Index) (searches []*keySearch) {
	if len(declared) == 0 {
		return nil
	}
	slices.SortFunc(declared, func(a, b keysearch.Index) int { return strings.Compare(a.Name, b.Name) })
	def := indexing.Definition{
		Reads: func(name string) bool {
			return slices.ContainsFunc(declared, func(ix keysearch.Index) bool { return ix.Map == name })
		},
		Terms: func(id synod.TxID, w kv.MapWrites, add func([]byte)) {
			for i, ix := range declared {
				if ix.Map == w.Name {
					h.addTerms(byte(i), ix, id, w, add) //nolint:gosec // below indexesMax
				}
			}
		},
	}
	var names []string
	for _, ix := range declared {
		names = append(names, ix.Name)
		def.Private = def.Private || !tables.Access(ix.Map).Public
		def.Version += fmt.Sprintf("%q %q %q\n", ix.Name, ix.Map, ix.Version)
	}
	def.Name = strings.Join(names, ", ")
	horizon := func() synod.SeqNo { return h.Past.Horizon().SeqNo }
	shared := h.startIndex(def, h.IndexMemory, horizon)
	h.Past.NoteIndex()
	for i := range declared {
		searches = append(searches, &keySearch{index: shared, position: byte(i)}) //nolint:gosec // below indexesMax
	}
	return searches
}

// addTerms passes on the terms of a transaction for one key index. A panic must not stop the node: see notifyIndex.
func (h *Host) addTerms(position byte, ix keysearch.Index, id synod.TxID, w kv.MapWrites, add func([]byte)) {
	defer func() {
		v := recover()
		if v != nil {
			add([]byte{position, termOfPanic})
			h.logPanic(ix.Name, id, v)
		}
	}()
	term := append(make([]byte, 0, 64), position, termOfKey)
	for _, write := range writesOf(w) {
		for _, key := range ix.Keys(write.Key, write.Value, write.Deleted) {
			add(append(term, key...))
		}
	}
}

// keySearch implements keysearch.Searcher.
type keySearch struct {
	index       *indexing.Index
	position    byte
	uninstalled atomic.Bool
}

var errUninstalled = fmt.Errorf("%w: the index is not installed on this node", app.ErrNotYet)

// searchPatience is how long a request reads transactions that are not indexed, before its client is told to retry.
const searchPatience = time.Second

// Search implements keysearch.Searcher.
func (s *keySearch) Search(ctx context.Context, q keysearch.Query) ([]synod.SeqNo, error) {
	if s.uninstalled.Load() {
		return nil, errUninstalled
	}
	term := []byte{s.position, termOfKey}
	if q.Panicked {
		term[1] = termOfPanic
	}
	query := indexing.Query{
		Range: segment.Range{From: q.From, To: q.To}, Terms: [][]byte{append(term, q.Key...)},
		Limit: max(q.Limit, 0), Descending: q.Last, Patience: searchPatience,
	}
	result, err := s.index.Search(ctx, query)
	if errors.Is(err, indexing.ErrDiffers) {
		return nil, synod.Errorf(500, synod.CodeInternalError, "The index cannot be used: %s.", err)
	}
	if q.Last {
		slices.Reverse(result.Found)
	}
	return result.Found, err
}

// Keys implements keysearch.Searcher. It needs memory for each key.
func (s *keySearch) Keys(ctx context.Context) (int, error) {
	seen := map[string]struct{}{}
	prefix := string([]byte{s.position, termOfKey})
	ready, _ := s.index.Ready() // the reason concerns later transactions
	err := s.index.EachLabel(ctx, ready, func(label string) {
		if strings.HasPrefix(label, prefix) {
			seen[label] = struct{}{}
		}
	})
	return len(seen), err
}
