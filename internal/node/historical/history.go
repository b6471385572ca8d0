package historical

import (
	"container/list"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"synod"
	"synod/app"
	"synod/internal/base/ctxtime"
	"synod/internal/crypto/merkle"
	"synod/internal/node/historical/feed"
	"synod/internal/node/historical/roots"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
	"synod/internal/store/snapshot"
	"synod/internal/store/tables"
	"synod/internal/store/tree"
	"synod/receipt"
)

const (
	// workers is the number of requests that are fetched at the same time.
	workers = 4
	// queueMax is the maximum number of requests that wait for a worker.
	queueMax = 256
	// fetchWaitMax is how long a request waits for its transactions before the client is told
	// to retry. Most requests need less time.
	fetchWaitMax = 250 * time.Millisecond
	// sweepEvery is the time between two searches for expired requests.
	sweepEvery = time.Second
)

// Config has the sources of a History. All functions must be safe for concurrent use; those
// with the names of methods of *consensus.Replica are these methods.
type Config struct {
	// Entries reads the bytes of the entries from..to. It returns fewer entries if they
	// exceed maxBytes, but at least one.
	Entries func(from, to synod.SeqNo, maxBytes int) ([][]byte, error)
	// Files has the entries that are on disk. With it, a receipt reads only the bytes that it needs. It may be nil.
	Files *ledger.Log
	// Snapshots has the beginnings of past states. It is needed only in a service with a horizon.
	Snapshots *snapshot.Dir
	// SignatureAfter returns the first committed signature above seqno, or false if it has
	// to be found in the ledger.
	SignatureAfter func(seqno synod.SeqNo) (synod.SeqNo, bool)
	ViewOf         func(seqno synod.SeqNo) (synod.View, bool)
	Status         func(id synod.TxID) synod.TxStatus
	Committed      func() synod.TxID
	// Moved returns a channel that is closed at the next commit.
	Moved func() <-chan struct{}
	Store *kv.Store
	// Fetched returns the transaction from which on the ledger has no gap. It is nil if the node does not
	// fetch the earlier ones.
	Fetched func() synod.SeqNo
	// Stuck returns why the node cannot fetch the next file, or "". lost means that no node has it. It may be nil.
	Stuck func() (why string, lost bool)
	// Hidden reports whether Store lacks the private maps, because the service is being
	// recovered. nil means never.
	Hidden func() bool
	// Loading reports whether a recovery is reading the private maps. Indexes do not read the ledger meanwhile: the
	// service is down until that ends, and they would take half of the CPU time from it. nil means never.
	Loading func() bool
	// OnHardware reports whether the node runs in a TEE, and so distrusts the tags on its disk. nil means no.
	OnHardware func() bool
	// Tree is the node's own Merkle tree. It is needed only on hardware, and for Consistency.
	Tree *tree.Tree
	// Secrets are the ledger secrets of the node. Older ones are found in the ledger.
	Secrets *secrets.Chain
	// Service returns the current certificate of the service, or nil. Receipts from before a
	// recovery then have no endorsement.
	Service func() *x509.Certificate
	// Endorse issues a certificate for the key of an earlier service, which ordered first..last.
	Endorse func(former *x509.Certificate, first, last synod.SeqNo) (string, error)
	// SignRoot signs a root with the node's key. It may be nil if nodes have signed the whole ledger.
	SignRoot func(merkle.Children) (receipt.Signature, error)

	// SoftLimit bounds the states in memory, in bytes. It is required, and comes from memory.Budget.
	SoftLimit int64
	// Spare returns how much more than SoftLimit may be held at the moment. nil means nothing.
	Spare func() int64
	// SignatureBytes bounds the verified signatures that are remembered. It is required too.
	SignatureBytes int64
	// FeedBytes bounds what feeds have read and not sent yet; 0 means no bound. See feedlimit.Memory.
	FeedBytes int64

	Now    func() time.Time // time.Now if nil
	Logger *slog.Logger     // discards if nil
}

// History reads past transactions of a service. See New.
type History struct {
	*feed.Feeds
	*roots.Roots

	cfg           Config
	older         *olderSecrets
	signatures    signatureCaches
	proven        proven
	services      services
	countersigned countersigned
	queue         chan func(context.Context) // jobs for the workers
	scan          chan struct{}              // signals that some followers have not caught up
	stopped       chan struct{}              // closed when Run ends
	service       atomic.Pointer[serviceRow] // the last one that was decoded
	lastHorizon   atomic.Pointer[horizonRow] // the same
	stretches     stretches
	skipped       atomic.Uint64 // seqno of the snapshot of the last catch-up

	mu        sync.Mutex
	requests  map[uint64]*request           // guarded by mu; by handle
	recent    *list.List                    // guarded by mu; of *request, most recently used first
	states    map[synod.SeqNo]*shared       // guarded by mu; states of the requests
	held      int64                         // guarded by mu; size of states, timelines and checkpoints, and of data being fetched
	counts    struct{ hits, misses uint64 } // guarded by mu
	followers []*Follower                   // guarded by mu; followers for the next scan
	all       []*Follower                   // guarded by mu; followers that have not ended
	indexed   bool                          // guarded by mu; see NoteIndex
	timelines map[string]*timeline          // guarded by mu; by the names of their maps
	uses      int64                         // guarded by mu; number of uses of timelines
	saidLacks time.Time                     // guarded by mu; see logMissing
	// These fields are guarded by mu and sorted by the names of the maps. checkpoints has
	// the possible beginnings of timelines. tooLarge has the transaction from which on the
	// maps need too much memory.
	checkpoints map[string]*checkpoints
	tooLarge    map[string]synod.SeqNo
	tooLargeFor int64 // the limit when tooLarge began; at twice as much, the maps are tried again

	checkpointEvery synod.SeqNo // the constant with this name, except in tests
}

var _ app.History = (*History)(nil)

// New returns a History. It fetches nothing before Run.
func New(cfg Config) *History {
	if cfg.Hidden == nil {
		cfg.Hidden = func() bool { return false }
	}
	if cfg.OnHardware == nil {
		cfg.OnHardware = func() bool { return false }
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	h := &History{
		cfg: cfg, older: &olderSecrets{chain: secrets.NewChain()}, signatures: newSignatureCaches(cfg.SignatureBytes),
		queue: make(chan func(context.Context), queueMax), scan: make(chan struct{}, 1), stopped: make(chan struct{}),
		checkpointEvery: checkpointEvery, requests: map[uint64]*request{}, recent: list.New(), states: map[synod.SeqNo]*shared{},
	}
	h.Feeds = feed.New(source{h}, cfg.FeedBytes)
	h.Roots = roots.New(source{h})
	return h
}

// limit returns the bytes that may be held at the moment.
func (h *History) limit() int64 {
	if h.cfg.Spare == nil {
		return h.cfg.SoftLimit
	}
	return h.cfg.SoftLimit + h.cfg.Spare()
}

// Run fetches requested transactions, feeds followers with past writes, and drops expired
// requests, until ctx ends. Call it once.
func (h *History) Run(ctx context.Context) error {
	var group sync.WaitGroup
	defer group.Wait()
	// Goroutine: it runs until the context ends. Run waits.
	group.Go(func() { h.work(ctx) })
	var prepared synod.SeqNo
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(ctxtime.UntilNext(sweepEvery)):
			h.sweep()
			prepared = h.prepareSignatures(ctx, prepared)
		}
	}
}

// work is the part of Run that does nothing until a reader asks.
func (h *History) work(ctx context.Context) {
	var group sync.WaitGroup
	for range workers {
		// Goroutines: the workers and the scan for indexes run until the context ends. work waits.
		group.Go(func() { h.runWorker(ctx) })
	}
	group.Go(func() { h.follow(ctx) })
	<-ctx.Done()
	close(h.stopped)
	group.Wait()
}

// State returns one transaction. See app.History.
func (h *History) State(id synod.TxID) (*app.State, error) {
	if err := h.available(id); err != nil {
		return nil, err
	}
	states, err := h.StateRange(uint64(id.SeqNo), id.SeqNo, id.SeqNo, app.DefaultExpiry)
	switch wire := (*synod.Error)(nil); {
	case errors.Is(err, app.ErrNotYet):
		return nil, &unavailableError{id, err}
	case errors.As(err, &wire):
		return nil, err
	case err != nil:
		return nil, synod.Errorf(500, synod.CodeTransactionPendingOrUnknown, "Historical transaction %s failed with error: %s", id, err)
	}
	return states[0], nil
}

// available refuses a transaction that is not committed. During a recovery, it also refuses
// transactions of the previous service, because their ledger secrets are not known yet. The
// texts are CCF's (CCF: src/node/historical_queries_adapter.cpp).
func (h *History) available(id synod.TxID) error {
	code := synod.CodeTransactionPendingOrUnknown
	switch status := h.cfg.Status(id); status {
	case synod.TxCommitted:
	case synod.TxInvalid:
		code = synod.CodeTransactionInvalid
		fallthrough
	default:
		return synod.Errorf(404, code, "Only committed transactions can be queried. Transaction %s is %s", id, status)
	}
	info, ok, err := h.serviceNow()
	if err != nil || !ok || info.Status == tables.ServiceOpen {
		return err
	}
	if created := info.CurrentServiceCreateTxID; created != nil && id.View < created.View {
		return synod.Errorf(404, synod.CodeTransactionInvalid,
			"Historical transaction %s is not signed by the current service identity key and cannot be retrieved until recovery is complete.", id)
	}
	return nil
}

// unavailableError tells the client, in CCF's words, that a transaction may become
// available later.
type unavailableError struct {
	id    synod.TxID
	cause error // wraps app.ErrNotYet
}

func (e *unavailableError) Error() string {
	text := "Historical transaction " + e.id.String() + " is not currently available."
	if errors.Is(e.cause, ledger.ErrNotFound) {
		text += " The ledger of this node does not hold it: ask another node, or put the chunk with it into one of the node's ledger.read_only_directories."
	}
	return text
}

func (e *unavailableError) Unwrap() error { return e.cause }

// notHeld returns the error for an entry that is not in the node's directories. It wraps
// app.ErrNotYet, because an operator can add the chunk at any time.
func notHeld(err error) error { return fmt.Errorf("%w: %w", app.ErrNotYet, err) }

// Usage has the current memory and requests of a History, for metrics.
type Usage struct {
	Feeds        int
	FeedsBehind  int // feeds that are far behind
	Requests     int
	States       int
	Bytes, Limit int64
	Hits, Misses uint64 // requests that were served from memory, and those that were not
}

// Usage returns the present usage.
func (h *History) Usage() Usage {
	feeds, behind := h.OpenFeeds()
	h.mu.Lock()
	defer h.mu.Unlock()
	return Usage{
		Feeds: feeds, FeedsBehind: behind, Requests: len(h.requests), States: len(h.states), Bytes: h.held, Limit: h.limit(),
		Hits: h.counts.hits, Misses: h.counts.misses,
	}
}

// serviceRow is a decoded row of the service. It never changes.
type serviceRow struct {
	raw  string
	info tables.ServiceInfo
}

// serviceNow returns the current row of the service, which callers must not change. Each receipt needs it twice.
func (h *History) serviceNow() (tables.ServiceInfo, bool, error) {
	tx := h.cfg.Store.Begin()
	defer tx.Release()
	raw, ok := tx.Get(tables.Service, tables.UnitKey())
	if known := h.service.Load(); ok && known != nil && known.raw == string(raw) {
		return known.info, true, nil
	}
	info, ok, err := tables.GetJSON[tables.ServiceInfo](tx, tables.Service, tables.UnitKey())
	if err != nil {
		err = fmt.Errorf("the service's record: %w", err)
	} else if ok {
		h.service.Store(&serviceRow{string(raw), info})
	}
	return info, ok, err
}
