package entries

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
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
	Metadata bool   // also prove the writer, time and tags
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
		return hint.Add(fmt.Errorf("the node has sent no writer or time for entry %s. Only entries that release 0.3.0 wrote lack them", p.TransactionID), "save its receipt without --metadata")
	}
	return wholefile.Write(f.Name, jsonLine(p), 0o600)
}

// Append writes an entry once, verifies and saves its receipt, and returns its transaction ID.
func (l *Ledger) Append(ctx context.Context, e wire.Entry, saveAs ReceiptFile) (id string, _ error) {
	proof, proven, err := l.appendAndProve(ctx, e)
	id = proof.TransactionID
	if err != nil {
		return id, err
	}
	if saveAs.Metadata && proof.Metadata == nil {
		proof, _, err = l.addMetadata(ctx, e, proof, proven)
	}
	if refusal(err).Status == http.StatusForbidden {
		return id, saveWithoutMetadata(saveAs, proof, refusal(err))
	}
	if err != nil {
		return id, afterCommit(err, id)
	}
	return id, afterCommit(saveAs.Save(proof), id)
}

// saveWithoutMetadata is for a user who may only write, and so can never fetch the receipt that came with the response.
// It always returns an error, because the file proves less than the user has asked for.
func saveWithoutMetadata(saveAs ReceiptFile, proof wire.Proof, refused error) error {
	id := proof.TransactionID
	saveAs.Metadata = false
	err := saveAs.Save(proof)
	if err != nil {
		return afterCommit(err, id)
	}
	return hint.Add(fmt.Errorf("the entry is written as %s, but its receipt in %s proves no writer or time, because you may not read: %w", id, saveAs.Name, refused),
		"do not append the entry again. A reader saves the whole receipt with `synod entry get "+id+" --receipt FILE --metadata`")
}

// addMetadata replaces the proof that came with the response to an append by one with metadata, which costs a
// second request and the right to read. After an error, it returns the earlier proof.
func (l *Ledger) addMetadata(ctx context.Context, e wire.Entry, bare wire.Proof, proven Proven) (wire.Proof, Proven, error) {
	r := wire.Record{CollectionID: &e.CollectionID, Contents: &e.Contents, Tags: wire.SortTags(e.Tags), Proof: wire.Proof{TransactionID: bare.TransactionID}}
	full, err := l.Prove(ctx, &r)
	if err != nil {
		return bare, proven, err
	}
	return r.Proof, full, nil
}

// appendAndProve writes an entry once, and verifies its receipt.
// If the entry is committed, the proof has its transaction ID, also after an error.
func (l *Ledger) appendAndProve(ctx context.Context, e wire.Entry) (wire.Proof, Proven, error) {
	res, err := l.Call(ctx, appendRequest(e, url.Values{"waitForCommit": {"true"}}))
	if MayBeCommitted(err) {
		err = hint.Add(err, "the entry may be written: check with `synod entry list --reverse` before you append it again")
	}
	if err != nil {
		return wire.Proof{}, Proven{}, err
	}
	r := wire.Record{CollectionID: &e.CollectionID, Contents: &e.Contents, Tags: wire.SortTags(e.Tags)}
	err = json.Unmarshal(res.Body, &r.Proof)
	if err != nil || r.ApplicationClaims == nil {
		r.Proof = wire.Proof{} // the response to a repeat can lack it. Prove fetches it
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
