package entries

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"math"
	"slices"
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
	OverlapKeep   Overlap = "keep" // a file is known by its place in a log, so equal lines of two files are both stored
)

const (
	// LookbackDefault is the number of a collection's newest entries with which new lines are compared.
	LookbackDefault = 100_000
	// lookbackBytes is the size that each of them may have on average.
	lookbackBytes = 1024
	// runMax is the number of equal lines that is no banner at the start of each log.
	runMax = 16
	// innerRunMax is the number of equal lines within a log that is no repeated stack trace.
	innerRunMax = 500

	appendHint    = "--overlap append imports these lines as new entries. For a log that repeats its lines, always pass --overlap keep"
	correctedHint = "if you have corrected a file, import only the corrected lines. "
	overlapHint   = correctedHint + "If the files are downloads that overlap, --overlap skip leaves out the overlap. " + appendHint
	pipeHint      = "a pipe's overlap can be skipped only at its start: import the lines from a file. " + appendHint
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
	place int    // 0 for the newest entry, and less for older ones
	other string // its writer, unless that is the caller
}

func compareSeen(a, b seen) int {
	return cmp.Or(cmp.Compare(a.hash, b.hash), cmp.Compare(a.place, b.place))
}

// window reads the lines of the lookback. It ends at own, the last line that the input has in the ledger,
// if there is one. So a growing log costs little, and its own equal lines are no overlap.
func (im *importer) window(ctx context.Context, in *input, collection string, own sourceEntry) (window, error) {
	var w window
	end := fingerprintOf(own.Entry)
	err := im.eachStored(ctx, in, collection, func(s storedLine) bool {
		more := s.exact != end && s.within(in.Lookback)
		if more {
			w = append(w, seen{s.exact, s.place, s.other})
		}
		return more
	})
	slices.SortFunc(w, compareSeen)
	return w, err
}

// windowFrom returns up to most entries from the newest one that equals start on, however old it is.
func (im *importer) windowFrom(ctx context.Context, in *input, collection string, most int, start fingerprint) (window, error) {
	var w window
	err := im.eachStored(ctx, in, collection, func(s storedLine) bool {
		w = append(w[max(0, len(w)+1-most):], seen{s.exact, s.place, s.other})
		return s.exact != start
	})
	slices.SortFunc(w, compareSeen)
	return w, err
}

// matching pairs entries with equal ones of a window, in any order. Each of the window's serves once.
type matching struct {
	window window
	used   map[int]int // by the index of the first of equal entries
	found  uint64
	rare   int // of those found, the ones that the window has only once

	firstLine int // of those found
}

// claim reports whether the window has an entry that equals s, and that no other has claimed.
func (m *matching) claim(s sourceEntry) bool {
	hash := fingerprintOf(s.Entry)
	has := func(i int) bool { return i < len(m.window) && m.window[i].hash == hash }
	first, _ := slices.BinarySearchFunc(m.window, seen{hash: hash, place: math.MinInt}, compareSeen)
	if !has(first+m.used[first]) || !has(first) {
		return false
	}
	if m.used == nil {
		m.used = map[int]int{}
	}
	m.used[first]++
	m.found++
	m.firstLine = cmp.Or(m.firstLine, s.line)
	if !has(first + 1) {
		m.rare++
	}
	return true
}

// run is entries in a row that the window has in the same order. Others can have written between them.
type run struct {
	length uint64
	// rare counts those that the window has only once. Lines that a log repeats anyway show no overlap.
	rare       int
	first      sourceEntry
	lastLine   int
	lastRecord int
	place      int    // of the last one
	other      string // another user who has written a rare one
}

// extend adds an entry to the run, if the window has it after the others.
func (r *run) extend(w window, s sourceEntry) bool {
	want := seen{hash: fingerprintOf(s.Entry), place: r.place + 1}
	if r.length == 0 {
		want.place = math.MinInt
		r.first = s
	}
	has := func(i int) bool { return i >= 0 && i < len(w) && w[i].hash == want.hash }
	i, _ := slices.BinarySearchFunc(w, want, compareSeen)
	if !has(i) {
		return false
	}
	if !has(i-1) && !has(i+1) {
		r.rare++
		r.other = cmp.Or(r.other, w[i].other)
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

func overlapError(lines, advice string) error {
	return hint.Add(fmt.Errorf("the ledger already has %s: it overlaps an earlier import", lines), advice)
}

// comparison finds the runs in the new entries of an input.
type comparison struct {
	window    window
	head      run // at their start
	afterHead bool
	last      run // at their end so far
	inner     run // after the head, with the most rare entries

	all       matching
	later     int // rare entries after the head, in any order
	laterLine int // of the first of them
}

// add compares the next entries, and returns the number of those that belong to the head.
func (c *comparison) add(entries []sourceEntry) (inHead int) {
	c.all.window = c.window
	for _, s := range entries {
		if !c.afterHead {
			c.afterHead = !c.head.extend(c.window, s)
		}
		rare := c.all.rare
		c.all.claim(s)
		if !c.afterHead {
			inHead++
			continue
		}
		if c.all.rare > rare {
			c.later++
			c.laterLine = cmp.Or(c.laterLine, s.line)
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

// describeLater names the rare entries after the head.
func (c *comparison) describeLater() string {
	return fmt.Sprintf("%s from line %d on", words.Counted(c.later, "line"), c.laterLine)
}

// isShuffled reports whether the rare entries after the head are an overlap in another order. One run may be a stack
// trace, and a few among many fresh entries may be a coincidence.
func (c *comparison) isShuffled(fresh uint64) bool {
	oneIn := uint64(10)
	if c.later >= runMax {
		oneIn = 100
	}
	return c.later > c.inner.rare && uint64(c.later)*oneIn >= fresh //nolint:gosec // it is a count
}

// refusal names the entries that the window has.
func (c *comparison) refusal(advice string) error {
	return overlapError(fmt.Sprintf("%s from line %d on", words.Counted(c.all.found, "line"), c.all.firstLine), advice)
}

// overlapRule judges a comparison.
type overlapRule struct {
	mode Overlap
	// banner says that an earlier file begins like this one, so that a short head is no overlap.
	banner bool
	// skippedBefore says that an earlier run has skipped a head, and has imported lines after it.
	skippedBefore bool
}

var (
	errSkippedBefore  = hint.Add(errors.New("it was imported with --overlap skip before"), "pass that again")
	errSkippedLongAgo = hint.Add(errors.New("it was imported with --overlap skip before, but its first lines are not among the newest entries"), "pass a greater --lookback")
)

// skipsHead reports whether the head is left out. With OverlapRefuse, it must be empty.
// The error is for a head that must be neither written nor left out.
func (o overlapRule) skipsHead(head run) (bool, error) {
	switch {
	case o.mode == OverlapKeep:
		return false, nil
	case o.skippedBefore && o.mode != OverlapSkip:
		return false, errSkippedBefore
	case o.skippedBefore && head.length == 0:
		return false, errSkippedLongAgo
	case o.skippedBefore:
		return true, nil
	case o.banner && head.rare < runMax:
		return false, nil
	}
	return head.rare > 0, nil
}

const repetition = "%s: the ledger has the same already, from this log or another; taken for new, and imported"

// warnOfHead names a head that is written. Even lines that a log repeats anyway can be an overlap there.
func (in *input) warnOfHead(head run) {
	if head.length > 0 {
		in.warn(repetition, head)
	}
}

// warnOfLater names the entries after the head that are written again, unless they are likely to be a coincidence.
// With single, it names even one.
func (in *input) warnOfLater(c *comparison, single bool) {
	switch {
	case c.inner.rare > 1 || c.inner.length >= runMax:
		in.warn(repetition, c.inner)
	case c.later > 1 || (c.later == 1 && single):
		in.warn(repetition, c.describeLater())
	}
}
