package indexing

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"synod"
	"synod/internal/base/ctxtime"
	"synod/internal/store/kv"
	"synod/internal/store/segment"
	"synod/internal/store/tables"
)

const (
	// leafLength is the number of transactions after which the primary records a leaf.
	leafLength = 8192
	// leafBytes is the size of their writes after which it does so earlier. A node that starts may have to read that much.
	leafBytes = 16 << 20
	// levelMax is the highest level of segments. It limits the time of one merge, and what that adds to the ledger.
	levelMax = 3
	// memoryMin is the least memory of an index, in bytes.
	memoryMin = 8 << 20
	// lookEvery is the time between two looks for work.
	lookEvery = 500 * time.Millisecond
)

// Definition says what an index contains.
type Definition struct {
	Name string // for messages
	// Version stands for the behaviour of Terms. The index uses the segments that any node has recorded under the same
	// version.
	Version string
	// Private is set if Reads accepts a private map. Otherwise nothing is decrypted.
	Private bool
	Reads   func(mapName string) bool
	// Terms calls add for each term of a transaction's writes to one map. add does not keep the term.
	Terms func(id synod.TxID, w kv.MapWrites, add func(term []byte))
}

// Ledger reads committed transactions. *historical.History implements it.
type Ledger interface {
	// Scan verifies at least one of the transactions from..to, passes on their writes to the wanted maps, and returns
	// the last one. private says whether a wanted map can be private.
	Scan(from, to synod.SeqNo, private bool, want func(mapName string) bool, visit func(synod.TxID, kv.MapWrites)) (synod.SeqNo, error)
	// IndexBlock returns the block that a transaction has stored in a table, if check accepts it.
	IndexBlock(table string, seqno synod.SeqNo, check func([]byte) error) ([]byte, error)
	// Holds returns an error if the node lacks the file with a transaction.
	Holds(synod.SeqNo) error
	// Skipped returns the snapshot of the last catch-up. What the node has learned before that must be forgotten.
	Skipped() synod.SeqNo
	// Hidden reports whether the store lacks the private maps, because the service is being recovered.
	Hidden() bool
}

// Config has what an index uses of its node.
type Config struct {
	Ledger    Ledger
	Store     *kv.Store
	Committed func() synod.TxID
	// Horizon returns the transaction up to which the index knows nothing. It is nil for an index of maps that are kept.
	Horizon func() synod.SeqNo
	// MayRecord reports whether this node is the primary of an open service.
	MayRecord func() bool
	// Submit orders a transaction, and Await waits for its commit.
	Submit func(*kv.Tx) (synod.TxID, error)
	Await  func(context.Context, synod.TxID) error
	// Memory is the limit in bytes. An index takes at least memoryMin.
	Memory int
	Logger *slog.Logger
	// LeafLength replaces the constant with this name, in tests.
	LeafLength synod.SeqNo
}

// Index is one index on one node. It is safe for concurrent use.
type Index struct {
	def    Definition
	cfg    Config
	prefix segment.Prefix
	// These tables have its rows. Those of the list of governance are public, so that an audit can check it.
	segmentTable, blockTable string

	recent    *recent
	blocks    *blockCache
	progress  progress
	readiness readiness
	// scanning has one place. Searches for the same range would otherwise all read it.
	scanning chan struct{}
	// differs is set when a recorded segment is not what def.Terms returns.
	differs atomic.Bool
}

// New returns an index that can be searched at once.
func New(def Definition, cfg Config) *Index {
	cfg.Memory = max(cfg.Memory, memoryMin)
	if cfg.LeafLength == 0 {
		cfg.LeafLength = leafLength
	}
	if cfg.Horizon == nil {
		cfg.Horizon = func() synod.SeqNo { return 0 }
	}
	ix := &Index{
		def: def, cfg: cfg, prefix: segment.PrefixOf(def.Version), scanning: make(chan struct{}, 1),
		recent: &recent{limit: cfg.Memory / 4 * 3, pieceLength: max(cfg.LeafLength/4, 1), skipped: cfg.Ledger.Skipped},
		blocks: newBlockCache(cfg.Memory / 4),
	}
	ix.segmentTable, ix.blockTable = tables.IndexSegments, tables.IndexBlocks
	if def.Version == tables.ListVersion {
		ix.segmentTable, ix.blockTable = tables.ListSegments, tables.ListBlocks
	}
	return ix
}

// Run follows the commits and records segments, until ctx ends. Call it once.
func (ix *Index) Run(ctx context.Context) {
	// Until the private maps are back, commits do not report the writes to them, and the ledger is not authenticated.
	for ix.cfg.Ledger.Hidden() && ctx.Err() == nil {
		_ = ctxtime.Sleep(ctx, lookEvery/10)
	}
	stop := ix.cfg.Store.FollowAll(ix.def.Reads, ix.committed)
	defer stop()
	// The hook misses what was ordered before it, and perhaps the transaction that is being ordered at this moment.
	ix.recent.begin(ix.cfg.Store.Tip().SeqNo + 2)
	r := &recorder{Index: ix, written: ix.cfg.Store.Written()}
	for ctxtime.Sleep(ctx, ctxtime.UntilNext(lookEvery)) == nil {
		r.work(ctx)
	}
}

// committed adds a new transaction.
func (ix *Index) committed(id synod.TxID, w kv.MapWrites) {
	ix.recent.add(id.SeqNo, func(p *segment.Postings) { ix.extract(id, w, p) })
}

// extract adds the terms of a transaction's writes to one map.
func (ix *Index) extract(id synod.TxID, w kv.MapWrites, to *segment.Postings) {
	ix.def.Terms(id, w, func(term []byte) { to.Add(segment.Shorten(term), id.SeqNo) })
}

// ErrDiffers is the error of an index whose code has changed while its version has not.
var ErrDiffers = errors.New("this node extracts other keys from a transaction than the nodes that have recorded the index. " +
	"After each change of an index's function, give the index a new version")

// directory returns the segments that the service has committed.
func (ix *Index) directory() (segment.Directory, error) {
	switch {
	case !ix.differs.Load():
	case ix.def.Version == tables.ListVersion: // a former primary has forged it, and members must still see the history
		return segment.Directory{}, nil
	default:
		return segment.Directory{}, ErrDiffers
	}
	tx := ix.cfg.Store.BeginCompacted()
	defer tx.Release()
	return segment.ReadDirectory(tx, ix.segmentTable, ix.prefix), nil
}
