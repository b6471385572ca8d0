package ask

import (
	"context"
	"fmt"

	"synod"
	"synod/client"
	"synod/internal/consortium/readers"
)

const advice = "synod identity audit reads all of it, also from ledger files"

// Quick returns the answer for an overview of a managed network, whose server has named the address
// and the certificate. If the network is down, the answer says so after a few seconds.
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
	ctx, cancel := context.WithTimeout(ctx, min(timeLeft(ctx)/2, historyTime)) // the answer is only a part of a result
	defer cancel()
	record, err := Record(ctx, c)
	if err != nil {
		return readers.Unread(readers.FromServer, "the network did not respond: "+err.Error())
	}
	return record.Answer(readers.FromServer)
}

// Record reads a service's history from a node. If that fails, the record has the present state, and
// says why. The error is for a node that does not even show that.
func Record(ctx context.Context, c *client.Client) (*readers.Record, error) {
	// The history must reach the state that the node shows, or it would miss a change that is not yet committed.
	var newest synod.SeqNo
	state, err := readers.ReadState(func(path string, out any) error {
		limited, cancel := context.WithTimeout(ctx, respondTime)
		defer cancel()
		resp, err := c.Get(limited, path, out)
		if err != nil {
			return err
		}
		newest = max(newest, resp.TxID.SeqNo)
		return nil
	})
	if err != nil {
		return nil, err
	}
	record, err := history(ctx, c, newest)
	if err != nil {
		record = state.Record(err.Error())
	}
	return record, nil
}

// history reads the change feed from the first transaction to at least upTo.
func history(ctx context.Context, c *client.Client, upTo synod.SeqNo) (*readers.Record, error) {
	record := &readers.Record{}
	err := part{upTo: upTo, maps: readers.Tables()}.follow(ctx, c, func(id synod.TxID, writes []readers.Write) bool {
		record.Apply(id, writes)
		return true
	})
	if err != nil {
		return nil, fmt.Errorf("%w; %s", err, advice)
	}
	return record, nil
}
