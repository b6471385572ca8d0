package observer

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"
)

const (
	apiVersion  = "?api-version=2024-12-09-preview"
	entriesPath = "/app/transactions" + apiVersion
)

// BackupWindow is the age at which a write must be in the continuous backup (docs/reference/backups.md).
const BackupWindow = time.Minute

// write is an entry that the service has called committed.
type write struct {
	contents, transaction string
	seqno                 uint64
	began, at             time.Time // of the request, and of the response
}

// Entry is an entry as the service lists it.
type Entry struct{ Contents, TransactionID string }

func (o *Observer) write(ctx context.Context, client *http.Client, url string) probe {
	o.mu.Lock()
	o.attempts++
	w := write{contents: fmt.Sprintf(markFormat, o.attempts)}
	o.mu.Unlock()

	w.began = time.Now()
	_, header, err := Send(ctx, client, http.MethodPost, url, fmt.Sprintf(`{"contents":%q}`, w.contents), nil)
	w.at, w.transaction = time.Now(), header.Get("x-ms-ccf-transaction-id")
	if err == nil {
		_, err = fmt.Sscanf(w.transaction, "%d.%d", new(uint64), &w.seqno)
	}
	if err == nil {
		o.mu.Lock()
		o.writes = append(o.writes, w)
		o.everWritten = append(o.everWritten, w)
		o.mu.Unlock()
	}
	return probe{began: w.began, ended: w.at, err: err}
}

// WriteOnce writes one entry, also in a quiet period.
func (o *Observer) WriteOnce(ctx context.Context) error { return o.WriteTo(ctx, o.config.Service) }

// WriteTo is WriteOnce for the address of one node.
func (o *Observer) WriteTo(ctx context.Context, address string) error {
	return o.write(ctx, o.asUser, address+entriesPath+"&waitForCommit=true").err
}

// WriteBallast makes the ledger longer, with an entry in a collection that no check reads.
func (o *Observer) WriteBallast(ctx context.Context, size int) error {
	url := o.config.Service + entriesPath + "&waitForCommit=true&collectionId=ballast"
	_, _, err := Send(ctx, o.asUser, http.MethodPost, url, `{"contents":"`+strings.Repeat("x", size)+`"}`, nil)
	return err
}

// Entries lists what the service has now. A failure says nothing about the entries, so the caller tries again.
func (o *Observer) Entries(ctx context.Context) ([]Entry, error) {
	// A node may lag, so the list must reach a new write.
	_, header, err := Send(ctx, o.asUser, http.MethodPost, o.config.Service+entriesPath+"&waitForCommit=true", `{"contents":"end of a list"}`, nil)
	if err != nil {
		return nil, err
	}
	var all []Entry
	next := entriesPath + "&toTransactionId=" + header.Get("x-ms-ccf-transaction-id")
	for next != "" {
		body, _, err := Send(ctx, o.asUser, http.MethodGet, o.config.Service+next, "", nil)
		if err != nil {
			return nil, err
		}
		var page struct {
			State, NextLink string
			Entries         []Entry
		}
		if err := json.Unmarshal(body, &page); err != nil {
			return nil, err
		}
		if page.State != "Ready" {
			return nil, fmt.Errorf("the list of entries has the state %q", page.State)
		}
		all = append(all, page.Entries...)
		next = page.NextLink
	}
	return all, nil
}

// DisksLost excuses the loss of some writes in the next CheckWrites: those within the backup's window. The
// window ends when the server last called the backup recent, up to the time at which the bucket was still sound.
func (o *Observer) DisksLost(soundAt time.Time) {
	o.mu.Lock()
	defer o.mu.Unlock()
	var promised time.Time
	for _, s := range o.evidence.statuses {
		if s.At.Before(soundAt) && s.Condition("BackupRecent").Status == "True" {
			promised = s.At
		}
	}
	if o.excusedUntil.IsZero() {
		o.excusedFrom = promised.Add(-BackupWindow)
	}
	o.excusedUntil = time.Now()
}

// mayBeLost reports whether DisksLost has excused a write. The caller holds mu.
func (o *Observer) mayBeLost(w write) bool {
	return w.at.After(o.excusedFrom) && w.at.Before(o.excusedUntil)
}

// CheckWrites wants each write from before a time in a list that was read after it: once, and in the transaction
// that its client was told. Only retention may take one away, after its period. It returns the number of writes that it has found.
func (o *Observer) CheckWrites(entries []Entry, before time.Time) (found int, err error) {
	transactions := map[string][]string{}
	for _, e := range entries {
		transactions[e.Contents] = append(transactions[e.Contents], e.TransactionID)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.early != nil {
		return 0, o.early
	}
	var kept []write
	for _, w := range o.writes {
		in := transactions[w.contents]
		switch {
		case w.at.After(before):
		case len(in) == 1 && in[0] == w.transaction:
			found++
		case len(in) == 0 && o.mayBeLost(w):
			continue
		case len(in) == 0 && o.mayBeGone(w):
		default:
			return found, fmt.Errorf("%q was committed at %s in %s, and is now in the transactions %v", w.contents, clock(w.at), w.transaction, in)
		}
		kept = append(kept, w)
	}
	if len(kept) < len(o.writes) {
		o.config.Logf("the restore has lost %d writes, all within the backup's window", len(o.writes)-len(kept))
	}
	o.writes, o.excusedUntil = kept, time.Time{}
	return found, nil
}

// NewestWrite returns the number of the newest entry that was committed before a time, and that no restore may
// have lost.
func (o *Observer) NewestWrite(before time.Time) (seqno uint64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, w := range o.writes {
		if w.at.Before(before) && w.at.After(o.excusedUntil) {
			seqno = max(seqno, w.seqno)
		}
	}
	return seqno
}
