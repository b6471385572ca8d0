package filesync

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"synod"
	"synod/internal/base/ctxtime"
	"synod/internal/base/shortage"
	"synod/internal/consensus"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/node/historical"
	"synod/internal/store/check"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
)

const (
	// scrubTick is the time between two looks at suspected and damaged files.
	scrubTick = 500 * time.Millisecond
	// scrubRate limits the reads, in bytes per second. A file counts as at least scrubFileMin bytes.
	scrubRate    = 16 << 20
	scrubFileMin = 32 << 10
	// scrubStep is the number of bytes after which the scrubber pauses.
	scrubStep = 1 << 20
	// scrubMeanRate sets the pause between two passes over the whole ledger, in bytes per second. The
	// pause is between scrubPauseMin and scrubPauseMax.
	scrubMeanRate = 256 << 10
	scrubPauseMin = 5 * time.Second
	scrubPauseMax = 24 * time.Hour
	// scrubRecheckMax is how long the repair of a large file can go unnoticed.
	scrubRecheckMax = time.Minute
)

// Scrubber finds and reports ledger files that are changed, cut or missing.
//
// A failed read only makes a file a suspect (ledger.Log.Suspect), and the scrubber then verifies that
// file. So no request can raise the alarm for a sound ledger. The scrubber also makes slow passes over
// all files, because nothing else reads most of them, above all on a follower.
type Scrubber struct {
	ScrubberDeps
	anyDamaged   atomic.Bool
	scrubbedFrom atomic.Uint64 // first entry of the last complete pass; 0 before it

	// These fields belong to Run.
	damaged map[synod.SeqNo]bool // by the first entry of the file
	pass    *scrubPass           // nil between two passes
	ended   time.Time            // of the last pass
	pause   time.Duration        // until the next one
	recheck time.Time            // when a damaged file may be read again
}

// scrubPass is a pass over the entries first..last.
type scrubPass struct {
	first, next, last synod.SeqNo
	bytes             int64
}

// ScrubberDeps has what the Scrubber uses of its node. All fields are required.
type ScrubberDeps struct {
	Config  *config.Config
	Log     core.Logger
	Pauses  *shortage.Pauses
	State   *core.State
	Store   *kv.Store
	Ledger  *ledger.Log
	Replica *consensus.Replica
	History *historical.History
}

// NewScrubber returns the part that verifies the node's own ledger files.
func NewScrubber(deps ScrubberDeps) *Scrubber {
	return &Scrubber{ScrubberDeps: deps, damaged: map[synod.SeqNo]bool{}}
}

// Damaged reports whether a ledger file is known to be damaged or missing. It also asks the replica,
// which sends entries that are not committed yet, and during a recovery.
func (s *Scrubber) Damaged() bool { return s.anyDamaged.Load() || s.Replica.Damaged() }

// Scrubbed reports whether a pass has covered the ledger from its oldest file on. Until then, Damaged
// says little.
func (s *Scrubber) Scrubbed() bool {
	from := synod.SeqNo(s.scrubbedFrom.Load())
	return from != 0 && from <= s.Ledger.Oldest()
}

// Run verifies files until ctx ends.
func (s *Scrubber) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		_ = ctxtime.Sleep(ctx, ctxtime.UntilNext(scrubTick))
		// A recovery renames the files, and lacks the secrets of earlier signatures.
		if !s.State.HasRole() || s.State.FilesProvisional() || s.State.Startup() != core.StatePartOfNetwork {
			continue
		}
		s.verifySuspects(ctx)
		s.lookForRepairs(ctx)
		s.continuePass(ctx)
	}
	return nil
}

func (s *Scrubber) verifySuspects(ctx context.Context) {
	suspects := s.Ledger.TakeSuspects()
	if len(suspects) == 0 {
		return
	}
	s.Ledger.Forget() // readers may still have a file open that was replaced
	for _, start := range suspects {
		s.verify(ctx, start, true)
	}
	if len(s.damaged) == 0 {
		s.pause = scrubPauseMin // a proof uses several files, and its reader cannot tell which one is wrong
	}
}

// lookForRepairs stops at the first file that is still damaged, because the alarm then stays in any case.
// Damage can last for days, and reading that file at each tick would load the disk all that time. So
// these reads keep to scrubMeanRate, as the passes do.
func (s *Scrubber) lookForRepairs(ctx context.Context) {
	if time.Now().Before(s.recheck) {
		return
	}
	for _, start := range slices.Sorted(maps.Keys(s.damaged)) {
		file, _ := s.verify(ctx, start, true)
		if s.damaged[start] {
			s.recheck = time.Now().Add(min(meanReadTime(file.Bytes), scrubRecheckMax))
			return
		}
	}
}

func readTime(bytes int) time.Duration { return time.Duration(bytes) * (time.Second / scrubRate) }

func meanReadTime(bytes int64) time.Duration { return time.Duration(bytes/scrubMeanRate) * time.Second }

// continuePass verifies the next files, if a pass is due. It returns after a few ticks, so that
// suspects do not wait.
func (s *Scrubber) continuePass(ctx context.Context) {
	if s.pass == nil {
		if s.Scrubbed() && time.Since(s.ended) < s.pause {
			return
		}
		first := s.Ledger.Oldest()
		s.pass = &scrubPass{first: first, next: first, last: s.Replica.Committed().SeqNo}
	}
	p := s.pass
	for began := time.Now(); p.next <= p.last; {
		if p.next < s.Ledger.Oldest() { // the node has resumed from a snapshot
			s.pass = nil
			return
		}
		// As with CCF, operators may archive old files, unless the node is meant to have them all.
		file, ok := s.verify(ctx, p.next, s.Config.Ledger.WantsAllFiles)
		if !ok {
			return
		}
		p.next = file.End + 1
		p.bytes += max(file.Bytes, scrubFileMin)
		if time.Since(began) > 4*scrubTick {
			return
		}
	}
	s.scrubbedFrom.Store(uint64(p.first))
	s.pass, s.ended = nil, time.Now()
	s.pause = min(max(meanReadTime(p.bytes), scrubPauseMin), scrubPauseMax)
}

// verify verifies the file with an entry, and records the result. A missing file counts only if it is
// needed. ok is false if there is no result.
func (s *Scrubber) verify(ctx context.Context, seqno synod.SeqNo, needed bool) (file ledger.Inspected, ok bool) {
	// A file can have 128 MiB. Read at once, it would take a core from the first requests after a start.
	unpaced := 0
	pace := func(bytes int) {
		unpaced += bytes
		if unpaced >= scrubStep {
			_ = ctxtime.Sleep(ctx, readTime(unpaced))
			unpaced = 0
		}
	}
	file, err := s.History.VerifyFile(ctx, seqno, pace)
	if err == nil {
		err = s.verifyKept(ctx, seqno, pace)
	}
	s.Pauses.Record(ctx, "scrubbing", err)
	switch {
	case ctx.Err() != nil:
		return file, false
	case errors.Is(err, ledger.ErrNotFound):
		// A damaged file that the log no longer lists is a gap, which ledger_first_seqno shows.
		if seqno < s.Ledger.Oldest() {
			s.setDamaged(seqno, false)
		}
		return file, false
	case isTemporary(err):
		s.Ledger.Suspect(seqno) // try again
		return file, false
	case needed || !errors.Is(err, fs.ErrNotExist):
		s.report(ctx, file, err)
	}
	_ = ctxtime.Sleep(ctx, readTime(max(unpaced, scrubFileMin)))
	return file, true
}

// verifyKept checks that a pruned file lacks only what the service has let go. The signatures cannot show that.
func (s *Scrubber) verifyKept(ctx context.Context, seqno synod.SeqNo, pace func(bytes int)) error {
	name, _ := s.Ledger.CommittedChunk(seqno)
	if name.Pruned == 0 {
		return nil
	}
	kept, err := keptIn(s.Store, name)
	if errors.Is(err, check.ErrNoCount) {
		return nil // a verifier of the whole ledger can still count
	}
	if err != nil {
		return err
	}
	f, size, err := s.Ledger.OpenCommitted(name)
	if errors.Is(err, ledger.ErrNotFound) {
		return ledger.ErrInterrupted // it was just read, so it is being pruned further
	}
	if err != nil {
		return err
	}
	defer f.Close()
	paced := slowReader{f, func(bytes int) error {
		pace(bytes)
		return ctx.Err()
	}}
	return kept.Verify(paced, size, name)
}

// isTemporary reports whether an error says nothing about the file. Clients can use up the descriptors.
func isTemporary(err error) bool {
	return errors.Is(err, ledger.ErrInterrupted) || shortage.Cause(err) != nil
}

// report logs a file once when it is found damaged, and once when it is repaired.
func (s *Scrubber) report(ctx context.Context, file ledger.Inspected, damage error) {
	known := s.damaged[file.Start]
	switch {
	case damage != nil && !known:
		s.Log.LogAttrs(ctx, slog.LevelWarn, "a ledger file is missing or damaged; replace it by the copy of another node or a backup",
			slog.String("file", file.Path), slog.String("err", damage.Error()))
	case damage == nil && known:
		s.Ledger.Forget() // readers may still have the damaged file open
		s.Log.Info(ctx, "A ledger file is repaired", slog.String("file", file.Path))
	}
	s.setDamaged(file.Start, damage != nil)
}

func (s *Scrubber) setDamaged(start synod.SeqNo, damaged bool) {
	if damaged {
		s.damaged[start] = true
	} else {
		delete(s.damaged, start)
	}
	s.anyDamaged.Store(len(s.damaged) > 0)
}
