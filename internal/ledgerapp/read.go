package ledgerapp

import (
	"cmp"
	"errors"
	"fmt"

	"synod"
	"synod/app"
	"synod/internal/ledgerapp/wire"
)

var errPending = fmt.Errorf("the transaction is not committed, and so %w", app.ErrNotYet)

type inCollection struct {
	versioned
	Collection string `query:"collectionId,optional" json:"-"`
}

func (in inCollection) collection() string { return cmp.Or(in.Collection, wire.DefaultCollection) }

// Validate refuses a name that no collection can have.
func (in inCollection) Validate() error { return wire.CheckCollection(in.collection()) }

type ofTransaction struct {
	versioned
	ID string `path:"transactionId"`
}

func parseID(text string) (synod.TxID, error) {
	id, err := synod.ParseTxID(text)
	if err != nil {
		return id, synod.Errorf(400, wire.CodeInvalidTransaction, "%.60q is not a transaction ID. Use the form <view>.<seqno>, such as 2.41.", text)
	}
	return id, nil
}

// committedID reads the ID of a transaction. If it is pending, it returns the ID with errPending.
func committedID(c *app.Context, text string) (synod.TxID, error) {
	id, err := parseID(text)
	if err != nil {
		return id, err
	}
	switch status := c.Node().Status(id); {
	case status == synod.TxCommitted:
		return id, nil
	case status == synod.TxInvalid: // Azure's SDKs stop polling at this code
		return id, synod.Errorf(404, wire.CodeInvalidTransaction, "Transaction %s is not in the ledger, and never will be. If it was yours, append the entry again.", id)
	case status == synod.TxPending:
		return id, errPending
	}
	return id, unknown(c, id)
}

// unknown is the error for a transaction that this node does not have. The primary may have it.
func unknown(c *app.Context, id synod.TxID) error {
	c.Provisional()
	return synod.Errorf(404, synod.CodeTransactionPendingOrUnknown, "Transaction %s is unknown. The last committed one is %s.", id, c.Node().Committed())
}

func statusOf(c *app.Context, in ofTransaction) (wire.Status, error) {
	id, err := committedID(c, in.ID)
	if errors.Is(err, errPending) {
		c.Provisional() // the commit takes milliseconds, and SDKs would pause for half a second
		return wire.Status{State: wire.Pending, TransactionID: id.String()}, nil
	}
	return wire.Status{State: wire.Committed, TransactionID: id.String()}, err
}

type receiptQuery struct {
	ofTransaction
	// Metadata must be asked for, because Azure's response lacks it, and it names the writer to whoever gets the receipt.
	Metadata bool `query:"metadata,optional"`
}

func receiptOf(c *app.Context, in receiptQuery) (wire.Proof, error) {
	id, err := committedID(c, in.ID)
	out := wire.Proof{State: wire.Loading, TransactionID: id.String()}
	if err != nil {
		return out, unlessLoading(c, err)
	}
	states, err := c.ReadHistory([]synod.SeqNo{id.SeqNo}, 0)
	if err != nil {
		return out, unlessLoading(c, err)
	}
	proof, err := states[0].Proof()
	if err != nil {
		return out, unlessLoading(c, err)
	}
	out.State, out.Receipt = wire.Ready, wire.FromCCF(proof.Receipt)
	r, ok := recordIn(states[0])
	if ok {
		out.ApplicationClaims = []wire.Claim{r.claim()}
	}
	if in.Metadata {
		out.Metadata = r.metadata
	}
	return out, nil
}

func noEntry(collection string, at synod.TxID) error {
	return synod.Errorf(404, synod.CodeResourceNotFound, "The collection %q has no entry up to transaction %s. Check the parameter collectionId.", collection, at)
}

func currentEntry(c *app.Context, in inCollection) (wire.Entry, error) {
	tx, logs, key := c.Tx(), mapsOf(c).logs, []byte(in.collection())
	contents, ok := tx.Get(logs, key)
	if !ok {
		return wire.Entry{}, noEntry(in.collection(), tx.ReadVersion())
	}
	e := wire.Entry{CollectionID: in.collection(), Contents: string(contents), TransactionID: tx.ReadVersion().String()}
	seqno := writtenAt(tx, logs, key)
	view, ok := c.Node().ViewOf(seqno)
	if !ok { // the store has a write a moment before the node reports it
		view = tx.ReadVersion().View
	}
	c.SetHeader(wire.WrittenHeader, synod.TxID{View: view, SeqNo: seqno}.String())
	if e.Contents != largeMark && !isBlank(contents) {
		return e, nil
	}
	r, err := readRecord(c, seqno)
	if errors.Is(err, app.ErrNotYet) { // this body has no state
		c.Provisional()
		return e, &synod.Error{Status: 503, Code: synod.CodeHistoryNotReady, Message: fmt.Sprintf("Cannot read the entry: %s. Retry later.", err), Cause: err}
	}
	e.Contents = r.Contents
	return e, err
}

func readRecord(c *app.Context, seqno synod.SeqNo) (record, error) {
	if seqno > c.Node().Committed().SeqNo {
		return record{}, errPending
	}
	records, err := readRecords(c, []synod.SeqNo{seqno}, 0)
	if err != nil {
		return record{}, err
	}
	return records[0], nil
}

type atTransaction struct {
	inCollection
	ID string `path:"transactionId"`
}

func (l *ledger) entryAt(c *app.Context, in atTransaction) (wire.Found, error) {
	var r record
	id, err := committedID(c, in.ID)
	if err == nil {
		r, err = l.recordAt(c, in.collection(), id)
	}
	if err != nil {
		return wire.Found{State: wire.Loading}, unlessLoading(c, err)
	}
	c.SetHeader(wire.WrittenHeader, r.TransactionID)
	return wire.Found{State: wire.Ready, Entry: &wire.Entry{CollectionID: r.CollectionID, Contents: r.Contents, TransactionID: id.String()}}, nil
}

// recordAt returns the last entry of a collection up to a committed transaction.
func (l *ledger) recordAt(c *app.Context, collection string, id synod.TxID) (record, error) {
	// Most clients name the entry's own transaction, which needs no index.
	states, err := c.ReadHistory([]synod.SeqNo{id.SeqNo}, 0)
	if err != nil {
		return record{}, err
	}
	if r, ok := recordIn(states[0]); ok && r.CollectionID == collection {
		return r, nil
	}
	last, err := l.index.FindLast(c, listKey(collection, ""), 1, id.SeqNo, 1)
	switch {
	case err != nil:
		return record{}, err
	case len(last) > 0:
		return readRecord(c, last[0])
	case c.Tx().Has(mapsOf(c).logs, []byte(collection)): // it may have had an entry up to the horizon
		err = checkKept(c, 1)
	}
	return record{}, cmp.Or(err, noEntry(collection, id))
}
