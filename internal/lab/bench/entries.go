package bench

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"synod"
	"synod/internal/base/ctxtime"
	"synod/internal/ledgerapp/wire"
	"synod/receipt"
)

const (
	ledgerBinary = "synod-ledger"
	apiVersion   = "?api-version=" + wire.APIVersion
	entriesPath  = "/app/transactions" + apiVersion
	// collections is the number of collections. Entry n is in collection n % collections.
	collections = 10_000
	// pageSize is the number of entries in a default page.
	pageSize = 100
	// verifyEvery says which receipts of a connection are verified, after the load.
	verifyEvery = 200
)

// entries is a client of a service of synod-ledger. It remembers what it wrote, to check what it reads.
type entries struct {
	service *Service
	size    int // of an entry's contents, in bytes
	written []writtenEntry
	unread  []int // places in written whose receipt was not requested yet, in random order
}

// writtenEntry says that a transaction wrote entry n.
type writtenEntry struct {
	id synod.TxID
	n  int
}

func collectionOf(n int) string { return "c" + strconv.Itoa(n%collections) }

func (e *entries) contents(n int) string {
	text := strings.Repeat("v", e.size) + strconv.Itoa(n)
	return text[len(text)-e.size:]
}

// post returns the request that appends entry n.
func (e *entries) post(n int, query string) []byte {
	return Post(entriesPath+"&collectionId="+collectionOf(n)+query, `{"contents":"`+e.contents(n)+`"}`)
}

func (e *entries) matches(got wire.Entry, want writtenEntry) bool {
	return got.TransactionID == want.id.String() && got.CollectionID == collectionOf(want.n) && got.Contents == e.contents(want.n)
}

// fill appends the next count entries. Afterwards written[n] is entry n. It is no Load, because a
// load sends some requests twice.
func (e *entries) fill(ctx context.Context, count int) error {
	const connections, depth = 50, 20
	from, end := len(e.written), len(e.written)+count
	e.written = append(e.written, make([]writtenEntry, count)...)
	errs := make([]error, connections)
	var wg sync.WaitGroup
	for i := range connections {
		// Goroutines: one for each connection, until its entries are written.
		wg.Go(func() {
			var c *conn
			if c, errs[i] = dial(ctx, e.service.primary()); errs[i] != nil {
				return
			}
			defer c.Close()
			for n := from + i*depth; n < end && errs[i] == nil; n += connections * depth {
				errs[i] = e.pipeline(ctx, c, n, min(n+depth, end))
			}
		})
	}
	wg.Wait()
	return cmp.Or(errs...)
}

// pipeline sends the entries from n up to end together, and then again those that the node was too busy for.
func (e *entries) pipeline(ctx context.Context, c *conn, n, end int) error {
	var left []int
	for ; n < end; n++ {
		left = append(left, n)
	}
	for began := time.Now(); ; {
		var requests [][]byte
		for _, n := range left {
			requests = append(requests, e.post(n, ""))
		}
		if _, err := c.net.Write(slices.Concat(requests...)); err != nil {
			return err
		}
		var refused []int
		for _, n := range left {
			a, err := c.read()
			switch {
			case err != nil:
			case a.status == 200:
				e.written[n].n = n
				e.written[n].id, err = synod.ParseTxID(a.txID)
			case a.status == 503 && time.Since(began) < waitTimeout:
				refused = append(refused, n)
			default:
				err = fmt.Errorf("status %d: %s", a.status, a.body)
			}
			if err != nil {
				return fmt.Errorf("append entry %d: %w", n, err)
			}
		}
		if left = refused; len(left) == 0 {
			return ctx.Err()
		}
		if err := ctxtime.Sleep(ctx, time.Since(began)/10); err != nil {
			return err
		}
	}
}

func hasState(a reply, state string) bool {
	return bytes.Contains(a.body, []byte(`"state":"`+state+`"`))
}

// receipts requests the receipts of about count random entries from the primary, or of as many as
// the time allows. No call repeats an entry of an earlier one, because the node may remember it.
func (e *entries) receipts(ctx context.Context, connections, count int, within time.Duration) (Result, error) {
	if e.unread == nil {
		e.unread = rand.Perm(len(e.written)) //nolint:gosec // a sample
	}
	each := min(count, len(e.unread)) / connections
	if each == 0 {
		return Result{}, fmt.Errorf("%d entries are too few for the receipts of %d connections", len(e.written), connections)
	}
	chosen := e.unread[:each*connections]
	e.unread = e.unread[len(chosen):]
	entry := func(c, i int) writtenEntry { return e.written[chosen[c*each+i]] }
	samples := make([][][]byte, connections)
	res, err := Load{
		Targets: []Target{e.service.primary()}, Watch: e.service.PIDs(), Connections: connections, Each: each, Distinct: each, Within: within,
		Request: func(c, i int) []byte {
			return Get("/app/transactions/" + entry(c, i).id.String() + "/receipt" + apiVersion)
		},
		pending: func(a reply) bool { return hasState(a, wire.Loading) },
		check: func(c, i int, a reply) error {
			if !hasState(a, wire.Ready) {
				return fmt.Errorf("the receipt of %s is not ready: %s", entry(c, i).id, a.body)
			}
			if i%verifyEvery == 0 {
				samples[c] = append(samples[c], bytes.Clone(a.body))
			}
			return nil
		},
	}.Run(ctx)
	for c, bodies := range samples {
		for i, body := range bodies {
			err = cmp.Or(err, e.verify(body, entry(c, i*verifyEvery)))
		}
	}
	return res, err
}

// verify checks that a response proves an entry.
func (e *entries) verify(body []byte, want writtenEntry) error {
	var proof wire.Proof
	if err := json.Unmarshal(body, &proof); err != nil {
		return fmt.Errorf("the receipt of %s: %w", want.id, err)
	}
	got, err := proof.Verify(receipt.Options{ServiceCert: e.service.lab.Certificate})
	if err != nil {
		return fmt.Errorf("the receipt of %s: %w", want.id, err)
	}
	if !e.matches(got, want) {
		return fmt.Errorf("the receipt of %s proves %+v, want entry %d", want.id, got, want.n)
	}
	return nil
}

// collection returns the entries that fill wrote to a collection, in the ledger's order.
func (e *entries) collection(c int) (all []writtenEntry) {
	for n := c; n < len(e.written); n += collections {
		all = append(all, e.written[n])
	}
	slices.SortFunc(all, func(a, b writtenEntry) int { return cmp.Compare(a.id.SeqNo, b.id.SeqNo) })
	return all
}

var errWrongList = errors.New("the list differs from what was written")

// page lists the collection of want, until it has a page of entries. They must be the first of want.
func (e *entries) page(ctx context.Context, get func([]byte) (reply, error), query string, want []writtenEntry) error {
	path := entriesPath + "&collectionId=" + collectionOf(want[0].n) + query
	for began, seen := time.Now(), 0; seen < min(pageSize, len(want)); {
		if path == "" {
			return fmt.Errorf("%w: it ends before %s", errWrongList, want[seen].id)
		}
		if time.Since(began) > waitTimeout {
			return fmt.Errorf("%s has no full page after %s", path, waitTimeout)
		}
		a, err := get(Get(path))
		if err != nil {
			return err
		}
		var page wire.Page
		if err := json.Unmarshal(a.body, &page); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		for _, got := range page.Entries {
			if seen == len(want) || !e.matches(got, want[seen]) {
				return fmt.Errorf("%w: its element %d is %+v", errWrongList, seen, got)
			}
			seen++
		}
		if path = page.NextLink; page.State == wire.Loading {
			if err := ctxtime.Sleep(ctx, time.Since(began)/10); err != nil {
				return err
			}
		}
	}
	return nil
}
