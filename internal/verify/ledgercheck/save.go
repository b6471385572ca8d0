package ledgercheck

import (
	"cmp"
	"context"
	"errors"
	"math"

	"synod/internal/base/progress"
	"synod/internal/store/ledger"
)

// saveEvery is the default of Options.SaveEvery. A crash loses about a second of work.
const saveEvery = 64 << 20

// readsPerState keeps a large Options.VisitState from taking most of a run's time: the run reads so many times its size
// between two saves.
const readsPerState = 4

// Visited is the state of a visit before the last committed file, as is the rest of a Checkpoint.
type Visited struct {
	Tree  []byte `json:"tree"` // with the leaves that Entry.RootAt needs
	State []byte `json:"state"`
}

// isSaveDue reports whether so many bytes are worth a call of Save.
func (o *Options) isSaveDue(unsaved int64) bool {
	return o.Save != nil && unsaved >= cmp.Or(o.SaveEvery, saveEvery)
}

// saveIfDue follows each file.
func (d *reader) saveIfDue(c ledger.Chunk) error {
	d.unsaved += c.SizeBytes
	if !c.Committed || !d.options.isSaveDue(d.unsaved-readsPerState*d.stateBytes) {
		return nil
	}
	d.unsaved = 0
	return d.saveProgress()
}

// saveProgress saves the last committed file of a run that has not ended, unless the run is going to fail.
func (d *reader) saveProgress() error {
	d.signatures.wait()
	from := d.options.From
	isNewer := d.next != nil && (from == nil || d.next.Through.SeqNo > from.Through.SeqNo)
	if !isNewer || d.signatures.first != nil || d.lacks != nil {
		return nil //nolint:nilerr // read reports the failed signature
	}
	next, err := d.withVisit()
	if err != nil {
		return err
	}
	// A trust file's demands and an earlier key's limit are known to be met only at the end, and pruned files only at their record.
	onlyAtEnd := d.options.demands != nil || len(d.options.earlier) > 0
	good := d.signatures.good
	_, unproven := d.provePruned()
	if good == nil || good.check.TxID.SeqNo < next.Through.SeqNo || onlyAtEnd || unproven != nil {
		next.markUnconfirmed(from)
	}
	return d.options.Save(&next)
}

// saveLast ends a run with Options.Save. result is that of its verification.
func (d *reader) saveLast(result error) error {
	hasVisit := d.options.Visit != nil
	switch {
	case errors.Is(result, context.Canceled) && !hasVisit: // a visit would take as long as the entries since the last save
		return cmp.Or(d.saveProgress(), result)
	case result != nil:
		return result
	case d.next != nil && (d.options.From == nil || d.next.Through.SeqNo >= d.options.From.Through.SeqNo):
		next, err := d.withVisit()
		if err == nil {
			err = d.options.Save(&next)
		}
		if err != nil {
			return err
		}
	}
	if hasVisit {
		return d.visitRest()
	}
	return nil
}

// withVisit returns the checkpoint of the last committed file. It brings Options.Visit up to that file.
func (d *reader) withVisit() (Checkpoint, error) {
	next := *d.next
	if d.options.Visit == nil {
		return next, nil
	}
	unshown := progress.Begin(progress.Unheard(d.ctx), "", 0) // this is a part of the step that the user sees
	err := d.visitBefore(next.After.SeqNo+1, math.MaxUint64, unshown)
	if err != nil {
		return next, err
	}
	next.Visited = &Visited{}
	next.Visited.Tree, err = d.visitTree.Serialise(d.visitTree.MinIndex(), d.visitTree.MaxIndex())
	if err != nil {
		return next, err
	}
	next.Visited.State, err = d.options.VisitState()
	d.stateBytes = int64(len(next.Visited.State))
	return next, err
}

// markUnconfirmed takes the checkpoint with which the run has begun, or nil.
func (c *Checkpoint) markUnconfirmed(from *Checkpoint) {
	c.Unconfirmed = true
	c.Confirmed = from
	if from != nil && from.Unconfirmed {
		c.Confirmed = from.Confirmed
	}
}
