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

// ReceiptFile says where and how a receipt is saved.
type ReceiptFile struct {
	Name     string // if empty, none is saved
	Metadata bool   // also prove the writer, time and tags, in a field that synod of 0.3.0 refuses
	Hidden   bool   // replace the entry by its digest
}

// Save writes a proof that Prove has verified.
func (f ReceiptFile) Save(p wire.Proof) error {
	switch {
	case f.Name == "":
		return nil
	case f.Hidden:
		p = p.Hide()
	case !f.Metadata:
		p.Metadata = nil
	case p.Metadata == nil:
		return hint.Add(fmt.Errorf("entry %s has no writer or time: a node of release 0.3.0 wrote or served it", p.TransactionID), "save its receipt without --metadata")
	}
	return wholefile.Write(f.Name, jsonLine(p), 0o600)
}

// Append writes an entry once, verifies and saves its receipt, and returns its transaction ID.
func (l *Ledger) Append(ctx context.Context, e wire.Entry, saveAs ReceiptFile) (id string, _ error) {
	proof, _, err := l.appendAndProve(ctx, e, saveAs.Metadata)
	if err != nil {
		return proof.TransactionID, err
	}
	return proof.TransactionID, afterCommit(saveAs.Save(proof), proof.TransactionID)
}

// appendAndProve writes an entry once, and verifies its receipt. The metadata costs a second request.
// If the entry is committed, the proof has its transaction ID, also after an error.
func (l *Ledger) appendAndProve(ctx context.Context, e wire.Entry, withMetadata bool) (wire.Proof, Proven, error) {
	res, err := l.Call(ctx, appendRequest(e, url.Values{"waitForCommit": {"true"}}))
	if MayBeCommitted(err) {
		err = hint.Add(err, "the entry may be written: check with `synod entry list --reverse` before you append it again")
	}
	if err != nil {
		return wire.Proof{}, Proven{}, err
	}
	r := wire.Record{CollectionID: &e.CollectionID, Contents: &e.Contents, Tags: wire.SortTags(e.Tags)}
	err = json.Unmarshal(res.Body, &r.Proof)
	if err != nil || r.ApplicationClaims == nil || withMetadata {
		r.Proof = wire.Proof{} // no response has the metadata, and that to a repeat can lack all. Prove fetches it
	}
	id := res.TxID.String()
	r.TransactionID = id
	proven, err := l.Prove(ctx, &r)
	r.TransactionID = id // a response that Prove has refused may have named another
	return r.Proof, proven, afterCommit(err, id)
}

// MayBeCommitted reports whether a write has failed only after the ledger had taken it.
func MayBeCommitted(err error) bool {
	return errors.As(err, new(*client.CommitError)) || errors.As(err, new(*client.ReceiptError))
}

// afterCommit adds advice to an error that follows the commit of an entry.
func afterCommit(err error, id string) error {
	return hint.Add(err, "transaction "+id+" is committed, so do not append the entry again. `synod entry get "+id+" --receipt FILE` saves its receipt")
}
