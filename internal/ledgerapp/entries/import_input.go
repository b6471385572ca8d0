package entries

import (
	"errors"
	"fmt"
	"io"
	"iter"
	"runtime"

	"synod/internal/base/hint"
	"synod/internal/ledgerapp/entries/logfile"
	"synod/internal/ledgerapp/wire"
)

// input turns the records of a file or pipe into entries, and notes what the user must be told.
type input struct {
	*ImportOptions
	name    string // for messages
	rotated bool   // its log grows, but in a later file

	end        wire.Source // after all entries that were admitted
	lineEnded  wire.Source // after those that have a line end
	badInRow   int         // bad records since the last entry
	rejected   uint64
	unfinished *logfile.UnfinishedError
	exported   bool // a line has a transaction ID
	attributed bool // a line has a writer
	converted  bool // a line is in the code page
}

// parsed is a record with its entry, or with the reason why it has none.
type parsed struct {
	logfile.Record
	entry wire.Entry
	err   error
}

// sourceEntry is an entry of an input, with the state of its source.
type sourceEntry struct {
	wire.Entry
	line          int
	record        int // counted from 1; only in files
	before, after wire.Source
}

// chain makes entries the next ones of a source, and returns the state after them.
func chain(at wire.Source, entries []sourceEntry) wire.Source {
	for i := range entries {
		entries[i].before = at
		at = at.After(entries[i].Entry)
		entries[i].after = at
	}
	return at
}

// unpack returns the text of r, and how to read it. Nobody adds to a line of a gzip file that is whole. But a program
// can still end the last line of a rotated file, so that line is never stored. Nor can it wait, because nobody may ever end it.
func (in *input) unpack(r io.Reader) (io.Reader, logfile.Options, error) {
	text, compressed, err := logfile.Unpack(r)
	if err == nil && !in.wholeFiles() {
		err = logfile.SkipNULs(text)
	}
	page, _ := logfile.FindCodePage(in.Encoding) // Check has reported a wrong name
	return text, logfile.Options{
		Format: formats[in.Format], CodePage: page, Table: in.Table,
		Finished: !in.grows() || in.rotated || compressed, WantsLineEnd: in.rotated && !compressed,
	}, err
}

// records yields the records of r.
func (in *input) records(r io.Reader) iter.Seq2[logfile.Record, error] {
	text, options, err := in.unpack(r)
	if err != nil {
		return func(yield func(logfile.Record, error) bool) { yield(logfile.Record{}, err) }
	}
	return logfile.Records(text, options)
}

// recordBatch is a limited number of records.
type recordBatch struct {
	records []logfile.Record
	size    int
}

func (b *recordBatch) add(r logfile.Record) {
	b.records = append(b.records, r)
	b.size += max(len(r.Raw), len(r.Text))
}

func (b *recordBatch) full() bool { return len(b.records) == batchMax || b.size >= batchBytesMax }

func (o *ImportOptions) parse(records []logfile.Record) []parsed {
	all := make([]parsed, len(records))
	_, _ = inParallel(len(all), runtime.GOMAXPROCS(0), func(i int) error { // each keeps its own error
		all[i].Record = records[i]
		all[i].entry, all[i].err = o.entry(records[i])
		return nil
	})
	return all
}

// admit returns the entries of the next records, and sets bad records aside. After an error, it
// returns the entries before it, unless the error casts doubt on these too.
func (in *input) admit(records []logfile.Record) ([]sourceEntry, error) {
	var entries []sourceEntry
	for _, p := range in.parse(records) {
		if p.Warning != "" {
			in.warn("%s", p.Warning)
		}
		in.converted = in.converted || p.Converted
		switch {
		case p.err == nil:
			entries = append(entries, sourceEntry{Entry: p.entry, line: p.Line})
			in.end = chain(in.end, entries[len(entries)-1:])
			if !p.Unended {
				in.lineEnded = in.end
			}
			in.badInRow = 0
			in.exported = in.exported || p.entry.TransactionID != ""
			in.attributed = in.attributed || p.entry.Writer != ""
		case errors.Is(p.err, errManifest):
			in.exported = true
		case errors.Is(p.err, logfile.ErrRepeatedHeader), errors.Is(p.err, logfile.ErrEmptyRow):
		case errors.As(p.err, new(*logfile.FormatError)):
			return nil, p.err
		case in.Rejects == nil:
			return entries, in.badLine(p.Record, p.err, in.end.Sequence == 0)
		default:
			if err := in.reject(p); err != nil {
				return entries, err
			}
		}
	}
	return entries, in.Rejects.sync()
}

// rejectsNamedMax is the number of an input's bad lines that get a warning each.
const rejectsNamedMax = 10

func (in *input) reject(p parsed) error {
	in.rejected++
	in.badInRow++
	// The entries before a line stay the same if its file is renamed, compressed or grows.
	place := fmt.Sprintf("%q %s %d", in.Source, in.end.Digest, in.badInRow)
	added, err := in.Rejects.add(in.name, place, p.Record, p.err)
	if added && in.rejected <= rejectsNamedMax {
		in.warn("%s set aside: %s", linesWithVerb(p.Line, p.LastLine, "is", "are"), p.err)
	}
	return err
}

// linesWithVerb returns words such as "line 2 is" or "lines 2 to 4 are".
func linesWithVerb(first, last int, singular, plural string) string {
	if last > first {
		return fmt.Sprintf("lines %d to %d %s", first, last, plural)
	}
	return fmt.Sprintf("line %d %s", first, singular)
}

// ended takes the error with which the records have ended, and returns it if it is a failure.
func (in *input) ended(err error) error {
	unfinished, ok := errors.AsType[*logfile.UnfinishedError](err)
	wrongFormat := errors.As(err, new(*logfile.FormatError))
	switch {
	case ok && in.wholeFiles() && errors.Is(err, logfile.ErrNoLineEnd):
		return hint.Add(err, "if it is whole, pass --finished")
	case ok && in.wholeFiles():
		return hint.Add(err, logHint)
	case ok && in.grows() && (!in.rotated || errors.Is(err, logfile.ErrCutOff)): // a rotated file may be being compressed
		in.unfinished = unfinished
		return nil
	case ok && !in.Finished && !in.rotated:
		return hint.Add(err, growsHint)
	case errors.Is(err, logfile.ErrNotUTF8):
		return hint.Add(err, encodingHint)
	case wrongFormat && in.Format != FormatCSV:
		return hint.Add(err, formatsHint)
	}
	return err
}

// previewMax is the number of entries that the user sees before the first import of a table.
const previewMax = 3

// preview shows entries that are about to be written after a state of their source, if they are its first ones.
func (in *input) preview(at wire.Source, entries []sourceEntry) error {
	if in.Preview == nil || in.Format != FormatCSV || at.Sequence > 0 {
		return nil
	}
	var contents []string
	for _, s := range entries[:min(len(entries), previewMax)] {
		contents = append(contents, s.Contents)
	}
	return in.Preview(in.name, contents)
}

func (in *input) warn(format string, a ...any) {
	in.Warn(in.name + ": " + fmt.Sprintf(format, a...))
}

// result tells the user what was left out, and returns the result for a number of written entries.
func (in *input) result(source string, written uint64) Imported {
	r := Imported{Imported: written, Skipped: in.end.Sequence - written, Source: source, Rejected: in.rejected}
	if in.unfinished != nil {
		r.WaitingLine = in.unfinished.Line
		advice := ""
		if errors.Is(in.unfinished, logfile.ErrNoLineEnd) {
			advice = ". If it is whole, pass --finished"
		}
		lines := linesWithVerb(in.unfinished.Line, in.unfinished.LastLine, "waits", "wait")
		in.warn("%s for the next run: %s%s", lines, in.unfinished.Reason, advice)
	}
	if in.exported && written > 0 {
		in.Warn("the entries have new transaction IDs and receipts; those in the file were neither verified nor stored")
	}
	if in.attributed && written > 0 {
		in.Warn("the writers and times in the file are not kept: the new entries have you as their writer, and the time of this import")
	}
	return r
}
