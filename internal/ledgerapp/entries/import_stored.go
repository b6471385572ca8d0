package entries

import (
	"context"
	"iter"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"synod"
	"synod/internal/ledgerapp/wire"
)

// This file reads the lines that a collection has, the newest first. A search sees the collection as it was when the
// importer read its source. Later entries could be those that a second importer has added to the same source.

// depth says how far back a line is.
type depth struct {
	place int   // 0 for the newest line, and less for older ones
	size  int64 // of the newer lines
}

// within reports whether a lookback of most lines covers the depth.
func (p depth) within(most int) bool {
	return -p.place < most && p.size/lookbackBytes <= int64(most)
}

// pass yields an entry, and moves p beyond it. A pack, which an export can have, is followed by its lines from the last one.
func (p *depth) pass(e wire.Entry) iter.Seq2[wire.Entry, depth] {
	return func(yield func(wire.Entry, depth) bool) {
		lines, _ := wire.PackLines(e.Contents)
		if len(lines) == 0 {
			lines = []string{e.Contents}
		} else if !yield(e, *p) {
			return
		}
		for _, text := range slices.Backward(lines) {
			e.Contents = text
			at := *p
			p.place--
			p.size += int64(len(text))
			if !yield(e, at) {
				return
			}
		}
	}
}

// listBackwards passes the entries of a collection, or of all, to do. from may be zero.
func (l *Ledger) listBackwards(ctx context.Context, collection string, from, to synod.TxID, do func(wire.Entry) (more bool)) error {
	query := url.Values{"order": {"desc"}, "maxpagesize": {strconv.Itoa(wire.PageMax)}, "toTransactionId": {to.String()}}
	if !from.IsZero() {
		query.Set("fromTransactionId", from.String())
	}
	if collection == "" {
		query.Set("allCollections", "true")
	} else {
		query.Set("collectionId", collection)
	}
	return l.Pages(ctx, query, func(page []wire.Entry) (bool, error) {
		for _, e := range page {
			if !do(e) {
				return false, nil
			}
		}
		return true, nil
	})
}

// unlessGone takes it for the end of a list if the horizon has passed its next page.
func unlessGone(err error) error {
	if isGone(err) {
		return nil
	}
	return err
}

// newestLines passes up to most lines to do, until do returns false.
func (im *importer) newestLines(ctx context.Context, collection string, most int, do func(wire.Entry) (more bool)) error {
	var next depth
	return unlessGone(im.listBackwards(ctx, collection, synod.TxID{}, im.readAt, func(e wire.Entry) bool {
		for line, at := range next.pass(e) {
			if !at.within(most) || !do(line) {
				return false
			}
		}
		return next.within(most)
	}))
}

// storedLine is what a comparison needs of a line in the ledger.
type storedLine struct {
	depth
	id     synod.TxID
	length int64
	other  string // its writer, unless that is the caller
	exact  fingerprint
	values fingerprint // of its outline, if the input is a table
	empty  bool        // it is a row without values
}

// storedLinesOf returns the lines of an entry, and moves next beyond them.
func (l *Ledger) storedLinesOf(e wire.Entry, next *depth, format Format) (lines []storedLine) {
	id, _ := synod.ParseTxID(e.TransactionID)
	other := ""
	if !l.isOwn(e.Writer) {
		other = e.Writer
	}
	for line, at := range next.pass(e) {
		s := storedLine{depth: at, id: id, length: int64(len(line.Contents)), other: other, exact: fingerprintOf(line)}
		if format == FormatCSV {
			values := outline(line.Contents)
			s.values = fingerprintWith(line, values)
			s.empty = len(values) > 1 && strings.Trim(values, ",") == ""
		}
		lines = append(lines, s)
	}
	return lines
}

// lineCache has the newest lines of a collection, so that all searches of a command read them only once.
type lineCache struct {
	collection string
	readAt     synod.SeqNo
	lines      []storedLine // of whole entries, without a gap. Only those of the last entry can be beyond the lookback
	ended      bool         // the collection has no older ones
}

// updateCache adds the entries that were written since the last search, and drops those that are too old now.
func (im *importer) updateCache(ctx context.Context, in *input, collection string) error {
	old := *in.cache
	*in.cache = lineCache{collection: collection, readAt: im.readAt.SeqNo}
	if old.collection != collection || old.readAt > im.readAt.SeqNo || len(old.lines) == 0 {
		return nil
	}
	var lines []storedLine
	var next depth
	joined := false
	err := im.listBackwards(ctx, collection, old.lines[0].id, im.readAt, func(e wire.Entry) bool {
		joined = seqnoOf(e.TransactionID) == old.lines[0].id.SeqNo
		if !joined {
			lines = append(lines, im.storedLinesOf(e, &next, in.Format)...)
		}
		return !joined && lines[len(lines)-1].within(in.Lookback)
	})
	if joined {
		for i := range old.lines {
			old.lines[i].place += next.place
			old.lines[i].size += next.size
		}
		lines = slices.Insert(old.lines, 0, lines...)
	}
	kept := min(1, len(lines))
	for kept < len(lines) && (lines[kept-1].within(in.Lookback) || lines[kept-1].id == lines[kept].id) {
		kept++
	}
	in.cache.lines = lines[:kept]
	in.cache.ended = joined && old.ended && kept == len(lines)
	return unlessGone(err)
}

// eachStored passes the lines of a collection to do, until do returns false.
func (im *importer) eachStored(ctx context.Context, in *input, collection string, do func(storedLine) (more bool)) error {
	err := im.updateCache(ctx, in, collection)
	if err != nil {
		return err
	}
	cache := in.cache
	passAll := func(lines []storedLine) bool {
		return !slices.ContainsFunc(lines, func(s storedLine) bool { return !do(s) })
	}
	if !passAll(cache.lines) || cache.ended {
		return nil
	}
	var last storedLine
	var next depth
	to := im.readAt
	if len(cache.lines) > 0 {
		last = cache.lines[len(cache.lines)-1]
		next = depth{last.place - 1, last.size + last.length}
		to = last.id
	}
	more, caches := true, true
	err = im.listBackwards(ctx, collection, synod.TxID{}, to, func(e wire.Entry) bool {
		if seqnoOf(e.TransactionID) == last.id.SeqNo { // the list begins with the last entry of the cache
			return true
		}
		lines := im.storedLinesOf(e, &next, in.Format)
		caches = len(cache.lines) == 0 || cache.lines[len(cache.lines)-1].within(in.Lookback)
		if caches {
			cache.lines = append(cache.lines, lines...)
		}
		more = passAll(lines)
		return more
	})
	cache.ended = err == nil && more && caches
	return unlessGone(err)
}
