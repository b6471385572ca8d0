package entries

import (
	"context"
	"fmt"
	"slices"

	"synod/internal/base/hint"
	"synod/internal/base/sha256hex"
	"synod/internal/base/words"
	"synod/internal/ledgerapp/wire"
)

const changedHint = "entries cannot be changed: restore the file, or put only the new lines into another. " +
	"To import all its lines as new entries, pass --overlap append and a new --source"

// sourceName names a source after the entries up to s, which stay if their file grows, is renamed or
// is saved again. Ledgers store these names, so the rule must never change.
func sourceName(log string, s sourceEntry) string {
	return "import:" + sha256hex.Sum([]byte(s.after.Digest+s.TransactionID+log))
}

// resumption finds out which entries of a file are new, and which source they continue.
type resumption struct {
	*importer
	file   *importFile
	known  uint64      // entries at the file's start that the ledger has
	last   sourceEntry // the last of them
	banner bool        // another source begins with the same entry

	before   []*resumption // of the files that the command names earlier, without empty ones
	leaveOut *matching     // if not nil, the entries that it claims are known too
	numbered bool          // the source is a file of a rotatedLog
	suspect  knownFile     // from this source on, that log may have the file in another reading
}

// sourceNames returns the names that a file's text can give its source, in the order in which they are used.
func (f *importFile) sourceNames() (names []string) {
	if f.Source != "" && f.jsonLines() {
		names = append(names, f.Source)
	}
	for _, s := range f.first {
		names = append(names, sourceName(f.Source, s))
	}
	return names
}

func (r *resumption) done() bool { return r.known == r.file.end.Sequence }

func (r *resumption) find(ctx context.Context) (err error) {
	if r.file.Overlap != OverlapKeep { // placeFiles has found the source of a log's file
		err = r.findSource(ctx)
	}
	if err == nil && r.known > 0 {
		err = r.checkWriter(ctx, &r.file.input, r.source, r.last)
	}
	if err != nil {
		return err
	}
	if r.file.Overlap == OverlapKeep {
		return r.warnOfEqualLines(ctx)
	}
	if r.known > 0 {
		r.warnOfDoubt()
	}
	if r.known == 0 && !r.banner {
		err = r.checkCutLine(ctx, r.file.opening, min(wire.PageMax, r.file.Lookback))
	}
	if err != nil || r.done() || r.file.Overlap == OverlapAppend {
		return err
	}
	err = r.passJoinedFiles(ctx)
	if err != nil || r.done() {
		return err
	}
	return r.compare(ctx)
}

// findSource chooses the first source that is empty, or has the start of the file. Files that begin
// with the same entry are told apart by their first two, and so on.
func (r *resumption) findSource(ctx context.Context) error {
	f := r.file
	names := f.sourceNames()
	named := len(names) - len(f.first)
	var differs error
	for i, name := range names {
		r.banner = i > named
		if err := r.open(ctx, name); err != nil || r.committed.Sequence == 0 {
			return err
		}
		longer := r.committed.Sequence > f.end.Sequence
		if r.committed == f.end || (longer && f.cutOff()) { // a later run can compare the whole file
			r.known, r.last = f.end.Sequence, f.last
			return nil
		}
		differs = shortened(f.end.Sequence, r.committed)
		if !longer {
			last, err := f.readAs(ctx, 0, r.committed)
			if err != nil || last.after == r.committed {
				r.known, r.last = r.committed.Sequence, last
				return err
			}
			err = r.checkCutLine(ctx, last, f.Lookback)
			if err != nil {
				return err
			}
			differs = changed(last.line, r.committed)
		}
		if f.strict() {
			return hint.Add(differs, changedHint+". For the next file of a rotated log, use --format jsonl")
		}
	}
	if f.end.Sequence > runMax {
		return differs
	}
	r.known, r.last = f.end.Sequence, f.last // the last name stands for all its entries
	return nil
}

// warnOfDoubt warns if the lines that are skipped for their text may be other events than those in the ledger.
func (r *resumption) warnOfDoubt() {
	f := r.file
	doubt := ""
	twin := slices.IndexFunc(r.before, func(other *resumption) bool { return other.source == r.source && !other.file.cutOff() })
	switch {
	case f.cutOff():
	case twin >= 0:
		doubt = "they equal those of " + r.before[twin].file.name
	case r.committed.Sequence > r.known:
		doubt = "a longer file begins with them"
	case r.known > 1 && f.different(r.committed) == 1:
		doubt = "they are all equal, so another file can begin with them too"
	}
	if doubt != "" {
		f.warn("the lines up to line %d are skipped, but %s. If these are other events, --overlap keep stores the lines of each file and user",
			r.last.line, doubt)
	}
}

func shortened(has uint64, source wire.Source) error {
	return hint.Add(fmt.Errorf("it has %s, but %d were imported from it: it was shortened, or is another file with the same first entry or --source",
		words.Counted(has, "entry"), source.Sequence), changedHint)
}

func changed(line int, source wire.Source) error {
	return hint.Add(fmt.Errorf("lines 1 to %d differ from the %s imported before: it was changed, or is another file with the same first entry or --source",
		line, words.Counted(source.Sequence, "entry")), changedHint)
}

// passJoinedFiles looks for whole sources that follow in the file. It finds them however old they are.
func (r *resumption) passJoinedFiles(ctx context.Context) error {
	f := r.file
	passed := map[string]bool{r.source: true} // a file may repeat its own lines
	for r.known > 0 && !r.done() && (f.Source == "" || !f.strict()) {
		first, err := f.readAs(ctx, r.last.record, wire.Source{Sequence: 1})
		next := &importer{Ledger: r.Ledger}
		name := sourceName(f.Source, first)
		if err != nil || passed[name] {
			return err
		}
		passed[name] = true
		// A single equal line may be a coincidence.
		if err := next.open(ctx, name); err != nil || next.committed.Sequence < 2 {
			return err
		}
		last, err := f.readAs(ctx, r.last.record, next.committed)
		if err != nil || last.after != next.committed {
			return err
		}
		if f.Overlap != OverlapSkip {
			return overlapError(run{first: first, lastLine: last.line}.String(), overlapHint)
		}
		r.importer = next
		r.known += next.committed.Sequence
		r.last = last
	}
	return nil
}

// compare looks for the new entries among the ledger's newest. Nothing tells a corrected copy of a file from another
// file with equal lines, so a single equal line needs the user's choice.
func (r *resumption) compare(ctx context.Context) error {
	f := r.file
	banner := r.banner && r.known == 0
	rest, c, err := r.beginComparison(ctx, &f.input, f.collection, r.last)
	if err != nil {
		return err
	}
	err = r.addNew(ctx, c)
	if err == nil && banner && c.head.length == 0 {
		err = r.compareWithEarlierFile(ctx, c)
	}
	switch {
	case err != nil:
		return err
	case f.Overlap == OverlapSkip:
		return r.skipOverlap(ctx, c, rest, banner)
	case rest.isBegun():
		return errSkippedBefore
	case c.all.found > 0:
		return c.refusal(overlapHint)
	}
	return nil
}

// skipOverlap applies OverlapSkip. banner says that an earlier file begins like this one.
func (r *resumption) skipOverlap(ctx context.Context, c *comparison, rest remainder, banner bool) error {
	f := r.file
	if banner && !c.afterHead {
		f.warn("it is taken for an older copy of a file that was imported. If it is another file, pass --overlap keep")
		r.known, r.last = f.end.Sequence, f.last
		return nil
	}
	overlaps, err := r.skipsLater(ctx, c)
	if err != nil {
		return err
	}
	if overlaps || rest.anywhere.committed.Sequence > 0 {
		return r.skipAnywhere(c, rest)
	}
	rule := overlapRule{mode: OverlapSkip, banner: banner, skippedBefore: rest.head.committed.Sequence > 0}
	skips, err := rule.skipsHead(c.head)
	if err != nil {
		return err
	}
	if banner && (c.later > 0 || (!skips && c.head.rare > 1)) { // it has more of the earlier file than the first line
		return c.refusal(correctedHint + appendHint)
	}
	f.warnOfLater(c, true)
	switch {
	case skips:
		r.importer = rest.head
		r.known += c.head.length
		r.last = sourceEntry{record: c.head.lastRecord}
	case banner:
		f.warn("it begins like an earlier file, but goes on differently: it is taken for a new file")
	default:
		f.warnOfHead(c.head)
	}
	return nil
}

// skipsLater reports whether OverlapSkip applies to entries after the head. Equal text alone does not show
// an overlap there, since a new event can equal an old one.
func (r *resumption) skipsLater(ctx context.Context, c *comparison) (bool, error) {
	if c.later < 2 {
		return false, nil
	}
	overlaps, err := r.isOverlap(ctx, c.inner)
	if err != nil {
		return false, err
	}
	if overlaps || c.isShuffled(r.file.end.Sequence-r.known) {
		return true, nil
	}
	if c.last.rare < 2 {
		return false, nil
	}
	// A download with its newest row first ends with the start of the one before it.
	earlier, err := r.sourceFrom(ctx, c.last.first)
	if err != nil || earlier.committed.Sequence > 0 {
		return err == nil, err
	}
	rest, err := earlier.openRemainder(ctx)
	return rest.anywhere.committed.Sequence > 0, err
}

// sourceFrom opens the source of a file that begins with an entry.
func (r *resumption) sourceFrom(ctx context.Context, first sourceEntry) (*importer, error) {
	first.after = wire.Source{}.After(first.Entry)
	return r.openSource(ctx, sourceName(r.file.Source, first))
}

// skipAnywhere leaves out each entry for which the window has an equal one. A later run finds there also those
// that this one writes, so it resumes after them.
func (r *resumption) skipAnywhere(c *comparison, rest remainder) error {
	if c.all.found < rest.head.committed.Sequence+rest.anywhere.committed.Sequence {
		return errSkippedLongAgo
	}
	r.importer = rest.anywhere
	r.known += c.all.found
	r.leaveOut = &matching{window: c.window}
	if !r.done() || r.committed.Sequence == 0 {
		r.file.warn("%s skipped for equal text, not only at its start. If a log repeats its lines, pass --overlap keep", words.Counted(c.all.found, "line"))
	}
	return nil
}

// addNew passes the entries that are not known to a comparison.
func (r *resumption) addNew(ctx context.Context, c *comparison) error {
	if len(c.window) == 0 {
		c.afterHead = true
		return nil
	}
	return r.file.eachBatch(ctx, r.last.record, func(entries []sourceEntry) error {
		c.add(entries)
		return nil
	})
}

// compareWithEarlierFile repeats a comparison whose window did not reach the last file with the same
// first entry. This file could be an unfinished copy of that one.
func (r *resumption) compareWithEarlierFile(ctx context.Context, c *comparison) error {
	w, err := r.windowFrom(ctx, &r.file.input, r.file.collection, max(r.file.Lookback, 2*runMax), fingerprintOf(r.file.opening.Entry))
	if err != nil {
		return err
	}
	*c = comparison{window: w, inner: c.inner}
	return r.addNew(ctx, c)
}

// isOverlap reports whether a run after the head is long, is most of the new entries, or is a whole source.
func (r *resumption) isOverlap(ctx context.Context, inner run) (bool, error) {
	if inner.rare < 2 {
		return false, nil
	}
	other, err := r.sourceFrom(ctx, inner.first)
	if err != nil {
		return false, err
	}
	whole := other.committed.Sequence > 1 && other.committed.Sequence <= inner.length
	most := 2*inner.length > r.file.end.Sequence-r.known
	return whole || most || inner.rare >= innerRunMax, nil
}

// remainder is the sources for the entries that are left after a skip. Their names do not depend on what is
// skipped, so two importers cannot both write an entry.
type remainder struct {
	head     *importer // after the skip of a head
	anywhere *importer // see skipAnywhere
}

// isBegun reports whether a run has written entries after a skip.
func (r remainder) isBegun() bool {
	return r.head.committed.Sequence > 0 || r.anywhere.committed.Sequence > 0
}

func (im *importer) openRemainder(ctx context.Context) (remainder, error) {
	rest := remainder{&importer{Ledger: im.Ledger}, &importer{Ledger: im.Ledger}}
	after := im.committed.Digest + im.source
	if err := rest.head.open(ctx, "import:"+sha256hex.Sum([]byte("after an overlap "+after))); err != nil {
		return rest, err
	}
	err := rest.anywhere.open(ctx, "import:"+sha256hex.Sum([]byte("between overlaps "+after)))
	return rest, err
}

// beginComparison reads the window.
func (im *importer) beginComparison(ctx context.Context, in *input, collection string, own sourceEntry) (remainder, *comparison, error) {
	rest, err := im.openRemainder(ctx)
	if err != nil {
		return rest, nil, err
	}
	from := im
	for _, source := range []*importer{rest.head, rest.anywhere} {
		if source.committed.Sequence > 0 {
			from = source // the window must have all its entries
		}
	}
	w, err := from.window(ctx, in, collection, own)
	return rest, &comparison{window: w}, err
}
