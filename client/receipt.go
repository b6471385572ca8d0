package client

import (
	"context"
	"fmt"
	"net/http"

	"synod"
	"synod/receipt"
)

// VerifiedReceipt is a receipt that this client has verified.
type VerifiedReceipt struct {
	Receipt *receipt.Receipt
	Result  receipt.Result
	JSON    []byte // as received; keep this text
}

// Receipt fetches the receipt of a committed transaction and verifies it with the
// certificate that this client trusts. It waits a limited time until the receipt is
// ready. opts can add checks, such as of claims. Errors of the verification are those of
// package receipt.
//
// The receipt of a signature transaction does not contain its ID: check
// Result.IsSignature before you rely on the ID.
func (c *Client) Receipt(ctx context.Context, id synod.TxID, opts receipt.Options) (*VerifiedReceipt, error) {
	resp, err := c.getCommon(ctx, "/receipt?transaction_id="+id.String(), nil)
	if err != nil {
		return nil, fmt.Errorf("receipt of transaction %s: %w", id, err)
	}
	if resp.Status != http.StatusOK {
		return nil, fmt.Errorf("receipt of transaction %s: not ready (status %d)", id, resp.Status)
	}
	v, err := c.VerifyReceipt(id, resp.Body, opts)
	if err != nil {
		return nil, fmt.Errorf("receipt of transaction %s: %w", id, err)
	}
	return v, nil
}

// VerifyReceipt parses and verifies the JSON receipt of transaction id, with the same
// checks as Receipt. Use it for a receipt that the caller already has, for example from a
// response.
func (c *Client) VerifyReceipt(id synod.TxID, body []byte, opts receipt.Options) (*VerifiedReceipt, error) {
	r, err := receipt.Parse(body)
	if err != nil {
		return nil, err
	}
	opts.ServiceCert = c.serviceCert
	if !r.IsSignature() {
		opts.TxID = id
	}
	res, err := r.Verify(opts)
	if err != nil {
		return nil, err
	}
	return &VerifiedReceipt{Receipt: r, Result: res, JSON: body}, nil
}
