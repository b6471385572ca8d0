package historical

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"synod"
	"synod/app"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
)

const (
	// timelinesMax is the maximum number of timelines.
	timelinesMax = 4
	// timelineMaps is the maximum number of maps in a timeline.
	timelineMaps = 16
	// timelineKept is the number of transactions before the newest whose state a timeline
	// keeps.
	timelineKept = 1 << 16
	// compactEvery is the number of entries between two compactions.
	compactEvery = 1 << 12
	// tooLargeMax is the number of sets of maps for which the node remembers that they need
	// too much memory.
	tooLargeMax = 64
)

// timeline is a store with some maps of the service. It has their state after each of the
// transactions that it keeps. One worker at a time fills it from the ledger.
type timeline struct {
	h     *History
	key   string
	maps  []string // ascending
	store *kv.Store
	// beginsAt is the transaction of the checkpoint at its beginning, or 0 for the start of
	// the ledger.
	beginsAt synod.SeqNo

	// These fields belong to the worker that holds building.
	building sync.Mutex
	begin    *checkpoint // checkpoint at the beginning, until the first worker has loaded it
	scanner  *scanner
	failed   error // reason why it cannot continue
	// These are approximate sizes in bytes: live is the size of the newest values at the
	// last measurement; before was written in the period before it, and written since then.
	live, before, written int64

	used    int64 // guarded by History.mu; number of the last use
	charged int64 // guarded by History.mu; its part of History.held
	dropped bool  // guarded by History.mu; it was dropped or replaced
}

// At reads maps as they were after a transaction. See app.History.
func (h *History) At(seqno synod.SeqNo, maps []string, read func(r app.Reader) error) error {
	if len(maps) == 0 || len(maps) > timelineMaps {
		return fmt.Errorf("name 1 to %d maps", timelineMaps)
	}
	if committed := h.cfg.Committed().SeqNo; seqno == 0 || seqno > committed {
		return synod.Errorf(404, synod.CodeTransactionPendingOrUnknown, "Transaction %d is not committed: the last committed one is %d", seqno, committed)
	}
	maps = slices.Compact(slices.Sorted(slices.Values(maps)))
	if err := h.available(h.upTo(seqno)); err != nil {
		return err
	}
	horizon := h.horizon()
	if seqno <= horizon {
		return h.gone(horizon)
	}
	t, err := h.timeline(maps, seqno)
	if err != nil {
		return err
	}
	if t.store.Tip().SeqNo < seqno {
		if err := h.build(t, seqno); err != nil {
			return err
		}
	}
	tx, err := t.store.BeginAt(seqno)
	if errors.Is(err, kv.ErrCompacted) || errors.Is(err, kv.ErrNotYet) {
		return app.ErrNotYet // the state was dropped in the meantime; the next attempt builds it again
	}
	if err != nil {
		return err
	}
	defer tx.Release()
	return read(tx)
}

// timeline returns a timeline for a set of maps that can show the state after a
// transaction. If there is none, it starts a new one, from the newest checkpoint before the
// transaction. A new one is also started if such a checkpoint is ahead of the existing
// timeline. The new timeline can replace the least recently used one.
func (h *History) timeline(maps []string, seqno synod.SeqNo) (*timeline, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	key := strings.Join(maps, "\x00")
	if from, known := h.tooLarge[key]; known && seqno >= from && h.limit() < 2*h.tooLargeFor {
		return nil, errMapsTooLarge
	}
	t := h.timelines[key]
	saved := h.checkpoints[key].before(seqno)
	if t != nil && t.store.Compacted().SeqNo <= seqno && (saved == nil || saved.at.SeqNo <= max(t.store.Tip().SeqNo, t.beginsAt)) {
		h.uses++
		t.used = h.uses
		return t, nil
	}
	if t == nil && len(h.timelines) == timelinesMax {
		h.forgetTimeline(nil)
	}
	if t != nil {
		h.dropTimeline(t)
	}
	t = &timeline{h: h, key: key, maps: maps, store: kv.New(), begin: saved}
	if saved != nil {
		t.beginsAt = saved.at.SeqNo
	}
	if h.timelines == nil {
		h.timelines = map[string]*timeline{}
	}
	h.timelines[key] = t
	h.uses++
	t.used = h.uses
	return t, nil
}

// forgetTimeline drops the least recently used timeline, except but, with its checkpoints.
// It returns false if there is none. The caller holds mu.
func (h *History) forgetTimeline(but *timeline) bool {
	var oldest *timeline
	for _, t := range h.timelines {
		if t != but && (oldest == nil || t.used < oldest.used) {
			oldest = t
		}
	}
	if oldest == nil {
		return false
	}
	h.dropTimeline(oldest)
	h.dropCheckpoints(oldest.key)
	return true
}

// dropTimeline drops a timeline. The caller holds mu.
func (h *History) dropTimeline(t *timeline) {
	if t.dropped {
		return
	}
	t.dropped = true
	h.held -= t.charged
	t.charged = 0
	if h.timelines[t.key] == t {
		delete(h.timelines, t.key)
	}
}

// chargeTimeline records the size of a timeline and makes room for it. If there is no room,
// it drops the timeline.
func (h *History) chargeTimeline(t *timeline, size int64) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if t.dropped {
		return app.ErrNotYet
	}
	h.held += size - t.charged
	t.charged = size
	if h.makeRoom(nil, t) {
		return nil
	}
	h.dropTimeline(t)
	if size <= h.limit() {
		return app.ErrNotYet // other requests use the memory at the moment
	}
	if h.tooLarge == nil || len(h.tooLarge) == tooLargeMax || h.limit() >= 2*h.tooLargeFor {
		h.tooLarge = map[string]synod.SeqNo{}
		h.tooLargeFor = h.limit()
	}
	h.tooLarge[t.key] = t.store.Tip().SeqNo
	return errMapsTooLarge
}

// errMapsTooLarge is ErrTooLarge for a request that reads whole maps.
var errMapsTooLarge = fmt.Errorf("%w; this request reads whole maps: name fewer maps", ErrTooLarge)

// build asks a worker to fill a timeline up to a transaction, and waits for a short time.
func (h *History) build(t *timeline, seqno synod.SeqNo) error {
	done := make(chan error, 1)
	select {
	case h.queue <- func(ctx context.Context) { done <- t.advance(ctx, seqno) }:
	default:
		return app.ErrNotYet
	}
	timer := time.NewTimer(fetchWaitMax)
	defer timer.Stop()
	select {
	case err := <-done:
		if errors.Is(err, ErrNotBelieved) || errors.Is(err, errSnapshot) {
			t.forget() // not before a caller has the error, or each retry would begin again
		}
		if errors.Is(err, ledger.ErrNotFound) {
			return fmt.Errorf("%w: past states of maps need the ledger from its first entry, and this node's ledger has gaps. "+
				"Use another node, or copy the missing chunks into one of the directories in ledger.read_only_directories (%w)", app.ErrNotYet, err)
		}
		return err
	case <-timer.C:
		return app.ErrNotYet
	}
}

// advance fills the timeline up to a transaction. If another worker is already filling it,
// it returns app.ErrNotYet.
func (t *timeline) advance(ctx context.Context, seqno synod.SeqNo) error {
	if !t.building.TryLock() {
		return app.ErrNotYet
	}
	defer t.building.Unlock()
	if t.scanner == nil && t.failed == nil {
		t.failed = t.start(seqno)
		if t.failed != nil && !errors.Is(t.failed, errSnapshot) { // a load takes longer than a caller waits
			t.forget()
		}
	}
	for t.store.Tip().SeqNo < seqno {
		if t.failed != nil {
			return t.failed
		}
		more, err := t.scanner.advance(ctx, t.want, func(s scanned) { t.install(s, seqno) })
		if err != nil {
			if errors.Is(err, ErrNotBelieved) {
				t.failed = err
			}
			return err
		}
		t.fill(t.scanner.upTo, seqno)
		if t.failed == nil {
			t.save()
		}
		if t.failed == nil {
			t.failed = t.account(min(t.store.Tip().SeqNo, seqno))
		}
		if !more {
			return app.ErrNotYet // the transaction will follow with a later commit
		}
	}
	return t.failed
}

// forget drops the timeline, so that the next request builds it again.
func (t *timeline) forget() {
	t.h.mu.Lock()
	defer t.h.mu.Unlock()
	t.h.dropTimeline(t)
}

func (t *timeline) want(name string) bool {
	if name == "" {
		return slices.ContainsFunc(t.maps, func(m string) bool { return !kv.IsPublic(m) })
	}
	_, found := slices.BinarySearch(t.maps, name)
	return found
}

// install adds the writes of a transaction to the store.
func (t *timeline) install(s scanned, target synod.SeqNo) {
	if t.failed != nil {
		return
	}
	t.fill(s.id.SeqNo-1, target)
	for _, m := range s.maps {
		for _, w := range m.Writes {
			t.written += int64(len(w.Key)+len(w.Value)) + rowOverhead
		}
	}
	t.commit(&kv.WriteSet{Maps: s.maps}, s.id, target)
}

// fill adds the transactions up to upTo that did not write to the maps.
func (t *timeline) fill(upTo, target synod.SeqNo) {
	for seqno := t.store.Tip().SeqNo + 1; seqno <= upTo && t.failed == nil; seqno++ {
		t.commit(nil, t.h.upTo(seqno), target)
	}
}

func (t *timeline) commit(ws *kv.WriteSet, id synod.TxID, target synod.SeqNo) {
	if err := t.store.Commit(ws, id); err != nil {
		t.failed = err
		return
	}
	if id.SeqNo%timelineKept == 0 {
		t.measure()
	}
	if id.SeqNo%compactEvery == 0 {
		// Keep the state that a request waits for.
		if floor := min(id.SeqNo-min(id.SeqNo, timelineKept), target); floor > t.store.Compacted().SeqNo {
			t.store.Compact(floor)
		}
		t.failed = t.account(min(id.SeqNo, target))
	}
}

const (
	// rowOverhead is the approximate memory of a key in addition to its bytes.
	rowOverhead = 120
	// placeBytes is the approximate memory of a kept transaction, in bytes.
	placeBytes = 40
)

func (t *timeline) size() int64 {
	return t.live + t.before + t.written + placeBytes*int64(t.store.Tip().SeqNo-t.store.Compacted().SeqNo) //nolint:gosec // few entries wait for their commit
}

// account updates the recorded size of the timeline. If it is too large, the timeline drops
// the states before floor.
func (t *timeline) account(floor synod.SeqNo) error {
	if t.size() > t.h.limit() {
		t.store.Compact(max(floor, t.store.Compacted().SeqNo))
		t.measure()
		t.before = 0
	}
	return t.h.chargeTimeline(t, t.size())
}

// measure computes the size of the newest values.
func (t *timeline) measure() {
	t.live, t.before, t.written = 0, t.written, 0
	tx := t.store.Begin()
	defer tx.Release()
	for _, name := range t.maps {
		tx.EachKey(name, func(key, value []byte, _ synod.SeqNo) bool {
			t.live += int64(len(key)+len(value)) + rowOverhead
			return true
		})
	}
}
