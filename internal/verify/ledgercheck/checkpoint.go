package ledgercheck

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"synod"
	"synod/internal/store/check"
	"synod/internal/store/ledger"
)

// checkpointVersion is the format of a Checkpoint (docs/compatibility.md).
const checkpointVersion = 1

// Checkpoint is the result of a verification, from which a later one continues. Nothing authenticates
// it: whoever can change it decides what the report says about the entries before it. It adds no key to the
// trusted ones, and a trusted key must sign after it.
//
// It has the verifier's state before the last committed file. So the next run reads that file again, and
// notices another ledger even if no entry was added.
type Checkpoint struct {
	Version int        `json:"version"`
	Through synod.TxID `json:"through,omitzero"` // the last entry of the last committed file
	Root    []byte     `json:"root"`             // of the tree with that entry

	check.Position              // before that file
	Views          []synod.TxID `json:"views,omitempty"`
	SizeBytes      int64        `json:"size_bytes"`
	Signatures     uint64       `json:"signatures"`
	COSESignatures uint64       `json:"cose_signatures"`

	// Floor is the root of a trust file's floor that the entries have had.
	Floor []byte `json:"floor,omitempty"`
	// Successions spares TrustFile.Verify the search of earlier files.
	Successions *Successions `json:"successions,omitempty"`
	// Retention is set if members have voted for it. A later run must still find the record for pruned files before it.
	Retention *Tally `json:"retention,omitempty"`
	// Visited is set by a run with Options.VisitState.
	Visited *Visited `json:"visited,omitempty"`

	// A recovered service signs only the end of its ledger, so a run has to save its progress before it knows whose
	// entries these are. Such a checkpoint is Unconfirmed. It is safe to continue from it, but it may be of forged
	// files. So it keeps the last Confirmed checkpoint, if there is one, for a ledger that does not continue it.
	Unconfirmed bool        `json:"unconfirmed,omitempty"`
	Confirmed   *Checkpoint `json:"confirmed,omitempty"`
}

// HasEntries is false for nil, and for the checkpoint of a first run that has only looked for successions.
func (c *Checkpoint) HasEntries() bool {
	return c != nil && (!c.Unconfirmed || !c.Through.IsZero())
}

// nextCheckpoint returns Report.Checkpoint for a run that has ended with err.
func (d *reader) nextCheckpoint(err error) *Checkpoint {
	from := d.options.From
	signed := d.next != nil && d.next.Through.SeqNo <= d.report.Good.SeqNo
	switch {
	case errors.Is(err, context.Canceled) && signed && (from == nil || d.next.Through.SeqNo > from.Through.SeqNo):
		return d.next
	case err != nil:
		return nil
	case !signed:
		return from
	}
	return d.next
}

// reachesCheckpoint returns an error if the ledger has become shorter since the checkpoint.
func (d *reader) reachesCheckpoint() error {
	from, r := d.options.From, d.report
	if from != nil && r.Last.SeqNo < from.Through.SeqNo {
		return &check.Error{TxID: r.Last, Since: r.Good, Reason: fmt.Sprintf("the ledger ends here, but it went on to %s at the checkpoint", from.Through)}
	}
	return nil
}

// committed reads a committed file, and records the checkpoint around it.
func (d *reader) committed(c *ledger.Chunk, last bool) error {
	v := d.verifier
	position, err := v.Position()
	if err != nil {
		return err
	}
	next := &Checkpoint{
		Version: checkpointVersion, Position: position, Views: slices.Clip(d.seen.Views),
		SizeBytes: d.seen.SizeBytes, Signatures: d.seen.Signatures, COSESignatures: d.seen.COSESignatures, Retention: d.tally.saved(),
	}
	if err := d.chunk(c, last); err != nil {
		return err
	}
	root := v.Root()
	next.Through, next.Root, d.next = v.Last(), root[:], next
	next.Floor = d.floor
	next.Successions = d.options.successions
	return nil
}

// ErrNotContinued means that a ledger lacks the file with which a checkpoint continues.
var ErrNotContinued = errors.New("a file is missing, or the ledger was rolled back or replaced")

// resume replaces the run's verifier with that of its checkpoint, and drops the files before it.
func (d *reader) resume(from *Checkpoint) (err error) {
	if d.verifier, err = from.verifier(); err != nil {
		return fmt.Errorf("the checkpoint is unusable: %w", err)
	}
	r := d.report
	// A continuous backup joins its last files, so an auditor's checkpoint can fall within a file. Callers without Save
	// take each file of the report as verified, and so must begin with a whole one.
	i := slices.IndexFunc(r.Chunks, func(c ledger.Chunk) bool {
		return c.First > from.After.SeqNo || (d.options.Save != nil && c.Committed && c.Last > from.After.SeqNo)
	})
	if i >= 0 && r.Chunks[i].First > from.After.SeqNo+1 {
		return fmt.Errorf("entries %d to %d are missing, with which the checkpoint continues: %w", from.After.SeqNo+1, r.Chunks[i].First-1, ErrNotContinued)
	}
	if i < 0 {
		return fmt.Errorf("the checkpoint continues with entry %d, and no file begins there: %w", from.After.SeqNo+1, ErrNotContinued)
	}
	r.Chunks, r.After = r.Chunks[i:], from.After
	d.seen = Signed{
		Entries: uint64(from.After.SeqNo), SizeBytes: from.SizeBytes, Views: slices.Clip(from.Views),
		Signatures: from.Signatures, COSESignatures: from.COSESignatures,
	}
	d.floor = from.Floor
	d.cose.inPrevious = from.COSESignatures > 0
	return nil
}

func (c *Checkpoint) verifier() (*check.Verifier, error) {
	if c.Version != checkpointVersion {
		return nil, fmt.Errorf("its version is %d, want %d", c.Version, checkpointVersion)
	}
	// A view that begins after the checkpoint would stand for entries that this run reads.
	isLater := func(first synod.TxID) bool { return first.SeqNo > c.After.SeqNo || first.View > c.After.View }
	if c.Through.SeqNo <= c.After.SeqNo || slices.ContainsFunc(c.Views, isLater) {
		return nil, errors.New("its transactions do not agree")
	}
	return check.NewVerifierAt(c.Position)
}

// agrees returns an error if the verifier has come to the checkpoint's end with other entries.
func (c *Checkpoint) agrees(v *check.Verifier, file string, offset int64) error {
	if c == nil || v.Last().SeqNo != c.Through.SeqNo {
		return nil
	}
	if root := v.Root(); !slices.Equal(root[:], c.Root) {
		return &check.Error{TxID: v.Last(), Since: c.After, File: file, Offset: offset, Reason: "these are not the entries that the checkpoint has recorded"}
	}
	return nil
}
