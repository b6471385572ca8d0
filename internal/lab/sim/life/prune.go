package life

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"synod"
	"synod/internal/node/retention"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/ledger/faultfs"
	"synod/internal/store/snapshot"
	"synod/internal/store/tables"
)

// prunes reports whether the members of this life have voted for retention.
func (w *world) prunes() bool { return w.cfg.Seed%3 == 1 }

// killsEachStep reports whether a seed is for killEachStep. It takes as long as some twenty others.
func killsEachStep(seed uint64) bool { return seed%102 == 1 }

// killEachStep repeats one life. Each time, it kills the node one step later in the same pruning.
func killEachStep(cfg Config) (all Result, err error) {
	for step := 1; ; step++ {
		w := newWorld(cfg)
		err := w.killInPruning(step)
		all.Add(w.result)
		all.Entries = w.result.Entries
		if err != nil {
			return all, fmt.Errorf("step %d of a pruning: %w", step, err)
		}
		if w.result.Kills == 0 {
			return all, nil
		}
	}
}

// killInPruning kills the node at a step of its second pruning, if that has so many.
func (w *world) killInPruning(step int) error {
	s, err := w.begin()
	if err != nil {
		return err
	}
	// The second pruning finds whole files, pruned ones, one that somebody has put back, and earlier snapshots.
	for _, do := range []func() error{s.write, s.rekey, s.write, s.takeSnapshot, s.write, s.endFile, s.prune, s.write, s.endFile, s.write} {
		if err := do(); err != nil {
			return err
		}
	}
	w.putBack()
	w.disk.CrashAt(w.disk.Steps() + step)
	err = s.pruneUpTo(s.store.Tip().SeqNo)
	if !w.ended() || errors.Is(err, errLost) {
		return err
	}
	w.result.Kills++
	model := faultfs.Model((w.cfg.Seed + uint64(step)) % uint64(faultfs.Kept+1)) //nolint:gosec // small
	w.disk = w.disk.Reboot(model, w.rng)
	w.cfg.Trace("killed at step %d (%v); model %d", step, err, model)
	return w.finish()
}

// prune moves the horizon to any later transaction.
func (s *service) prune() error {
	w := s.w
	if w.rng.IntN(3) == 0 {
		w.putBack()
	}
	return s.pruneUpTo(w.horizon + synod.SeqNo(1+w.rng.Uint64N(uint64(s.store.Tip().SeqNo-w.horizon))))
}

// pruneUpTo records a horizon, gets a snapshot as a primary or a follower does, and erases what is below the horizon.
func (s *service) pruneUpTo(horizon synod.SeqNo) error {
	w := s.w
	record, err := s.order([32]byte{}, kv.FlagForceChunk, func(tx *kv.Tx) error {
		return tables.PutJSON(tx, tables.Horizon, tables.UnitKey(), tables.HorizonRecord{SeqNo: horizon})
	})
	if err != nil {
		return err
	}
	if _, err := s.commit(); err != nil {
		return err
	}
	w.horizon = horizon
	w.copyWholeFiles()
	defer func() {
		if w.ended() {
			w.result.KilledPruning++
		}
	}()
	if w.cfg.Bug == PruneBeforeSnapshot {
		if err := s.log.Prune(context.Background(), horizon); err != nil {
			return err
		}
	}
	getSnapshot := []func() error{s.takeSnapshot, s.fetchSnapshot}[w.rng.IntN(2)]
	if err := getSnapshot(); err != nil {
		return err
	}
	if err := s.protectBase(); err != nil {
		return w.refused("verify the new snapshot", err)
	}
	copies, err := retention.Erase(context.Background(), s.log, s.snaps, horizon, record.SeqNo)
	if w.ended() {
		return errors.Join(err, errors.New("killed"))
	}
	if err != nil {
		return broken("prune: %v", err)
	}
	w.cfg.Trace("pruned up to %d; copies: %v", horizon, copies)
	w.result.Pruned++
	if len(copies) == 0 {
		w.erased, w.erasedAt = horizon, record.SeqNo
	}
	return w.checkErased()
}

// fetchSnapshot has the snapshot written on another disk, and receives it in two pieces.
func (s *service) fetchSnapshot() error {
	primary, err := snapshot.OpenDir(snapshot.Config{Main: snapshotDir, FS: faultfs.New()})
	if err != nil {
		return err
	}
	at, err := s.snapshotInto(primary)
	if err != nil {
		return err
	}
	f, _, err := primary.Newest(func(*snapshot.File) error { return nil })
	if err != nil {
		return err
	}
	defer f.Close()
	content := make([]byte, f.Size)
	if _, err := f.ReadAt(content, 0); err != nil {
		return err
	}
	in, err := s.snaps.Receive(f.Name, f.Size)
	if err != nil {
		return err
	}
	half := f.Size / 2
	if _, err := in.WriteAt(content[:half], 0); err != nil {
		return err
	}
	if _, err := in.WriteAt(content[half:], half); err != nil {
		return err
	}
	if _, err := in.Keep(context.Background(), snapshot.Trust{Service: []byte(s.cert)}); err != nil {
		return err
	}
	s.w.snapshot = at
	return nil
}

// protectBase reads all of the newest snapshot, and protects it.
func (s *service) protectBase() error {
	f, _, err := s.snaps.Newest(func(f *snapshot.File) error {
		_, err := snapshot.Check(f, f.Size, snapshot.Trust{Service: []byte(s.cert), Name: f.Name}, s.chain)
		return err
	})
	if err != nil {
		return err
	}
	if f.Name.SeqNo != s.w.snapshot {
		return errors.Join(fmt.Errorf("the newest that can be read is %s", f.Name), f.Close())
	}
	s.snaps.Protect(f.Name)
	return f.Close()
}

// copyWholeFiles keeps the committed files for putBack.
func (w *world) copyWholeFiles() {
	for path, content := range w.disk.Files() {
		name, ok := ledger.ParseName(strings.TrimPrefix(path, ledgerDir+"/"))
		if ok && name.Committed && name.Pruned == 0 && !name.Ignored && !name.Recovery && name.Start <= w.horizon {
			w.copies[path] = content
		}
	}
}

// putBack restores a file that a pruning has replaced, as an operator might.
func (w *world) putBack() {
	paths := slices.Sorted(maps.Keys(w.copies))
	if len(paths) == 0 {
		return
	}
	path := paths[w.rng.IntN(len(paths))]
	w.disk.WriteFile(path, bytes.Clone(w.copies[path]))
	w.erased, w.erasedAt = 0, 0
}

// isKept is the judge's own rule: every entry of these lives stays, except the application's.
func (w *world) isKept(raw []byte) bool {
	_, ofApplication := w.rows[string(raw)]
	return !ofApplication
}

// checkErased wants no file to have what the node has called erased.
func (w *world) checkErased() error {
	for path, content := range w.disk.Files() {
		name, isSnapshot := ledger.ParseSnapshotName(strings.TrimPrefix(path, snapshotDir+"/"))
		if isSnapshot && name.SeqNo < w.erasedAt {
			return broken("%s is there, although the horizon has moved at %d", path, w.erasedAt)
		}
		for i, raw := range w.written[:w.erased] {
			if !w.isKept(raw) && bytes.Contains(content, raw) {
				return broken("%s has entry %d, although all up to %d was erased", path, i+1, w.erased)
			}
		}
	}
	return nil
}

// readAll returns the entries up to last. In the place of one that retention has let go, it has what was written.
func (w *world) readAll(log *ledger.Log, last synod.SeqNo) (all [][]byte, err error) {
	for seqno := synod.SeqNo(1); seqno <= last; seqno++ {
		found, err := log.Read(seqno, seqno, 0)
		_, pruned := errors.AsType[*ledger.PrunedError](err)
		switch {
		case pruned && seqno <= w.horizon && !w.isKept(w.written[seqno-1]):
			all = append(all, w.written[seqno-1])
		case err != nil:
			return nil, err
		default:
			all = append(all, found[0])
		}
	}
	return all, nil
}
