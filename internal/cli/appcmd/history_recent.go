package appcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"synod"
	"synod/client"
	"synod/internal/node/nodewire"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
	"synod/internal/trust/evidence"
)

// recentPatience is how long a node may search its ledger if the files already end with the current application.
const recentPatience = 5 * time.Second

var errCaughtUp = errors.New("the feed has reached the commit")

// addRecent adds the deployments after a transaction from a node's feed. A downloaded ledger lacks the file that
// nodes still write, and that has the very deployments that members want to undo. now is the current application.
func (h *history) addRecent(ctx context.Context, cl *client.Client, after synod.TxID, now *evidence.Application) error {
	commit, err := nodewire.ReadCommit(ctx, cl.Get)
	if err != nil {
		return err
	}
	hasNow := h.endsWith(now)
	if hasNow && commit.SeqNo <= after.SeqNo {
		return nil
	}
	if hasNow { // it may have been replaced, and deployed again
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, recentPatience)
		defer cancel()
	}
	// A position shows that no deployment is missing.
	maps := []string{tables.Endpoints, tables.Modules}
	feed := client.Feed{Path: "/node/changes?maps=" + url.QueryEscape(strings.Join(maps, ",")), Since: after, Strict: true, Positions: true}
	err = cl.Follow(ctx, feed, func(e client.Event) error {
		known := len(h.past)
		err := h.addEvent(e)
		if err != nil {
			return err
		}
		hasNow = hasNow || len(h.past) > known && h.endsWith(now)
		if hasNow && e.ID.SeqNo >= commit.SeqNo {
			return errCaughtUp
		}
		return nil
	})
	if errors.Is(err, errCaughtUp) {
		return nil
	}
	return err
}

func (h *history) addEvent(e client.Event) error {
	if e.Data == nil {
		return nil
	}
	var change client.Change
	err := json.Unmarshal(e.Data, &change)
	if err != nil {
		return fmt.Errorf("read the changes of %s: %w", e.ID, err)
	}
	written := make([]kv.MapWrites, len(change.Writes))
	for i, w := range change.Writes {
		written[i].Name = w.Map
		if w.Deleted {
			written[i].Removes = append(written[i].Removes, w.Key)
		} else {
			written[i].Writes = append(written[i].Writes, kv.Write{Key: w.Key, Value: w.Value})
		}
	}
	return h.add(e.ID, written, nil)
}
