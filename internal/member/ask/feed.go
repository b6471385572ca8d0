package ask

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"synod"
	"synod/client"
	"synod/internal/consortium/readers"
	"synod/internal/store/tables"
)

const (
	// historyTime bounds the reading of a history, unless the caller's context has a deadline. A node that lists the
	// transactions of governance needs only moments. One that has not listed them yet reads its whole ledger.
	historyTime = time.Minute
	// respondTime is how long a node may take to begin. It may be down, or still be fetching its first ledger file.
	respondTime = 5 * time.Second
)

// servesHistory returns an error for a service that is being recovered. A reader of its feed would wait in vain.
func servesHistory(ctx context.Context, c *client.Client) error {
	network, err := c.Network(ctx)
	if err != nil {
		return nil //nolint:nilerr // the request for the feed reports it
	}
	status := tables.ServiceStatus(network.ServiceStatus)
	if status == tables.ServiceRecovering || status == tables.ServiceWaitingForRecoveryShares {
		return errors.New("the service is being recovered, and serves no history until it is open")
	}
	return nil
}

// part is a part of the history of some tables.
type part struct {
	since synod.TxID // it begins after this transaction
	upTo  synod.SeqNo
	maps  []string
}

var (
	errComplete = errors.New("the history is complete")
	errTooSlow  = errors.New("the node would need too long for its history. " +
		"Nodes list the transactions of governance since release 0.6.0, and do so for the earlier ones in the background")
)

// timeLeft returns how long the reading of a history may take.
func timeLeft(ctx context.Context) time.Duration {
	deadline, hasDeadline := ctx.Deadline()
	if hasDeadline {
		return time.Until(deadline)
	}
	return historyTime
}

// follow calls apply with the writes of each transaction, at least to the end of the part, until apply returns false.
// The last call can be without writes.
func (p part) follow(ctx context.Context, c *client.Client, apply func(synod.TxID, []readers.Write) bool) error {
	if p.upTo == 0 {
		return errors.New("the node does not name its last transaction")
	}
	began, allowed := time.Now(), timeLeft(ctx)
	limited, cancel := context.WithTimeout(ctx, allowed)
	defer cancel()
	err := servesHistory(limited, c)
	if err != nil {
		return err
	}
	silence := time.AfterFunc(respondTime, cancel)
	defer silence.Stop()
	if !p.since.IsZero() {
		silence.Stop() // only the first transaction is sure to have an event
	}
	maps := strings.Join(p.maps, ",")
	feed := client.Feed{Path: "/node/changes?maps=" + maps, Since: p.since, FromStart: true, Positions: true, Strict: true}
	err = c.Follow(limited, feed, func(e client.Event) error {
		silence.Stop()
		var change struct{ Writes []readers.Write }
		if e.Data != nil {
			err := json.Unmarshal(e.Data, &change)
			if err != nil {
				return fmt.Errorf("transaction %s: %w", e.ID, err)
			}
		}
		wantsMore := apply(e.ID, change.Writes)
		if !wantsMore || e.ID.SeqNo >= p.upTo {
			return errComplete
		}
		if e.Data == nil && p.wouldNeed(e.ID.SeqNo, time.Since(began)) > allowed.Seconds() {
			return errTooSlow
		}
		return nil
	})
	switch {
	case errors.Is(err, errComplete):
		return nil
	case errors.Is(err, errTooSlow):
		return err
	case limited.Err() != nil:
		return fmt.Errorf("the node did not send its history within %s", time.Since(began).Round(time.Second))
	}
	return fmt.Errorf("the node does not serve its history: %w", err)
}

// wouldNeed estimates the seconds for the whole part, from the time in which the node has reached a transaction.
func (p part) wouldNeed(reached synod.SeqNo, took time.Duration) float64 {
	return took.Seconds() * float64(p.upTo-p.since.SeqNo) / float64(max(reached-p.since.SeqNo, 1))
}
