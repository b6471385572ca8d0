package takeover

import (
	"bytes"
	"encoding/json"
	"io"
	"slices"

	"synod"
	"synod/internal/store/check"
	"synod/internal/store/ledger"
	"synod/internal/store/snapshot"
	"synod/internal/store/tables"
)

// Remains describes the ledger of a stopped node. The files of an unfinished recovery do not count, because no
// user could write to it. No signature is verified: whoever can forge the files can delete them too.
type Remains struct {
	Last   synod.TxID // of the last signature that can be read
	Signer string     // the service key that it names
	// Damaged says that later signatures may exist, which cannot be read.
	Damaged bool

	chunks []ledger.Chunk
	pruned synod.SeqNo // see snapshot.Needed
}

// ReadRemains reads the end of the ledger in a directory. A missing directory counts as empty.
func ReadRemains(dir string) *Remains {
	entries, err := readDir(dir)
	if err != nil || len(entries) == 0 {
		return &Remains{Damaged: err != nil}
	}
	dirs := withSkipped([]string{dir})
	chunks, _, err := ledger.List(dirs...)
	if err != nil {
		return &Remains{Damaged: true}
	}
	pruned, err := snapshot.NeededIn(dirs...)
	if err != nil {
		return &Remains{Damaged: true}
	}
	r := &Remains{pruned: pruned, chunks: slices.DeleteFunc(chunks, func(c ledger.Chunk) bool { return c.Recovery })}
	r.Last, r.Signer = lastSignatureIn(r.chunks)
	for _, c := range slices.Backward(r.chunks) {
		r.Damaged = !isSound(c)
		if r.Damaged || c.First <= r.Last.SeqNo {
			break
		}
	}
	return r
}

func isSound(c ledger.Chunk) bool {
	return reads(c, func(f io.ReaderAt) bool { return !IsDamaged(f, c.SizeBytes, c.Name()) })
}

// MayHaveHistory is false for a ledger without a signature, and for that of a service which has never opened.
func (r *Remains) MayHaveHistory() bool {
	return r.Damaged || (r.Last.SeqNo > 0 && !r.endsBeforeOpening())
}

// endsBeforeOpening reads from the first entry on, so it ends early in the ledger of a service that has opened.
func (r *Remains) endsBeforeOpening() bool {
	var status tables.ServiceStatus
	var read synod.SeqNo
	for _, c := range r.chunks {
		if c.First != read+1 {
			return false
		}
		lastEntry(c, func(e *ledger.Entry) bool {
			read = e.TxID.SeqNo
			status = statusAfter(e, status)
			return false
		})
		if status != tables.ServiceOpening {
			return false
		}
	}
	return read >= r.Last.SeqNo
}

// statusAfter returns the service's status after an entry, or "" if that is unknown.
func statusAfter(e *ledger.Entry, before tables.ServiceStatus) tables.ServiceStatus {
	if !bytes.Contains(e.PublicMaps, []byte(tables.Service)) {
		return before
	}
	for _, m := range check.Decode(e).Maps {
		if m.Name == tables.Service && len(m.Writes) == 1 {
			var info tables.ServiceInfo
			_ = json.Unmarshal(m.Writes[0].Value, &info) // the status stays unknown
			return info.Status
		}
	}
	return before
}

// Covers reports whether this ledger has each commit of another. Under one key, the ledger that would win an
// election has them, unless it began from a snapshot and lacks earlier files. Only its copy covers a damaged ledger.
// A ledger that is pruned further covers no other, because it is of no use without a snapshot.
func (r *Remains) Covers(other *Remains) bool {
	if r.Signer != other.Signer || r.Damaged != other.Damaged || r.Last.Compare(other.Last) < 0 || r.pruned > other.pruned {
		return false
	}
	own := map[synod.SeqNo]ledger.Chunk{}
	for _, c := range r.chunks {
		own[c.First] = c
	}
	for _, c := range other.chunks {
		same, has := own[c.First]
		switch {
		case other.Damaged && same.SizeBytes != c.SizeBytes:
			return false
		case !has && c.First <= other.Last.SeqNo:
			return false
		}
	}
	return !other.Damaged || (r.Last == other.Last && len(other.chunks) > 0)
}

// FirstBeyond returns the first entry that is not in a ledger of the same service which ends at last. viewStarts has
// the first entries of that ledger's views 1, 2 and so on.
func (r *Remains) FirstBeyond(last synod.TxID, viewStarts []synod.SeqNo) synod.SeqNo {
	isShared := func(e *ledger.Entry) bool {
		view, _ := slices.BinarySearch(viewStarts, e.TxID.SeqNo+1)
		return e.TxID.SeqNo <= last.SeqNo && e.TxID.View == synod.View(view) //nolint:gosec // an index
	}
	first := last.SeqNo + 1
	for _, c := range slices.Backward(r.chunks) {
		if c.First <= last.SeqNo {
			shared := lastEntry(c, isShared)
			if shared != nil {
				return shared.TxID.SeqNo + 1
			}
		}
		first = c.First
	}
	return first
}
