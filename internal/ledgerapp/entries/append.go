package entries

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/ledgerapp/wire"
	"synod/internal/store/wholefile"
)

// Check is Entry.Check with a plain error, which callers cannot mistake for a service's refusal.
func Check(e wire.Entry) error {
	err := e.Check()
	if refused := refusal(err); refused.Message != "" {
		return fmt.Errorf("%s", refused.Message)
	}
	return err
}

// SaveReceipt writes the receipt of a record to a file, unless name is empty.
func SaveReceipt(name string, r wire.Record) error {
	if name == "" {
		return nil
	}
	return wholefile.Write(name, jsonLine(r.Proof), 0o600)
}

// Append writes an entry once, verifies its receipt, and returns its transaction ID. It saves the
// receipt in the file saveAs, unless that is empty.
func (l *Ledger) Append(ctx context.Context, e wire.Entry, saveAs string) (id string, _ error) {
	res, err := l.Call(ctx, appendRequest(e, url.Values{"waitForCommit": {"true"}}))
	if errors.As(err, new(*client.CommitError)) || errors.As(err, new(*client.ReceiptError)) {
		err = hint.Add(err, "the entry may be written: check with `synod entry list --reverse` before you append it again")
	}
	if err != nil {
		return "", err
	}
	r := wire.Record{CollectionID: &e.CollectionID, Contents: &e.Contents}
	if json.Unmarshal(res.Body, &r.Proof) != nil || r.ApplicationClaims == nil {
		r.Proof = wire.Proof{} // the response to a repeat can lack it, and prove fetches it
	}
	id = res.TxID.String()
	r.TransactionID = id
	_, err = l.Prove(ctx, &r)
	if err == nil {
		err = SaveReceipt(saveAs, r)
	}
	return id, hint.Add(err, "transaction "+id+" is committed, so do not append the entry again. `synod entry get "+id+" --receipt FILE` saves its receipt")
}
