package entries

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"time"

	"synod/internal/base/words"
	"synod/internal/ledgerapp/entries/logfile"
	"synod/internal/ledgerapp/wire"
)

// gatherTime is how long a line of a pipe waits for others, to be committed with them.
const gatherTime = 50 * time.Millisecond

// Follow appends the entries of a pipe as they come, until it ends. It returns at once when ctx ends,
// and then leaves one read of the pipe behind. name is for messages.
func (l *Ledger) Follow(ctx context.Context, name string, pipe io.Reader, o ImportOptions) (Imported, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	o.cache, o.ends = &lineCache{}, map[fingerprint]*writers{}
	o.following, o.skipsByDefault = true, o.Overlap == ""
	o.Overlap = cmp.Or(o.Overlap, OverlapSkip) // tail begins with lines that it has printed before
	f := &follower{input: input{ImportOptions: &o, name: name}, importer: &importer{Ledger: l}}
	records := make(chan logfile.Record)
	var ended error // valid once records is closed
	// Goroutine: reads the pipe, which nothing can interrupt. It ends with the pipe, or at the next record after Follow.
	go func() {
		defer close(records)
		for record, err := range f.records(pipe) {
			ended = err
			if err != nil {
				return
			}
			select {
			case records <- record:
			case <-ctx.Done():
				ended = ctx.Err()
				return
			}
		}
	}()
	err := f.takeAll(ctx, records)
	if err == nil {
		err = f.ended(ended)
	}
	if err == nil && f.end.Sequence < f.had.Sequence {
		err = shortened(f.end.Sequence, f.had)
	}
	if errors.Is(err, context.Canceled) { // the usual end of a pipe that never ends
		return Imported{}, err
	}
	if err != nil {
		resume := "To resume, send the same lines again"
		if o.Overlap == OverlapKeep {
			resume = "The next run stores all lines that it gets"
		}
		return Imported{}, withAdvice(fmt.Errorf("%s: %w", name, err),
			fmt.Sprintf("this run has committed at least %s. %s", words.Counted(f.written, "entry"), resume))
	}
	return f.result(f.source, f.written), nil
}

// follower imports an input that can be read only once.
type follower struct {
	input
	*importer
	had     wire.Source // the source before this run
	own     sourceEntry // its last entry
	written uint64
	at      wire.Source // after the entries that were written

	// Set at the first entry that the source lacks:
	comparison *comparison
	rule       overlapRule
	rest       remainder
}

func (f *follower) takeAll(ctx context.Context, records <-chan logfile.Record) error {
	for {
		batch, err := gather(ctx, records)
		if err != nil || len(batch) == 0 {
			return err
		}
		entries, bad := f.admit(batch)
		if err := cmp.Or(f.take(ctx, batch, entries), bad); err != nil {
			return err
		}
	}
}

// gather waits for a record, and returns it with those that follow soon. At the end it returns none.
func gather(ctx context.Context, records <-chan logfile.Record) ([]logfile.Record, error) {
	var batch recordBatch
	var late <-chan time.Time
	for !batch.full() {
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-late:
			return batch.records, nil
		case record, more := <-records:
			if !more {
				return batch.records, nil
			}
			batch.add(record)
			if late == nil {
				late = time.After(gatherTime)
			}
		}
	}
	return batch.records, nil
}

// take writes the entries of a batch that the ledger lacks.
func (f *follower) take(ctx context.Context, batch []logfile.Record, entries []sourceEntry) error {
	entries, err := f.withoutOwn(ctx, entries)
	if err == nil && len(entries) > 0 && f.Overlap != OverlapAppend {
		entries, err = f.withoutOverlap(ctx, entries)
	}
	if err != nil || len(entries) == 0 {
		return err
	}
	if f.at.Sequence == 0 && f.Overlap != OverlapKeep {
		err = f.checkOtherReading(ctx, f.source, &f.input, withoutErrors(batch), reach{})
	}
	if err == nil {
		err = f.preview(f.at, entries)
	}
	if err != nil {
		return err
	}
	f.at = chain(f.at, entries)
	if err := f.commit(ctx, &f.input, entries); err != nil {
		return err
	}
	f.written += uint64(len(entries))
	return nil
}

func withoutErrors(records []logfile.Record) iter.Seq2[logfile.Record, error] {
	return func(yield func(logfile.Record, error) bool) {
		for _, r := range records {
			if !yield(r, nil) {
				return
			}
		}
	}
}

// withoutOwn drops the entries that the source had before this run.
func (f *follower) withoutOwn(ctx context.Context, entries []sourceEntry) ([]sourceEntry, error) {
	if f.source == "" && len(entries) > 0 {
		if err := f.openSource(ctx, entries[0]); err != nil {
			return nil, err
		}
		f.had = f.committed
		f.at = f.committed
		if f.had.Sequence > f.end.Sequence {
			f.warn("an input with the same first line has %s in the ledger; nothing is written before these have come again. "+
				"If this is a new run of a program that always begins with that line, start again with --overlap keep, or with a new --source and --overlap append", words.Counted(f.had.Sequence, "entry"))
		}
	}
	count := len(entries)
	for len(entries) > 0 && entries[0].after.Sequence <= f.had.Sequence {
		f.own, entries = entries[0], entries[1:]
	}
	if f.own.after.Sequence == f.had.Sequence && f.own.after != f.had {
		return nil, changed(f.own.line, f.had)
	}
	if f.own.after == f.had && len(entries) < count {
		err := f.checkWriter(ctx, &f.input, f.source, f.own)
		if err != nil {
			return nil, err
		}
		f.warn("%s skipped, because an earlier input had the same. If these are other events, --overlap keep stores each line of a pipe",
			words.Counted(f.had.Sequence, "line"))
	}
	return entries, nil
}

// openSource turns to the pipe's source. With OverlapKeep, each pipe is the next file of its log.
func (f *follower) openSource(ctx context.Context, first sourceEntry) error {
	if f.Overlap != OverlapKeep {
		return f.open(ctx, sourceName(f.Source, first))
	}
	g, err := f.openLog(ctx, f.ImportOptions, 0)
	for err == nil && (f.source == "" || f.committed.Sequence > 0) {
		err = f.open(ctx, g.nextFile().name)
	}
	return err
}

// withoutOverlap drops the entries at the start that the ledger has from another input.
func (f *follower) withoutOverlap(ctx context.Context, entries []sourceEntry) (_ []sourceEntry, err error) {
	if f.comparison == nil {
		f.rest, f.comparison, err = f.beginComparison(ctx, &f.input, f.onlyCollection(), f.own)
		if err != nil {
			return nil, err
		}
		f.rule = overlapRule{mode: f.Overlap, skippedBefore: f.rest.head.committed.Sequence > 0}
	}
	c := f.comparison
	c.inner, c.later, c.laterLine = run{}, 0, 0
	inHead := c.add(entries)
	if c.inner.rare >= innerRunMax && f.Overlap != OverlapKeep {
		return nil, overlapError(c.inner.String(), pipeHint)
	}
	if c.all.found > 0 && f.Overlap == OverlapRefuse {
		return nil, c.refusal(pipeHint)
	}
	f.warnOfLater(c, false)
	if f.written > 0 {
		return entries, nil
	}
	skips, err := f.rule.skipsHead(c.head)
	if err != nil {
		return nil, err
	}
	if !skips {
		f.warnOfHead(c.head)
		c.afterHead = true // it is written now, so more of it must not be skipped
		return entries, nil
	}
	switch {
	case inHead == 0:
	case f.rule.skippedBefore:
		err = f.checkWriter(ctx, &f.input, f.rest.head.source, entries[inHead-1])
	case c.head.other != "" && f.needsOwnLines():
		err = f.fromAnotherUser(c.head.other, entries[inHead-1])
	}
	if err != nil {
		return nil, err
	}
	if c.afterHead {
		f.warn("skipped %s, which the ledger has already", c.head)
	}
	f.importer = f.rest.head
	f.at = f.committed
	return entries[inHead:], nil
}
