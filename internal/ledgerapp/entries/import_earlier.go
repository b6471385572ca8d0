package entries

import (
	"cmp"
	"context"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"
	"strings"

	"synod"
	"synod/internal/base/hint"
	"synod/internal/ledgerapp/entries/logfile"
	"synod/internal/ledgerapp/wire"
)

// The ledger knows a file by a digest of its entries. If an earlier release, or a run with other options, has made other
// entries of the same rows, the file seems new, and its rows would be stored twice. This file refuses such an import.

// disputedRows has what another reading of an input would have left in the ledger.
type disputedRows struct {
	lines   map[fingerprint]int  // of the rows, by their outline
	entries map[fingerprint]bool // which these rows give now
	empty   bool                 // it has a row without values, which releases up to 0.5.0 stored

	// Without --encoding, a run has set the converted rows aside, and has stored those around them.
	first, converted, next fingerprint // the first row that is not converted, the first that is, and the next that is not
	convertedLine          int
	firstContents          string
}

// plain leaves what all readings of a row have in common.
var plain = strings.NewReplacer(" ", "", `"`, "", "\r", "", ";", ",", "\t", ",", "|", ",")

// outline returns the values of an entry that a row has become, each with a comma after it. For other entries it is empty.
func outline(contents string) string {
	var text strings.Builder
	in := jsontext.NewDecoder(strings.NewReader(contents))
	for i := 0; ; i++ {
		token, err := in.ReadToken()
		switch {
		case err == nil && token.Kind() == '}':
			return plain.Replace(text.String())
		case err != nil || (i == 0) != (token.Kind() == '{') || (i > 0 && token.Kind() != '"'):
			return ""
		case i > 0 && i%2 == 0:
			text.WriteString(token.String() + ",")
		}
	}
}

func fingerprintWith(e wire.Entry, contents string) fingerprint {
	e.Contents = contents
	return fingerprintOf(e)
}

func (in *input) disputedRows(records iter.Seq2[logfile.Record, error]) (*disputedRows, error) {
	d := &disputedRows{lines: map[fingerprint]int{}, entries: map[fingerprint]bool{}}
	for r, err := range records {
		if err != nil {
			return d, in.ended(err)
		}
		e, bad := in.entry(r)
		switch {
		case errors.Is(bad, logfile.ErrEmptyRow):
			d.empty = true
		case in.Format != FormatCSV || len(d.entries) >= LookbackDefault:
		case bad != nil:
			d.lines[fingerprintWith(e, plain.Replace(string(r.Raw)+","))] = r.Line
		default:
			d.lines[fingerprintWith(e, outline(e.Contents))] = r.Line
			d.entries[fingerprintOf(e)] = true
		}
		switch {
		case bad != nil:
		case r.Converted && d.converted == 0:
			d.converted, d.convertedLine = fingerprintOf(e), r.Line
		case !r.Converted && d.next == 0:
			d.first = cmp.Or(d.first, fingerprintOf(e))
			d.firstContents = cmp.Or(d.firstContents, e.Contents)
			if d.converted != 0 {
				d.next = fingerprintOf(e)
			}
		}
	}
	return d, nil
}

// reach says how far a search must go back, even beyond the lookback: to a transaction, and on over a number of the
// caller's lines. Its zero value is the whole collection.
type reach struct {
	seqno synod.SeqNo
	lines uint64

	// isWhole is asked at the end of that, if the collection has older lines.
	isWhole func(context.Context, *disputedRows) (bool, error)
}

// covers reports whether the search must go on to a line, and counts that line.
func (r *reach) covers(s storedLine) bool {
	switch {
	case s.id.SeqNo > r.seqno:
	case r.lines == 0:
		return false
	case s.other == "":
		r.lines--
	}
	return true
}

// reach spares a new file the search of the whole collection. An earlier import of the file has a source: one of
// the file's log, or one that its first entry names.
func (r *resumption) reach() reach {
	if r.suspect.name == "" {
		return reach{seqno: math.MaxUint64, isWhole: r.hasOtherSource}
	}
	return reach{seqno: r.suspect.seqno, lines: r.suspect.state.Sequence, isWhole: r.hasOtherSource}
}

// hasOtherSource reports whether an import has begun with an entry that any reading makes the file's first.
func (r *resumption) hasOtherSource(ctx context.Context, d *disputedRows) (bool, error) {
	starts, err := r.file.otherStarts(ctx)
	if err != nil {
		return false, err
	}
	if d.first != 0 && !slices.Contains(starts, d.firstContents) {
		starts = append(starts, d.firstContents)
	}
	for _, contents := range starts {
		first := r.file.opening
		first.Contents = contents
		im, err := r.sourceFrom(ctx, first)
		if err != nil {
			return false, err
		}
		rest, err := im.openRemainder(ctx)
		if err != nil {
			return false, err
		}
		if im.committed.Sequence > 0 || rest.isBegun() {
			return true, nil
		}
	}
	return false, nil
}

// otherStarts returns the contents with which other readings of a table begin.
func (f *importFile) otherStarts(ctx context.Context) ([]string, error) {
	if f.Format != FormatCSV {
		return nil, nil
	}
	text, options, err := f.unpack(f.text.reader(ctx))
	if err != nil {
		return nil, err
	}
	return logfile.FirstEntries(text, options, f.opening.line)
}

// checkOtherReading searches the collection before the first entry of a source is written. Any table can have been
// read with other names or another separator.
func (l *Ledger) checkOtherReading(ctx context.Context, source string, in *input, records iter.Seq2[logfile.Record, error], far reach) error {
	if in.Format != FormatCSV && !in.converted {
		return nil
	}
	im, err := l.openSource(ctx, source) // the search begins at the time of this read
	if err != nil {
		return err
	}
	var d *disputedRows
	var failed error
	hasEmpty, whole := false, false
	has := map[fingerprint]bool{}
	err = im.eachStored(ctx, in, in.onlyCollection(), func(s storedLine) bool {
		if d == nil { // most collections of a first import are empty
			d, failed = in.disputedRows(records)
		}
		if failed != nil || !s.within(in.wholeSearch()) {
			return false
		}
		covered := far.covers(s)
		if !whole && !covered && !s.within(in.Lookback) {
			whole, failed = far.isWhole(ctx, d)
			if !whole {
				return false
			}
		}
		line := d.lines[s.values]
		switch {
		case s.exact == d.first || s.exact == d.converted || s.exact == d.next:
			has[s.exact] = true
		case line > 0 && !d.entries[s.exact]:
			failed = otherReading(fmt.Sprintf("entry %s has the values of line %d with other names, cells or spaces", s.id, line))
		case d.empty && s.empty:
			hasEmpty = true
		}
		return failed == nil
	})
	switch {
	case err != nil || failed != nil || d == nil:
		return cmp.Or(err, failed)
	case has[d.first] && hasEmpty:
		return otherReading("the ledger has its first row, and a row without values, which is left out now")
	case has[d.first] && has[d.next] && !has[d.converted]:
		return otherReading(fmt.Sprintf("the ledger has the lines around line %d, which a run without --encoding sets aside", d.convertedLine))
	}
	return nil
}

func otherReading(sign string) error {
	return hint.Add(fmt.Errorf("an earlier release, or a run with other options, may have imported it already: %s", sign),
		"continue with the release and the options that began this import, or put the rows that the ledger lacks into a new file. "+
			"To store all rows again, pass another --collection or --tag")
}

// checkCutLine refuses a file of which an earlier run has taken a half-written line for whole. s is the file's entry
// at the end of the source that the importer has open, or its first entry.
func (r *resumption) checkCutLine(ctx context.Context, s sourceEntry, most int) error {
	f := r.file
	if f.wholeFiles() || f.Format == FormatJSONArray || f.Overlap == OverlapAppend {
		return nil
	}
	var cuts []sourceEntry
	err := r.newestLines(ctx, f.collection, most, func(e wire.Entry) bool {
		start := e.Contents
		if f.Format == FormatCSV {
			start = strings.TrimSuffix(start, `"}`)
		}
		if e.Contents != s.Contents && strings.HasPrefix(s.Contents, start) {
			cut := s
			cut.Contents = e.Contents
			cut.after = s.before.After(cut.Entry)
			cuts = append(cuts, cut)
		}
		return len(cuts) < runMax
	})
	for _, cut := range cuts {
		source := knownFile{state: r.committed}
		if err == nil && s.after.Sequence == 1 { // the line has named its source
			source, err = r.knownFile(ctx, sourceName(f.Source, cut))
		}
		if source.state == cut.after {
			advice := "put the lines from there on into a new file, and import a file that grows with --overlap keep. If this is another file, pass --overlap append"
			return hint.Add(fmt.Errorf("an earlier run has imported only the start of line %d, at which the file ended then", s.line), advice)
		}
	}
	return err
}
