package signedtime

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"synod"
	"synod/client"
	"synod/internal/node/nodewire"
	"synod/receipt"
)

// Signature is a signature transaction. All transactions up to it are at least as old as its time.
type Signature struct {
	SeqNo synod.SeqNo
	Time  time.Time // in whole seconds, rounded down
}

// errNoTime is for transactions from before CCF 6, whose signatures have none.
var errNoTime = errors.New("the transaction's signature has no time")

// Ledger is a service's committed ledger at the time of Open.
type Ledger struct {
	client *client.Client
	commit nodewire.Commit

	signatureOf func(context.Context, synod.SeqNo) (Signature, error) // inReceiptOf, except in tests
}

// Open asks a node where its committed ledger ends.
func Open(ctx context.Context, cl *client.Client) (*Ledger, error) {
	l := &Ledger{client: cl}
	l.signatureOf = l.inReceiptOf
	_, err := cl.Get(ctx, "/node/commit?view_history=true", &l.commit)
	if err != nil {
		return nil, fmt.Errorf("read the end of the ledger: %w", err)
	}
	return l, nil
}

// Last returns the last committed transaction.
func (l *Ledger) Last() synod.SeqNo { return l.commit.TransactionID.SeqNo }

// Covering returns the first signature at or after a committed transaction.
func (l *Ledger) Covering(ctx context.Context, seqno synod.SeqNo) (Signature, error) {
	// A signature has no COSE receipt, but is in that of the transaction before it. After an election, that can be a signature too.
	for _, near := range []synod.SeqNo{seqno, seqno - 1, seqno + 1, seqno + 2} {
		if near < 1 || near > l.Last() {
			continue
		}
		signed, err := l.signatureOf(ctx, near)
		if hasCode(err, synod.CodeResourceNotFound) || err == nil && signed.SeqNo < seqno {
			continue
		}
		return signed, err
	}
	return Signature{}, errNoTime
}

// LastBefore returns the last signature that is older than a time. Its SeqNo is 0 if the service has none.
// In doubt, it returns an earlier one, because its callers delete what it covers.
func (l *Ledger) LastBefore(ctx context.Context, limit time.Time) (found Signature, err error) {
	limit = limit.Truncate(time.Second) // a signature of the same second may be later
	low, high := synod.SeqNo(1), l.Last()
	for low <= high {
		middle := low + (high-low)/2
		signed, err := l.Covering(ctx, middle)
		switch {
		case errors.Is(err, errNoTime) && middle == high: // a signature after an election
			high--
		case hasCode(err, synod.CodeHistoryGone), errors.Is(err, errNoTime): // both are at the ledger's start
			low = middle + 1
		case err != nil:
			return Signature{}, err
		case signed.Time.Before(limit):
			found = signed
			low = signed.SeqNo + 1
		default:
			high = middle - 1
		}
	}
	return found, nil
}

func (l *Ledger) inReceiptOf(ctx context.Context, seqno synod.SeqNo) (Signature, error) {
	id := synod.TxID{SeqNo: seqno}
	for _, first := range l.commit.ViewHistory {
		if first.SeqNo <= seqno {
			id.View = first.View
		}
	}
	resp, err := l.client.Do(ctx, client.Request{Path: "/node/receipt/cose?transaction_id=" + id.String()})
	if err != nil {
		return Signature{}, fmt.Errorf("receipt of transaction %s: %w", id, err)
	}
	if resp.Status != http.StatusOK {
		return Signature{}, fmt.Errorf("receipt of transaction %s: not ready (status %d)", id, resp.Status)
	}
	r, err := receipt.ParseCOSE(resp.Body)
	if err != nil {
		return Signature{}, fmt.Errorf("receipt of transaction %s: %w", id, err)
	}
	if r.SignatureTxID.SeqNo < seqno || r.SignatureTxID.SeqNo > l.Last() {
		return Signature{}, fmt.Errorf("receipt of transaction %s: it names the signature %s, which cannot be the next one", id, r.SignatureTxID)
	}
	return Signature{SeqNo: r.SignatureTxID.SeqNo, Time: r.IssuedAt}, nil
}

func hasCode(err error, code string) bool {
	refused, ok := errors.AsType[*synod.Error](err)
	return ok && refused.Code == code
}
