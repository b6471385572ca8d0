package changes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"synod"
	"synod/client"
)

var errCaughtUp = errors.New("the feed has reached the last write")

// Read visits the writes to some tables, after the transaction since. The feed itself never
// ends, so last must be a transaction that wrote to one of them.
func Read(ctx context.Context, cl *client.Client, names []string, since synod.TxID, last synod.SeqNo, visit func(synod.SeqNo, client.Change) error) error {
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	path := "/node/changes?maps=" + url.QueryEscape(strings.Join(names, ","))
	previous := since.SeqNo
	err := cl.Follow(ctx, client.Feed{Path: path, Since: since}, func(e client.Event) error {
		// Otherwise a change and its undoing could pass as one write, and a proposal could count twice.
		if e.ID.SeqNo <= previous {
			return fmt.Errorf("the feed has transaction %d after %d", e.ID.SeqNo, previous)
		}
		previous = e.ID.SeqNo
		var change client.Change
		err := json.Unmarshal(e.Data, &change)
		if err == nil {
			err = visit(e.ID.SeqNo, change)
		}
		if err == nil && e.ID.SeqNo >= last {
			return errCaughtUp
		}
		return err
	})
	if errors.Is(err, errCaughtUp) {
		return nil
	}
	return err
}
