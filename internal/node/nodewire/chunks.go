package nodewire

import (
	"context"
	"fmt"

	"synod"
)

const (
	// chunksPerPage is how many files a node opens for one response.
	chunksPerPage = 5000
	// chunksMax bounds the memory for the list of a hostile node.
	chunksMax = 1 << 24
)

// ReadLedgerChunks returns a node's committed ledger files with entries from since on, page by page. get sends a
// request, and decodes its response.
func ReadLedgerChunks[Response any](ctx context.Context, get func(ctx context.Context, path string, out any) (Response, error), since synod.SeqNo) ([]LedgerChunk, error) {
	var all []LedgerChunk
	for len(all) <= chunksMax {
		var page LedgerChunks
		_, err := get(ctx, fmt.Sprintf("/node/ledger_chunks?since=%d&limit=%d", since, chunksPerPage), &page)
		if err != nil {
			return nil, err
		}
		all = append(all, page.Chunks...)
		if page.Next == 0 {
			return all, nil
		}
		if page.Next <= since || len(page.Chunks) == 0 {
			return nil, fmt.Errorf("the list of ledger files does not advance after entry %d", since)
		}
		since = page.Next
	}
	return nil, fmt.Errorf("the node lists more than %d ledger files", chunksMax)
}
