package entries

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"math"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"synod/internal/base/hint"
	"synod/internal/base/words"
	"synod/internal/ledgerapp/wire"
)

// Overlap says what happens to lines that the ledger has from another input. Its values are those of --overlap.
type Overlap string

// The ways to treat an overlap.
const (
	OverlapRefuse Overlap = "refuse"
	OverlapSkip   Overlap = "skip"
	OverlapAppend Overlap = "append"
)

const (
	// LookbackDefault is the number of a collection's newest entries with which new lines are compared.
	LookbackDefault = 100_000
	// lookbackBytes is the size that each of them may have on average.
	lookbackBytes = 1024
	// lookbackPerLine leaves room for the entries of other writers, where the window depends on the input.
	lookbackPerLine = 10
	// runMax is the number of equal lines that is no banner at the start of each log.
	runMax = 16
	// innerRunMax is the number of equal lines within a log that is no repeated stack trace.
	innerRunMax = 500

	appendHint  = "--overlap append imports these lines as new entries"
	overlapHint = "--overlap skip leaves out the lines that the ledger has, and " + appendHint
	innerHint   = "only an overlap at the start can be skipped: import the other lines from a file of their own. " + appendHint
)

// seed differs in each process, so that nobody can prepare two texts with one hash.
var seed = maphash.MakeSeed()

// fingerprint stands for an entry's collection, tags and contents.
type fingerprint uint64

func fingerprintOf(e wire.Entry) fingerprint {
	return fingerprint(maphash.Comparable(seed, [3]string{e.CollectionID, strings.Join(wire.SortTags(e.Tags), ","), e.Contents}))
}

// window is the ledger's newest entries, sorted by compareSeen.
type window []seen

type seen struct {
	hash  fingerprint
	place int // 0 for the newest entry, and less for older ones
}

func compareSeen(a, b seen) int {
	return cmp.Or(cmp.Compare(a.hash, b.hash), cmp.Compare(a.place, b.place))
}

// newest lists a collection, or all, as it was when the source was read. Later entries could be
// those that a second importer has added to the same source.
func (im *importer) newest(ctx context.Context, collection string, do func([]wire.Entry) (more bool, _ error)) error {
	query := url.Values{"order": {"desc"}, "maxpagesize": {strconv.Itoa(wire.PageMax)}, "toTransactionId": {im.readAt.String()}}
	if collection == "" {
		query.Set("allCollections", "true")
	} else {
		query.Set("collectionId", collection)
	}
	return im.Pages(ctx, query, do)
}

// window reads up to most entries. It ends at own, the last entry that the input has in the ledger,
// if there is one. So a growing log costs little, and its own equal lines are no overlap.
func (im *importer) window(ctx context.Context, collection string, most int, own sourceEntry) (window, error) {
	var w window
	size := int64(0)
	end := fingerprintOf(own.Entry)
	err := im.newest(ctx, collection, func(page []wire.Entry) (bool, error) {
		for _, e := range page {
			next := seen{fingerprintOf(e), -len(w)}
			if next.hash == end || len(w) >= most || size > int64(most)*lookbackBytes {
				return false, nil
			}
			w = append(w, next)
			size += int64(len(e.Contents))
		}
		return true, nil
	})
	slices.SortFunc(w, compareSeen)
	return w, err
}

// windowFrom returns up to most entries from the newest one that equals start on, however old it is.
func (im *importer) windowFrom(ctx context.Context, collection string, most int, start fingerprint) (window, error) {
	var w window
	place := 0
	err := im.newest(ctx, collection, func(page []wire.Entry) (bool, error) {
		for _, e := range page {
			next := seen{fingerprintOf(e), place}
			w = append(w[max(0, len(w)+1-most):], next)
			place--
			if next.hash == start {
				return false, nil
			}
		}
		return true, nil
	})
	slices.SortFunc(w, compareSeen)
	return w, err
}

// run is entries in a row that the window has in the same order. Others can have written between them.
type run struct {
	length uint64
	// rare counts those that the window has only once. Lines that a log repeats anyway show no overlap.
	rare       int
	first      sourceEntry
	lastLine   int
	lastRecord int
	place      int // of the last one
}

// extend adds an entry to the run, if the window has it after the others.
func (r *run) extend(w window, s sourceEntry) bool {
	want := seen{fingerprintOf(s.Entry), r.place + 1}
	if r.length == 0 {
		want.place = math.MinInt
		r.first = s
	}
	has := func(i int) bool { return i >= 0 && i < len(w) && w[i].hash == want.hash }
	i, _ := slices.BinarySearchFunc(w, want, compareSeen)
	if !has(i) && s.former != nil {
		s.Contents = string(s.former)
		want.hash = fingerprintOf(s.Entry)
		i, _ = slices.BinarySearchFunc(w, want, compareSeen)
	}
	if !has(i) {
		return false
	}
	if !has(i-1) && !has(i+1) {
		r.rare++
	}
	r.length++
	r.place = w[i].place
	r.lastLine = s.line
	r.lastRecord = s.record
	return true
}

func (r run) String() string {
	if r.first.line == r.lastLine {
		return fmt.Sprintf("line %d", r.first.line)
	}
	return fmt.Sprintf("lines %d to %d", r.first.line, r.lastLine)
}

func (r run) refuse(advice string) error { return hint.Add(overlapError{r}, advice) }

type overlapError struct{ run run }

func (e overlapError) Error() string {
	return fmt.Sprintf("the ledger already has %s: it overlaps an earlier import", e.run)
}

// comparison finds the runs in the new entries of an input.
type comparison struct {
	window    window
	head      run // at their start
	afterHead bool
	last      run // at their end so far
	inner     run // after the head, with the most rare entries
}

// add compares the next entries, and returns the number of those that belong to the head.
func (c *comparison) add(entries []sourceEntry) (inHead int) {
	for _, s := range entries {
		if !c.afterHead {
			c.afterHead = !c.head.extend(c.window, s)
		}
		if !c.afterHead {
			inHead++
			continue
		}
		extended := c.last.extend(c.window, s)
		if !extended {
			c.last = run{}
			c.last.extend(c.window, s)
		}
		if c.last.rare > c.inner.rare {
			c.inner = c.last
		}
	}
	return inHead
}

// overlapRule judges a comparison.
type overlapRule struct {
	mode Overlap
	// banner says that an earlier file begins like this one, so that a short head is no overlap.
	banner bool
	// sure says that a few equal lines are an overlap only if the ledger ends with them. Files can share
	// lines such as "started" and "stopped", and 0.3.0 has imported those.
	sure bool
	// skippedBefore says that an earlier run has skipped a head, and has imported lines after it.
	skippedBefore bool
}

// skipsHead reports whether the head is left out. The error is for a head that must be neither written nor left out.
func (o overlapRule) skipsHead(head run) (bool, error) {
	switch {
	case o.skippedBefore && o.mode != OverlapSkip:
		return false, hint.Add(errors.New("it was imported with --overlap skip before"), "pass that again")
	case o.skippedBefore && head.length == 0:
		return false, hint.Add(errors.New("it was imported with --overlap skip before, but its first lines are not among the newest entries"), "pass a greater --lookback")
	case o.skippedBefore:
		return true, nil
	case o.banner && head.rare < runMax:
		return false, nil
	case o.sure && head.rare < runMax && head.place != 0:
		return false, nil
	case o.mode == OverlapSkip:
		return head.rare > 0, nil
	case head.rare > 1:
		return false, head.refuse(overlapHint)
	}
	return false, nil
}

const repetition = "%s: the ledger has the same already; taken for a repetition in the log, and imported"

// warnOfHead names a head that is written. Even lines that a log repeats anyway can be an overlap there.
func (in *input) warnOfHead(head run) {
	if head.length > 0 {
		in.warn(repetition, head)
	}
}

// warnOfInner names a later run that is written, unless it is likely to be a coincidence.
func (in *input) warnOfInner(inner run) {
	if inner.rare > 1 || inner.length >= runMax {
		in.warn(repetition, inner)
	}
}

// checkTail refuses a new source whose last entries are among the ledger's newest, even if a log
// repeats them. A file with another first line would otherwise be imported again.
func (im *importer) checkTail(ctx context.Context, tail []fingerprint) error {
	found := ""
	err := im.newest(ctx, "", func(page []wire.Entry) (bool, error) {
		slices.Reverse(page)
		prints := make([]fingerprint, len(page))
		for i, e := range page {
			prints[i] = fingerprintOf(e)
		}
		for i := 0; len(tail) > 0 && i+len(tail) <= len(page); i++ {
			if slices.Equal(prints[i:i+len(tail)], tail) {
				found = page[i].TransactionID
			}
		}
		return false, nil
	})
	if found == "" {
		return err
	}
	return hint.Add(fmt.Errorf("the ledger already has its last %s, from %s on: its start was changed after an import, or it is a copy of these entries",
		words.Counted(len(tail), "entry"), found), changedHint)
}
