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
	// quickTime and quickLength bound the work of Quick: a node reads each transaction for the history.
	quickTime   = 3 * time.Second
	quickLength = 100_000

	advice = "synod identity audit reads all of it"
)

// Limits bound the reading of the history. Beyond them, the record has only the present state.
type Limits struct {
	Time   time.Duration // required
	Length synod.SeqNo   // of the ledger; 0 for any
}

// QuickLimits are for a part of a result, for which nobody wants to wait.
var QuickLimits = Limits{Time: quickTime, Length: quickLength}

// Quick returns the answer for an overview of a managed network, whose server has named the address
// and the certificate. It takes a few seconds at most. If the network is down, the answer says so.
func Quick(ctx context.Context, address, certificate string) *readers.Answer {
	if address == "" || certificate == "" {
		return readers.Unread(readers.FromServer, "the network has no address or no certificate yet")
	}
	c, err := client.Dial(address, client.WithServiceCertificate([]byte(certificate)), client.WithRetries(0))
	if err != nil {
		return readers.Unread(readers.FromServer, "the network cannot be asked: "+err.Error())
	}
	defer c.Close()
	return QuickWith(ctx, c)
}

// QuickWith is Quick for a caller that has a client.
func QuickWith(ctx context.Context, c *client.Client) *readers.Answer {
	ctx, cancel := context.WithTimeout(ctx, quickTime)
	defer cancel()
	record, err := Record(ctx, c, QuickLimits)
	if err != nil {
		return readers.Unread(readers.FromServer, "the network did not respond: "+err.Error())
	}
	return record.Answer(readers.FromServer)
}

// Record reads a service's history from a node. If that fails, the record has the present state, and
// says why. The error is for a node that does not even show that.
func Record(ctx context.Context, c *client.Client, limits Limits) (*readers.Record, error) {
	// The history must reach the state that the node shows, or it would miss a change that is not yet committed.
	var newest synod.SeqNo
	state, err := readers.ReadState(func(path string, out any) error {
		resp, err := c.Get(ctx, path, out)
		if err != nil {
			return err
		}
		newest = max(newest, resp.TxID.SeqNo)
		return nil
	})
	if err != nil {
		return nil, err
	}
	record, err := history(ctx, c, newest, limits)
	if err != nil {
		record = state.Record(err.Error())
	}
	return record, nil
}

// ServesHistory returns an error for a service that is being recovered. A reader of its feed would wait in vain.
func ServesHistory(ctx context.Context, c *client.Client) error {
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

// history reads the change feed from the first transaction to at least upTo.
func history(ctx context.Context, c *client.Client, upTo synod.SeqNo, limits Limits) (*readers.Record, error) {
	record := &readers.Record{}
	err := follow(ctx, c, synod.TxID{}, upTo, limits, readers.Tables(), func(id synod.TxID, writes []readers.Write) bool {
		record.Apply(id, writes)
		return true
	})
	if errors.As(err, new(beyondLimits)) {
		err = fmt.Errorf("%w; %s", err, advice)
	}
	return record, err
}

// beyondLimits is the error for a history that is too long for the Limits.
type beyondLimits struct{ error }

// follow calls apply with the writes to some maps, from behind since to at least upTo, until it returns false.
func follow(ctx context.Context, c *client.Client, since synod.TxID, upTo synod.SeqNo, limits Limits, maps []string, apply func(synod.TxID, []readers.Write) bool) error {
	if upTo == 0 {
		return errors.New("the node does not name its last transaction")
	}
	if limits.Length > 0 && upTo > limits.Length {
		return beyondLimits{fmt.Errorf("the history has %d transactions", upTo)}
	}
	allowed := limits.Time
	deadline, hasDeadline := ctx.Deadline()
	if hasDeadline {
		allowed = min(allowed, time.Until(deadline))
	}
	ctx, cancel := context.WithTimeout(ctx, allowed)
	defer cancel()
	err := ServesHistory(ctx, c)
	if err != nil {
		return err
	}
	// A signature follows each transaction, and shows that the feed has passed it.
	path := "/node/changes?maps=" + strings.Join(maps, ",") + "," + tables.COSESignatures
	reached := errors.New("the history is complete")
	err = c.Follow(ctx, client.Feed{Path: path, Since: since, FromStart: true}, func(e client.Event) error {
		var change struct{ Writes []readers.Write }
		if err := json.Unmarshal(e.Data, &change); err != nil {
			return fmt.Errorf("transaction %s: %w", e.ID, err)
		}
		wantsMore := apply(e.ID, change.Writes)
		if !wantsMore || e.ID.SeqNo >= upTo {
			return reached
		}
		return nil
	})
	switch {
	case errors.Is(err, reached):
		return nil
	case ctx.Err() != nil:
		return beyondLimits{fmt.Errorf("the node did not send its history within %s", max(allowed, 0).Round(time.Second))}
	}
	return fmt.Errorf("the node does not serve its history: %w", err)
}
