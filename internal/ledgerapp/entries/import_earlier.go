package entries

import (
	"cmp"
	"context"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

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
			if d.converted != 0 {
				d.next = fingerprintOf(e)
			}
		}
	}
	return d, nil
}

// checkOtherReading searches the collection before the first entry of a source is written. Any table can have been
// read with other names or another separator. since is a line that is older than the input, or zero. Beyond the usual
// lookback, the search ends there.
func (l *Ledger) checkOtherReading(ctx context.Context, source string, in *input, records iter.Seq2[logfile.Record, error], since fingerprint) error {
	if in.Format != FormatCSV && !in.converted {
		return nil
	}
	im, err := l.openSource(ctx, source) // the search begins at the time of this read
	if err != nil {
		return err
	}
	var d *disputedRows
	var failed error
	hasEmpty, older := false, false
	has := map[fingerprint]bool{}
	err = im.newestLines(ctx, in.onlyCollection(), in.wholeSearch(), func(e wire.Entry, place int) bool {
		if d == nil { // most collections of a first import are empty
			d, failed = in.disputedRows(records)
		}
		exact, values := fingerprintOf(e), outline(e.Contents)
		line := d.lines[fingerprintWith(e, values)]
		switch {
		case exact == d.first || exact == d.converted || exact == d.next:
			has[exact] = true
		case line > 0 && !d.entries[exact]:
			failed = otherReading(fmt.Sprintf("entry %s has the values of line %d with other names, cells or spaces", e.TransactionID, line))
		case d.empty && len(values) > 1 && strings.Trim(values, ",") == "":
			hasEmpty = true
		}
		older = older || (exact == since && !d.entries[exact])
		return failed == nil && (!older || -place < in.Lookback)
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

// logEnd returns the last line that the ledger had of the log's earlier files before this run, or zero. The file is newer.
func (r *resumption) logEnd() fingerprint {
	for _, earlier := range slices.Backward(r.before) {
		if r.file.grows() && earlier.known > 0 {
			return fingerprintOf(earlier.last.Entry)
		}
	}
	return 0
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
	err := r.newestLines(ctx, f.collection, most, func(e wire.Entry, _ int) bool {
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
			if f.Overlap == OverlapKeep {
				advice = "leave this file out from now on, and import its lines from there on with another --source. Name only the files of one log in a command"
			}
			return hint.Add(fmt.Errorf("an earlier run has imported only the start of line %d, at which the file ended then", s.line), advice)
		}
	}
	return err
}
