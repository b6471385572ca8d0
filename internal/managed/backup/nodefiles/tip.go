package nodefiles

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"synod"
	"synod/internal/base/progress"
	"synod/internal/base/shortage"
	"synod/internal/store/check"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// Reach describes a ledger for FurthestTip.
type Reach struct {
	Tip     synod.TxID  // of Tip
	First   synod.SeqNo // of First
	Gap     bool        // of HasGap
	Damaged bool        // of Damaged
}

// Furthest is FurthestTip for ledger directories on one machine, and also returns their tips. A recovery there takes
// files from all of them. It verifies no signature.
func Furthest(ctx context.Context, dirs []string) (best int, keep []bool, tips []synod.TxID) {
	starts := map[synod.SeqNo]synod.SeqNo{} // of the committed files, by the entry after them
	for _, dir := range dirs {
		for _, n := range newestFirst(dir) {
			if n.Committed {
				starts[n.End+1] = n.Start
			}
		}
	}
	var all []Reach
	for _, dir := range dirs {
		r := Reach{Tip: Tip(ctx, dir), First: First(dir), Damaged: Damaged(ctx, dir)}
		for starts[r.First] != 0 {
			r.First = starts[r.First]
		}
		r.Gap = r.First > 1 && HasGap(dir)
		all, tips = append(all, r), append(tips, r.Tip)
	}
	best, keep = FurthestTip(all)
	return best, keep, tips
}

// FurthestTip returns the index of the ledger from which a service should be recovered, or -1 if no
// ledger has a signature. FurthestTip
// chooses the ledger whose last signature has the highest view, and then the highest sequence number. This
// ledger ends after all committed entries that any of the others has. A longer ledger of an earlier view ends with
// entries that were never committed, or comes from before a recovery.
//
// keep says which ledgers may have commits that the recovered service lacks: the damaged ones, and all
// others if the chosen one is damaged. Nodes fetch earlier files only as far as no gap follows them. So a ledger with
// a gap stays too, unless another one has everything up to there.
func FurthestTip(all []Reach) (best int, keep []bool) {
	best = -1
	var chosen Reach
	for i, r := range all {
		if r.Tip.SeqNo > 0 && (best < 0 || r.isBetterThan(chosen)) {
			best, chosen = i, r
		}
	}
	for _, r := range all {
		covers := func(other Reach) bool { return !other.Damaged && other.First == 1 && other.Tip.SeqNo+1 >= r.First }
		hasOnlyCopy := r.Gap && !slices.ContainsFunc(all, covers)
		keep = append(keep, r.Damaged || hasOnlyCopy || chosen.Damaged && r.Tip.SeqNo > 0)
	}
	return best, keep
}

func (r Reach) isBetterThan(other Reach) bool {
	if r.Tip != other.Tip {
		return r.Tip.Compare(other.Tip) > 0
	}
	return other.Damaged || !r.Damaged && r.First < other.First
}

// Tip returns the ID of the last signature in a ledger directory, as far as its files can be
// read; zero if there is none. ctx only gets the progress: a partial result could choose the wrong ledger.
func Tip(ctx context.Context, dir string) (tip synod.TxID) {
	meter := progress.Begin(ctx, "finding the last signature", 0)
	for _, n := range newestFirst(dir) {
		eachEntry(filepath.Join(dir, n.String()), n, meter, func(e *ledger.Entry) {
			if e.IsSignature() {
				tip = e.TxID
			}
		})
		if tip.SeqNo > 0 {
			return tip
		}
	}
	return tip
}

// First returns the entry from which on a ledger directory has no gap, by the names of its files; 0
// without any.
func First(dir string) (first synod.SeqNo) {
	for i, n := range newestFirst(dir) {
		if i > 0 && n.End != 0 && n.End+1 < first {
			break
		}
		first = n.Start
	}
	return first
}

// HasGap reports whether a ledger directory has files before First.
func HasGap(dir string) bool {
	names := newestFirst(dir)
	return len(names) > 0 && names[len(names)-1].Start < First(dir)
}

// shortageRetry is the pause between two attempts to open a file during a shortage.
const shortageRetry = 200 * time.Millisecond

// despiteShortage calls open again until descriptors and memory suffice. Callers take any error for the end of a ledger, or
// for damage, and a recovery could then drop commits.
func despiteShortage[T any](open func(name string) (T, error), name string) (T, error) {
	for {
		opened, err := open(name)
		if cause := shortage.Cause(err); cause == nil || errors.Is(cause, shortage.ErrDisk) {
			return opened, err
		}
		time.Sleep(shortageRetry)
	}
}

// newestFirst lists the files of a ledger, without those of failed recoveries.
func newestFirst(dir string) []ledger.Name {
	entries, err := despiteShortage(os.ReadDir, dir)
	if err != nil {
		return nil
	}
	var names []ledger.Name
	for _, e := range entries {
		if n, ok := ledger.ParseName(e.Name()); ok && !n.Recovery && !n.Ignored {
			names = append(names, n)
		}
	}
	slices.SortFunc(names, func(a, b ledger.Name) int { return cmp.Compare(b.Start, a.Start) })
	return names
}

// OpenService returns the certificate of the last service that was open in a ledger directory, PEM; "" if
// there is none. It reads the newest files first, as far as they can be read, and verifies nothing.
func OpenService(ctx context.Context, dir string) (certificate string) {
	meter := progress.Begin(ctx, "finding the service", 0)
	for _, n := range newestFirst(dir) {
		eachEntry(filepath.Join(dir, n.String()), n, meter, func(e *ledger.Entry) {
			if !bytes.Contains(e.PublicMaps, []byte(tables.Service)) {
				return
			}
			for _, m := range check.Decode(e).Maps {
				var info tables.ServiceInfo
				if m.Name == tables.Service && len(m.Writes) == 1 && json.Unmarshal(m.Writes[0].Value, &info) == nil && info.Status == tables.ServiceOpen {
					certificate = info.Cert
				}
			}
		})
		if certificate != "" {
			break
		}
	}
	return certificate
}

// eachEntry calls do for the entries of a ledger file that can be read.
func eachEntry(file string, name ledger.Name, meter *progress.Meter, do func(*ledger.Entry)) {
	f, err := despiteShortage(os.Open, file)
	if err != nil {
		return
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return
	}
	s, err := ledger.NewScannerByName(meter.ReaderAt(f), info.Size(), name)
	if err != nil {
		return
	}
	for {
		e, err := s.Next()
		if err != nil { // the end of the file, or an incomplete entry
			return
		}
		do(e)
	}
}
