package bench

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"time"

	"synod/internal/ledgerapp/wire"
)

// pagesByTime times pages that begin at a random second of the filling, and have both ends and a writer.
func (l *oldLedger) pagesByTime(n *Node) func(context.Context) error {
	return func(ctx context.Context) error {
		return connected(ctx, n, func(c *conn) error {
			oldest, first, err := firstOfPage(c, "")
			if err != nil {
				return err
			}
			_, last, err := firstOfPage(c, "&order=desc")
			if err != nil {
				return err
			}
			var times []time.Duration
			cpu := cpuTime(n.PID)
			for range agedPages {
				since := first.Add(rand.N(last.Sub(first) + 1)).Truncate(time.Second) //nolint:gosec // a sample
				query := "&since=" + wire.FormatTime(since) + "&until=" + wire.FormatTime(last.Add(time.Second)) + "&writer=" + oldest.Writer
				began := time.Now()
				_, got, err := firstOfPage(c, query)
				if err != nil {
					return err
				}
				if got.Before(since) {
					return fmt.Errorf("%w: the page since %s begins at %s", errWrongList, since, got)
				}
				times = append(times, time.Since(began))
			}
			l.note("page from a random time", n, pageValues(times, cpuTime(n.PID)-cpu))
			return nil
		})
	}
}

// firstOfPage requests a page of all collections, and returns its first entry with the time of that.
func firstOfPage(c *conn, query string) (wire.Entry, time.Time, error) {
	a, err := c.roundTrip(Get(entriesPath + "&allCollections=true" + query))
	if err != nil {
		return wire.Entry{}, time.Time{}, err
	}
	var page wire.Page
	err = json.Unmarshal(a.body, &page)
	if err != nil || len(page.Entries) == 0 {
		return wire.Entry{}, time.Time{}, fmt.Errorf("%w: the page for %q is %.200s", errWrongList, query, a.body)
	}
	at, err := time.Parse(time.RFC3339, page.Entries[0].Time)
	return page.Entries[0], at, err
}
