package historical

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"

	"synod"
	"synod/internal/base/ctxtime"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
)

// Follower receives the writes of all committed transactions to one map, in order and once
// each, from the first transaction of the service. Past writes come from the ledger, new ones
// as they are committed. Of those up to the horizon, it receives the ones that the store still has. It is safe for concurrent use.
type Follower struct {
	h       *History
	mapName string
	apply   func(synod.TxID, kv.MapWrites)
	unhook  func()

	mu     sync.Mutex
	live   bool        // guarded by mu; gets writes from commits, not from the ledger
	passed synod.SeqNo // guarded by mu; newest transaction that must still come from the ledger
	upTo   synod.SeqNo // guarded by mu; has received everything up to here; not used while live
	err    error       // guarded by mu; reason why it cannot continue at present
	ended  bool        // guarded by mu
	told   synod.SeqNo // guarded by mu; received up to here before the present scan
	lost   error       // guarded by mu; reason why it has ended for good
	// keys has the rows that a follower holds while it is behind, in case the horizon overtakes it. It is nil while
	// live, and in a first read from transaction 1. Guarded by mu.
	keys map[string]struct{}
}

// Follow starts a Follower of a map. apply receives the writes. It runs on the goroutine that
// reads the ledger, and later on the one that commits.
func (h *History) Follow(mapName string, apply func(synod.TxID, kv.MapWrites)) *Follower {
	f := &Follower{h: h, mapName: mapName, apply: apply}
	h.mu.Lock()
	h.all = append(h.all, f)
	h.mu.Unlock()
	f.unhook = h.cfg.Store.Follow(f.mapName, f.committed)
	f.mu.Lock()
	// Transactions that were ordered before the registration must come from the ledger.
	f.passed = max(f.passed, h.cfg.Store.Tip().SeqNo)
	f.mu.Unlock()
	h.catchUpLater(f)
	return f
}

// catchUpLater requests a read of the ledger for these followers.
func (h *History) catchUpLater(list ...*Follower) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.followers = append(h.followers, list...)
	select {
	case h.scan <- struct{}{}:
	default:
	}
}

// Skip reports that this node has resumed from a snapshot: its ledger lacks the transactions
// after after, up to upTo. Followers then wait until an operator adds the missing chunks. Call
// Skip while the store still has the state at after.
func (h *History) Skip(after, upTo synod.SeqNo) {
	h.mu.Lock()
	all := slices.Clone(h.all)
	h.forgetPast(upTo)
	h.mu.Unlock()
	var behind []*Follower
	for _, f := range all {
		f.mu.Lock()
		f.passed = max(f.passed, upTo)
		if f.live && !f.ended {
			f.live, f.upTo, f.told = false, after, after
			f.noteKeys()
			behind = append(behind, f)
		}
		f.mu.Unlock()
	}
	if len(behind) > 0 {
		h.catchUpLater(behind...)
	}
}

// committed is called for each commit that writes to the map.
func (f *Follower) committed(id synod.TxID, w kv.MapWrites) {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case f.ended:
	case f.live:
		f.apply(id, w)
	default:
		f.passed = max(f.passed, id.SeqNo)
	}
}

// errGap is why a Follower cannot continue on a node that does not fetch missing files.
var errGap = errors.New("this node lacks earlier ledger files: set ledger.fetch_missing_files, or copy them into one of ledger.read_only_directories")

// UpTo returns the last transaction up to which the follower has received all writes. The
// error is the reason if the follower cannot continue at present.
func (f *Follower) UpTo() (synod.SeqNo, error) {
	committed := f.h.cfg.Committed().SeqNo // read it first, because hooks run before a commit becomes visible
	f.mu.Lock()
	live, upTo, err := f.live, f.upTo, cmp.Or(f.lost, f.err)
	f.mu.Unlock()
	if live {
		return committed, nil
	}
	if errors.Is(err, ledger.ErrNotFound) {
		_, why := f.h.stillFetching(upTo + 1)
		err = cmp.Or(why, errGap)
	}
	return upTo, err
}

// Stop ends the Follower. After it returns, apply is not called any more.
func (f *Follower) Stop() {
	f.unhook()
	f.h.mu.Lock()
	f.h.all = slices.DeleteFunc(f.h.all, func(other *Follower) bool { return other == f })
	f.h.mu.Unlock()
	f.mu.Lock()
	f.ended = true
	f.mu.Unlock()
}

func (f *Follower) public() bool { return kv.IsPublic(f.mapName) }

// deliver passes the writes that a scanner has found.
func (f *Follower) deliver(s scanned) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, m := range s.maps {
		if m.Name == f.mapName && !f.ended && s.id.SeqNo > f.told {
			f.give(s.id, m)
		}
	}
}

// reached records the position of the scanner. If no transaction is missing in between, the
// follower gets all later writes from commits. It returns true if the follower no longer
// needs the scanner. While private maps are hidden, commits do not report writes to them.
func (f *Follower) reached(upTo synod.SeqNo, caughtUp, hidden bool, err error) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.ended {
		return true
	}
	f.upTo, f.err = max(upTo, f.told), err
	f.live = caughtUp && upTo >= f.passed && (!hidden || f.public())
	if f.live {
		f.keys = nil
	}
	return f.live
}

const (
	// scanRetry is the pause after a failed scan. An operator may add the missing chunk in
	// the meantime.
	scanRetry = time.Second
	// scanPause is the pause of a scan that has read the whole ledger, but still lacks
	// transactions that were ordered in the meantime.
	scanPause = 5 * time.Millisecond
)

// follow reads the ledger for followers that have not caught up, until ctx ends. Followers
// that register during a read wait for the next one.
func (h *History) follow(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-h.scan:
		}
		h.mu.Lock()
		behind := h.followers
		h.followers = nil
		h.mu.Unlock()
		if len(behind) > 0 {
			h.catchUp(ctx, behind)
		}
	}
}

// catchUp reads the ledger for some followers, until all of them get their writes from
// commits.
func (h *History) catchUp(ctx context.Context, behind []*Follower) {
	want := func(mapName string) bool {
		for _, f := range behind {
			if f.mapName == mapName || mapName == "" && !f.public() {
				return true
			}
		}
		return false
	}
	s := h.newScanner(0)
	said := ""
	var err error // of the last read
	for len(behind) > 0 {
		for h.cfg.Loading != nil && h.cfg.Loading() && ctx.Err() == nil {
			_ = ctxtime.Sleep(ctx, scanPause)
		}
		hidden := h.cfg.Hidden() // read it before the committed state
		// A scan that has begun may go on below the horizon, for as long as the files are whole.
		crosses := s.next <= h.horizon() && (s.next == 1 || isPruned(err))
		more := false
		err = nil
		if crosses {
			s, err = h.crossHorizon(s, behind)
		}
		if err == nil {
			more, err = s.advance(ctx, want, func(t scanned) {
				for _, f := range behind {
					f.deliver(t)
				}
			})
		}
		if ctx.Err() != nil {
			return
		}
		left := behind[:0:0]
		for _, f := range behind {
			if !f.reached(s.upTo, !more && err == nil, hidden, err) {
				left = append(left, f)
			}
		}
		behind = left
		switch {
		case err != nil:
			waits := hidden && errors.Is(err, secrets.ErrNoSecret) // it waits for members' recovery shares
			if text := err.Error(); text != said && !waits {
				said = text
				level := slog.LevelWarn
				if hidden && errors.Is(err, secrets.ErrNoSecret) {
					level = slog.LevelInfo // the recovery will provide the secret
				}
				h.cfg.Logger.LogAttrs(ctx, level, "cannot read the ledger for an index", slog.String("err", text))
			}
			if errors.Is(err, ErrNotBelieved) {
				s = h.newScanner(s.upTo) // earlier data may have been wrong too
			}
			_ = ctxtime.Sleep(ctx, scanRetry)
		case !more && len(behind) > 0 && h.othersWait():
			// Others wait, and a hidden map can keep this scan going for as long as a recovery
			// lasts. All begin a new scan together.
			for _, f := range behind {
				f.mu.Lock()
				f.told = f.upTo
				f.mu.Unlock()
			}
			h.catchUpLater(behind...)
			return
		case !more:
			_ = ctxtime.Sleep(ctx, scanPause)
		}
	}
}

// othersWait reports whether followers wait for a scan.
func (h *History) othersWait() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.followers) > 0
}
