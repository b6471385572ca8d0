package host

import (
	"context"
	"time"

	"synod"
	"synod/internal/node/indexing"
	"synod/internal/store/kv"
	"synod/internal/store/segment"
	"synod/internal/store/tables"
)

const (
	// listedPage is the number of transactions that a feed gets from the list at once.
	listedPage = 256
	// listPatience is how long a feed waits for them. It then tells its client how far it is, and asks again.
	listPatience = 250 * time.Millisecond
)

// ListGovernance starts the list of the transactions of governance. It is an index whose terms are the names of the
// service's own public maps. Feeds of these maps then cost what they report, however much applications have written.
func (h *Host) ListGovernance() {
	h.mu.Lock()
	defer h.mu.Unlock()
	list := h.startIndex(indexing.Definition{
		Name:    "transactions of governance",
		Version: tables.ListVersion,
		Reads:   tables.IsListed,
		Terms: func(_ synod.TxID, w kv.MapWrites, add func([]byte)) {
			for _, term := range tables.ListTerms(w.Name) {
				add([]byte(term))
			}
		},
	}, 0, nil)
	h.Past.UseList(func(ctx context.Context, maps []string, from, to synod.SeqNo) ([]synod.SeqNo, synod.SeqNo, error) {
		q := indexing.Query{Range: segment.Range{From: from, To: to}, Limit: listedPage, Patience: listPatience}
		q.OnlyRecorded = h.Past.Hidden() // the node cannot verify the other transactions yet
		for _, name := range maps {
			q.Terms = append(q.Terms, []byte(name))
		}
		result, err := list.Search(ctx, q)
		if result.Rest.From > from {
			err = nil // the next call begins at the fault, after the feed has sent what is before it
		}
		return result.Found, result.Rest.From - 1, err
	})
}
