// Package feed passes committed transactions to readers as they are committed, and serves the list of governance.
// It opens no file and verifies nothing: its [Source] does both, and alone knows which files are pruned.
//
// The package starts no goroutine, and is safe for concurrent use. Reading order: feed.go, memory.go, listed.go, governance.go.
package feed

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"synod"
	"synod/app"
	"synod/internal/node/historical/feedlimit"
	"synod/internal/node/nodewire"
	"synod/internal/store/kv"
)

const (
	// behindBy is the number of missing transactions from which a feed counts as far
	// behind.
	behindBy = 1 << 12
	// AliveEvery is the time after which a feed reports its position again.
	AliveEvery = 10 * time.Second
)

// Source is the verified ledger of a node.
type Source interface {
	Committed() synod.TxID
	// Moved returns a channel that is closed at the next commit.
	Moved() <-chan struct{}
	// Hidden reports whether the service is being recovered.
	Hidden() bool
	// Horizon returns the committed horizon, or zero.
	Horizon() synod.TxID
	// IDOf returns the ID of a committed transaction.
	IDOf(seqno synod.SeqNo) synod.TxID
	// PlaceOf returns where a committed transaction is, or nil for 0.
	PlaceOf(seqno synod.SeqNo) (*nodewire.LedgerPlace, error)
	// Refuse returns an error if a feed of these maps cannot continue with a transaction.
	Refuse(maps []string, next synod.SeqNo) error
	// Read returns the first of the transactions from..to. The service has no others up to upTo. It decrypts them
	// only if private is true.
	Read(from, to synod.SeqNo, private bool) (read []Transaction, upTo synod.SeqNo, err error)
	// Scan passes on the writes of at least one of the transactions from..to, and returns the last one.
	Scan(from, to synod.SeqNo, private bool, want func(mapName string) bool, visit func(synod.TxID, kv.MapWrites)) (synod.SeqNo, error)
	// Explain returns the error with which a feed ends before a transaction.
	Explain(next synod.SeqNo, err error) error
}

// Transaction is a verified transaction in memory.
type Transaction interface {
	Shown() *app.State
	Bytes() int64
	Wrote(mapName string) bool
}

// Feeds are all feeds of a node.
type Feeds struct {
	source Source
	counts feedlimit.Counts
	memory *feedlimit.Memory
	list   atomic.Pointer[List] // see UseList
}

// New returns the feeds of a node. bytesMax bounds what they have read and not sent yet, and 0 means no bound.
func New(source Source, bytesMax int64) *Feeds {
	return &Feeds{source: source, memory: feedlimit.NewMemory(bytesMax)}
}

// OpenFeeds returns how many feeds are open, and how many of them are far behind.
func (all *Feeds) OpenFeeds() (open, behind int) { return all.counts.Open() }

func (all *Feeds) farBehind(seqno synod.SeqNo) bool {
	return seqno+behindBy < all.source.Committed().SeqNo
}

// Admits returns an error if too many feeds are open, or if the feed begins too early. See app.History.
func (all *Feeds) Admits(q app.FeedQuery) error {
	err := all.source.Refuse(q.Maps, q.After+1)
	if err != nil {
		return err
	}
	if !all.counts.Admits(q.Caller, all.farBehind(q.After)) {
		return app.ErrTooManyFeeds
	}
	return nil
}

// Changes passes committed transactions to tell as they are committed. See app.History.
func (all *Feeds) Changes(ctx context.Context, q app.FeedQuery, tell func(*app.State) error, alive func(upTo synod.TxID) error) error {
	behind := all.farBehind(q.After)
	if !all.counts.Enter(q.Caller, behind) {
		return app.ErrTooManyFeeds
	}
	defer func() { all.counts.Leave(q.Caller, behind) }()
	f := reader{all: all, caller: q.Caller, next: q.After + 1, maps: q.Maps}
	f.private = !q.MapsOnly || slices.ContainsFunc(q.Maps, func(m string) bool { return !kv.IsPublic(m) })
	due := time.NewTicker(AliveEvery)
	defer due.Stop()
	f.tell = func(s *app.State) error {
		err := tell(s)
		if err != nil {
			return err
		}
		select {
		case <-due.C: // a slow function may find no event in a whole read
			return alive(s.ID())
		default:
			return nil
		}
	}
	// A reader of the whole history of governance needs a position to know that it has all. It may also wait for a
	// transaction that was not committed when it began. So such a feed reports each commit until its first tick.
	eager := all.listFor(q.Maps) != nil && q.After < all.source.Committed().SeqNo
	for {
		moved := all.source.Moved() // read it first, so that no commit is missed
		last := all.source.Committed().SeqNo
		if f.next <= last {
			var err error
			moved, err = f.read(ctx, last)
			if err != nil {
				return err
			}
			if behind && !all.farBehind(f.next) {
				behind = false
				all.counts.CaughtUp(q.Caller)
			}
			if eager && f.next > last {
				err = alive(all.source.IDOf(last))
			}
			if err != nil {
				return err
			}
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-moved:
		case <-due.C: // also between reads: a client gives up on a long stretch without events, and would never pass it
			eager = eager && behind
			err := alive(all.source.IDOf(f.next - 1))
			if err != nil {
				return err
			}
		}
	}
}

// atOnce is a closed channel.
var atOnce = func() <-chan struct{} {
	c := make(chan struct{})
	close(c)
	return c
}()

// reader is one feed. It keeps only the data of one read in
// memory. A slow client gets its events later.
type reader struct {
	all    *Feeds
	caller string
	next   synod.SeqNo // next transaction to read
	maps   []string
	tell   func(*app.State) error
	// private is false if the reader sees only public maps. Nothing is decrypted then.
	private bool
	// listed has the transactions that the list has named and the feed has not read. No other is missing up to listedTo.
	listed   []synod.SeqNo
	listedTo synod.SeqNo
}

// read reads some of the transactions up to last. It calls tell for those that wrote to the
// maps. The channel is closed when the feed may read again.
func (f *reader) read(ctx context.Context, last synod.SeqNo) (<-chan struct{}, error) {
	var read []Transaction
	var upTo synod.SeqNo
	var wait <-chan struct{}
	var err error
	reads := true
	list := f.all.listFor(f.maps)
	if list != nil {
		last, reads, err = f.skip(ctx, list, last)
	}
	if reads {
		read, upTo, wait, err = f.fetch(ctx, last)
	}
	if err != nil {
		return nil, f.all.source.Explain(f.next, err)
	}
	if wait != nil {
		return wait, nil
	}
	defer f.all.memory.Add(f.caller, -weightOf(read))
	err = f.tellAll(ctx, read)
	f.next = max(f.next, upTo+1)
	return atOnce, err
}

func (f *reader) tellAll(ctx context.Context, read []Transaction) error {
	for _, t := range read {
		err := ctx.Err()
		if err == nil && slices.ContainsFunc(f.maps, t.Wrote) {
			err = f.tell(t.Shown())
		}
		if err != nil {
			return err
		}
	}
	return nil
}
