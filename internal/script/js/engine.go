package js

import (
	"context"
	"crypto/rand"
	"log/slog"
	"runtime"
	"sync"
	"time"
)

// Engine runs scripts. It is safe for concurrent use.
type Engine struct {
	log *slog.Logger
	now func() time.Time
	// ownClock says that nobody has given a clock for the time limits.
	ownClock bool
	ops      []hostOp
	version  string
	// newGuest makes the memory of an instance. Tests replace it, to compare with wazero.
	newGuest func(hostSide) (guest, error)
	random   randomness
	// hashKey seeds QuickJS's hash tables. A caller who knew it could send names that all collide.
	hashKey [32]byte
	// govSlots bound how many scripts of governance run at once, and with it memory. Those of
	// applications are bounded by the front end's queue, for which governance never waits.
	govSlots chan struct{}
	turns    turns
	// reusedMax bounds the live interpreters that are kept for one key: as many as that queue has places.
	reusedMax int
	// idleMax bounds the instances that a program keeps for later calls: as
	// many as really run at the same time.
	idleMax int

	heaps heaps
	bases [realmCount]base
	gov   govCache

	// observe, if set, sees each instance as its call left it: tests compare
	// the memories of the two back ends.
	observe func(*vm)
}

// base is the snapshot of a realm before any script, made when first needed.
type base struct {
	once sync.Once
	snap *snapshot
	err  error
	// blank has instances of the snapshot, for modules that are compiled in each call.
	blank program
}

// NewEngine returns an engine. It fails if the linked release of QuickJS does not fit this package.
func NewEngine(cfg Config) (*Engine, error) {
	version, err := checkEngine()
	if err != nil {
		return nil, err
	}
	cpus := runtime.GOMAXPROCS(0)
	e := &Engine{
		version: version, log: cfg.Log, now: cfg.Now, idleMax: cpus + 1,
		reusedMax: 2*cpus + 2, govSlots: make(chan struct{}, cpus+2),
	}
	if e.log == nil {
		e.log = slog.New(slog.DiscardHandler)
	}
	if e.now == nil {
		e.now, e.ownClock = time.Now, true
	}
	if cfg.Ahead != nil {
		now := e.now
		e.now = func() time.Time { return now().Add(cfg.Ahead()) }
	}
	e.heaps.share, e.heaps.spare = cfg.MemoryBytes, cfg.SpareBytes
	e.random.read(e.hashKey[:])
	e.ops = hostTable()
	e.newGuest = func(h hostSide) (guest, error) { return newTranslated(h), nil }
	return e, nil
}

// Version returns the engine's version, as in /node/version and in the tables.
func (e *Engine) Version() string { return e.version }

// Close releases the engine's memory. All calls must have ended.
func (e *Engine) Close() {
	e.gov.clear()
	for i := range e.bases {
		e.bases[i].blank.drop()
	}
}

// base returns the snapshot of a realm before any script.
func (e *Engine) base(kind realmKind) (*snapshot, error) {
	b := &e.bases[kind]
	b.once.Do(func() {
		v, err := e.newRealm(kind)
		if err != nil {
			b.err = err
			return
		}
		b.snap, b.err = v.capture()
		b.blank.snap = b.snap
		v.g.Close()
	})
	return b.snap, b.err
}

// blank returns the program of a realm without any module.
func (e *Engine) blank(kind realmKind) (*program, error) {
	_, err := e.base(kind)
	return &e.bases[kind].blank, err
}

func (e *Engine) observed(v *vm) {
	if e.observe != nil {
		e.observe(v)
	}
}

// enter waits for one of the slots to run in; the function that it returns gives
// the slot back.
func enter(ctx context.Context, slots chan struct{}) (leave func(), err error) {
	select {
	case slots <- struct{}{}:
		return func() { <-slots }, nil
	default:
	}
	select {
	case slots <- struct{}{}:
		return func() { <-slots }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// randomness serves small requests from a buffer: the system call costs more
// than the bytes.
type randomness struct {
	mu  sync.Mutex
	buf [512]byte
	n   int // bytes left, at the end of buf
}

func (r *randomness) read(b []byte) {
	if len(b) > len(r.buf) {
		_, _ = rand.Read(b) // never fails: it ends the process instead
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.n < len(b) {
		_, _ = rand.Read(r.buf[:])
		r.n = len(r.buf)
	}
	from := r.buf[len(r.buf)-r.n:]
	copy(b, from)
	clear(from[:len(b)])
	r.n -= len(b)
}
