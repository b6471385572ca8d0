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

// Reader visits the writes to some tables. It also gets those that other readers of the same pass have asked for.
type Reader struct {
	Tables []string
	// Last must be a transaction that wrote to one of the tables, because the feed itself never ends. With 0, nothing is read.
	Last  synod.SeqNo
	Visit func(synod.SeqNo, client.Change) error
	Err   error // why it has not reached Last

	done bool
}

func (r *Reader) isDone() bool { return r.done || r.Last == 0 }

// Read serves the readers that no earlier call has served, in one pass over the feed after the transaction since.
// The error of one does not stop the others.
func Read(ctx context.Context, cl *client.Client, since synod.TxID, readers ...*Reader) {
	readers = slices.DeleteFunc(slices.Clone(readers), (*Reader).isDone)
	if len(readers) == 0 {
		return
	}
	var names []string
	for _, r := range readers {
		names = append(names, r.Tables...)
	}
	slices.Sort(names)
	path := "/node/changes?maps=" + url.QueryEscape(strings.Join(slices.Compact(names), ","))
	previous := since.SeqNo
	err := cl.Follow(ctx, client.Feed{Path: path, Since: since}, func(e client.Event) error {
		// Otherwise a change and its undoing could pass as one write, and a proposal could count twice.
		if e.ID.SeqNo <= previous {
			return fmt.Errorf("the feed has transaction %d after %d", e.ID.SeqNo, previous)
		}
		previous = e.ID.SeqNo
		var change client.Change
		err := json.Unmarshal(e.Data, &change)
		if err != nil {
			return err
		}
		for _, r := range readers {
			r.Err = r.Visit(e.ID.SeqNo, change)
			r.done = r.Err != nil || e.ID.SeqNo >= r.Last
		}
		readers = slices.DeleteFunc(readers, (*Reader).isDone)
		if len(readers) == 0 {
			return errCaughtUp
		}
		return nil
	})
	for _, r := range readers {
		r.Err, r.done = err, true
	}
}
