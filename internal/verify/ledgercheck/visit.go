package ledgercheck

import (
	"errors"
	"math"

	"synod"
	"synod/internal/base/progress"
	"synod/internal/crypto/merkle"
	"synod/internal/store/ledger"
)

// Entry is an entry that Options.Visit gets.
type Entry struct {
	*ledger.Entry
	ledger.Place
	// Signed is false for an entry after the report's Good.
	Signed bool
	// LastSignature marks the entry Good itself. Its signature is valid, but nothing covers its other bytes
	// until the service signs again.
	LastSignature bool
	// Trusted is that of the report.
	Trusted *string

	tree  *merkle.Tree
	tally *tally
}

// KeptUpTo counts the entries from the first up to an earlier one that retention keeps. Of the entries before a checkpoint,
// it knows only some. Call it only during the visit.
func (e Entry) KeptUpTo(seqno synod.SeqNo) (count uint64, known bool) { return e.tally.count(seqno) }

// OfPrunedLedger reports whether retention has removed any of the visited entries. The writes to an application's tables
// are then incomplete, and give no state.
func (e Entry) OfPrunedLedger() bool { return e.tally.Entries > 0 }

// RootsKept is the number of earlier entries that RootAt knows. Each takes 64 bytes.
const RootsKept = 100_000

// RootAt returns the Merkle root over the entries up to a recent one. Call it only during the visit.
func (e Entry) RootAt(seqno synod.SeqNo) ([32]byte, bool) {
	root, err := e.tree.RootAt(uint64(seqno))
	return root, err == nil
}

// batchBytes is the size at which a batch ends.
const batchBytes = 256 << 10

// batch is a run of entries that a visit holds in memory.
//
// After a recovery, the trusted key signs only the end of a ledger, so no entry is known to be signed before all
// are read. A visit therefore reads the files a second time. Their host could change them in between, so each batch
// must have the root that the verification has seen.
type batch struct {
	last synod.SeqNo
	root merkle.Hash
}

// endBatch ends a batch with the last entry that the verifier has accepted.
func (d *reader) endBatch() {
	if d.options.Visit != nil && d.unbatched > 0 {
		d.batches = append(d.batches, batch{d.verifier.Last().SeqNo, d.verifier.Root()})
	}
	d.unbatched = 0
	d.verifier.Flush()
}

// beginVisit makes the tree of the entries before the first file.
func (d *reader) beginVisit() (err error) {
	tree, from := d.start.Tree, d.options.From
	if from != nil && d.options.VisitState != nil {
		if from.Visited == nil {
			return errors.New("the checkpoint has no state of the entries before it")
		}
		tree = from.Visited.Tree
	}
	d.visitTree, err = merkle.Deserialise(tree)
	return err
}

// visitRest passes the entries to Options.Visit that it has not got yet.
func (d *reader) visitRest() error {
	meter := progress.Begin(d.ctx, "reading the entries", sizeOf(d.report.Chunks[d.visited:]))
	return d.visitBefore(math.MaxUint64, d.report.Good.SeqNo, meter)
}

// visitBefore reads the files again that end before an entry. good is the last entry that counts as signed.
func (d *reader) visitBefore(end, good synod.SeqNo, meter *progress.Meter) error {
	for _, c := range d.report.Chunks[d.visited:] {
		if len(d.batches) == 0 || c.Last >= end {
			break
		}
		err := d.visitChunk(c, good, meter)
		if err != nil {
			return err
		}
		d.visited++
	}
	return nil
}

func (d *reader) visitChunk(c ledger.Chunk, good synod.SeqNo, meter *progress.Meter) error {
	f, s, err := openChunk(&c)
	if err != nil {
		return err
	}
	defer f.Close()
	tree := d.visitTree
	err = d.skipEarlier(c, s)
	if err != nil {
		return err
	}
	var held []Entry
	for seqno := max(c.First, d.start.After.SeqNo+1); len(d.batches) > 0 && (c.Last == 0 || seqno <= c.Last); seqno++ {
		at := ledger.Place{File: c.File, Offset: s.Offset()}
		e, err := s.Next()
		if err != nil {
			return inFile(err, c.File)
		}
		// A removed entry has the same leaf as a whole one, so the root does not show this change.
		if e.Pruned && (seqno > c.Pruned || d.tally.kept.has(seqno)) {
			return changedWhileRead(at, seqno)
		}
		tree.Append(e.Leaf())
		meter.Add(int64(len(e.Raw)))
		if d.options.Part.has(seqno) && (seqno <= good || d.options.VisitUnsigned) {
			held = append(held, Entry{Entry: e, Place: at, Signed: seqno <= good, LastSignature: seqno == good, Trusted: d.report.Trusted, tree: tree, tally: d.tally})
		}
		if seqno < d.batches[0].last {
			continue
		}
		if tree.Root() != d.batches[0].root {
			return changedWhileRead(at, seqno)
		}
		if err := d.visitBatch(held); err != nil {
			return err
		}
		held, d.batches = held[:0], d.batches[1:]
		tree.FlushTo(tree.MaxIndex() - min(tree.MaxIndex(), RootsKept))
	}
	return nil
}

func changedWhileRead(at ledger.Place, seqno synod.SeqNo) error {
	return &ledger.CorruptError{
		File: at.File, Offset: at.Offset, SeqNo: seqno, Reason: "the file has changed while it was read",
		Hint: "copy the files, and verify the copy",
	}
}

func (d *reader) visitBatch(entries []Entry) error {
	for _, e := range entries {
		if err := d.options.Visit(e); err != nil {
			return err
		}
	}
	return d.ctx.Err()
}
