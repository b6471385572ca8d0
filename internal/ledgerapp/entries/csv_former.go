package entries

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"time"

	"synod/internal/base/sha256hex"
	"synod/internal/base/words"
	"synod/internal/ledgerapp/entries/logfile"
	"synod/internal/ledgerapp/wire"
)

// This file continues the imports of CSV that earlier releases have begun. The ledger knows a file by a digest of its entries,
// so a new way to read a row would make it another file. Releases up to 0.5.0 read CSV literally (logfile.Options), and a
// file that they have begun keeps that reading.

// formerPart is the start of a CSV file that release 0.4.0 has imported as other entries than the file gives now: it
// changed line ends in cells, and repaired malformed rows. The same holds after a run that has set rows aside for want of
// --encoding, in any format. A source's digest cannot say where one reading ends and the other begins.
// So that source stays as it is, and the rest of the file is imported like a file of its own.
type formerPart struct {
	records int
	source  string
	end     wire.Source
	last    wire.Entry
	bad     error // the first row in it that is malformed
	notUTF8 int   // the line of its first row that was set aside, and that --encoding would read now
}

// drop leaves out the records of the part.
func (p formerPart) drop(all iter.Seq2[logfile.Record, error]) iter.Seq2[logfile.Record, error] {
	return func(yield func(logfile.Record, error) bool) {
		count := 0
		for record, err := range all {
			count++
			if (err != nil || count > p.records) && !yield(record, err) {
				return
			}
		}
	}
}

// after returns the options for the rest of an input.
func (o ImportOptions) after(name string, p formerPart) *ImportOptions {
	if p.records == 0 {
		return &o
	}
	if p.bad != nil {
		o.Warn(fmt.Sprintf("%s: an earlier release has imported a row that is refused now, so check its entry: %s", name, p.bad))
	}
	if p.notUTF8 > 0 {
		o.Warn(fmt.Sprintf("%s: an earlier run without --encoding has imported its start, except the rows that are not UTF-8, such as line %d. "+
			"These rows stay left out, so that the others are not stored twice: import them from a new file", name, p.notUTF8))
	}
	if o.Overlap == OverlapKeep { // only its text identifies the part
		o.Warn(fmt.Sprintf("%s: its start is taken for %s that an earlier release has imported, and is skipped. "+
			"If they were another host's, pass --source with this host's name", name, words.Counted(p.end.Sequence, "entry")))
	}
	o.former = p
	o.Source = "import:" + sha256hex.Sum([]byte("after release 0.4.0 "+p.end.Digest+p.source))
	return &o
}

// formerEntry returns the entry that release 0.4.0 made of a record, if it made one.
func (o *ImportOptions) formerEntry(r logfile.Record) (wire.Entry, bool) {
	if r.Former != nil {
		r.Text, r.Fault = r.Former, nil
	}
	e, err := o.entry(r)
	return e, err == nil
}

// sourceSearch collects the sources that an input can continue, while the input is read as an earlier release did.
type sourceSearch struct {
	*Ledger
	log     string       // the value of --source
	names   uint64       // the number of first entries that can name a source
	found   func(uint64) // gets the size of each source that they name
	sources map[wire.Source]string
	longest uint64
	badMax  int // see givesUp; 0 for no limit
	bad     int
}

func (s *sourceSearch) add(source knownFile) {
	if s.sources == nil {
		s.sources = map[wire.Source]string{}
	}
	s.sources[source.state] = source.name
	s.longest = max(s.longest, source.state.Sequence)
}

// lookUp adds the source that the entries up to e name, and reports whether it has entries.
func (s *sourceSearch) lookUp(ctx context.Context, e wire.Entry, after wire.Source) (bool, error) {
	if after.Sequence > s.names {
		return false, nil
	}
	source, err := s.knownFile(ctx, sourceName(s.log, sourceEntry{Entry: e, after: after}))
	if err != nil {
		return false, err
	}
	if source.state.Sequence == 0 {
		s.names = 0
	}
	s.add(source)
	s.found(source.state.Sequence)
	return source.state.Sequence > 0, nil
}

// isOver reports whether no source can have more of the input.
func (s *sourceSearch) isOver(at wire.Source) bool { return at.Sequence >= max(s.longest, s.names) }

// givesUp counts a record that is bad, and reports whether the search ends. An earlier release may be unable to read any
// row of a pipe, such as 1, "x". The search would then hold back all rows until the pipe ends.
func (s *sourceSearch) givesUp(bad logfile.Record, at wire.Source) bool {
	if at.Sequence == 0 && (bad.OnlyLiteral || errors.Is(bad.Fault, logfile.ErrNotUTF8)) {
		s.bad++
	}
	return s.badMax > 0 && s.bad >= s.badMax
}

// findFormerPart reads records as release 0.4.0 did, as far as a source may have them. Faults of the input are left to the import.
func (s sourceSearch) findFormerPart(ctx context.Context, o *ImportOptions, records iter.Seq2[logfile.Record, error]) (formerPart, error) {
	var at formerPart
	differs := false
	for record, err := range records {
		if err != nil || ctx.Err() != nil {
			break
		}
		at.records++
		if at.notUTF8 == 0 && o.Encoding != "" && errors.Is(record.Fault, logfile.ErrNotUTF8) {
			at.notUTF8 = record.Line
		}
		differs = differs || at.notUTF8 > 0 || record.Former != nil || errors.As(record.Fault, new(*logfile.FormatError))
		if at.bad == nil && record.Former != nil && record.Fault != nil {
			at.bad = LineError{record.Line, record.Fault}
		}
		e, ok := o.formerEntry(record)
		if !ok && s.givesUp(record, at.end) {
			break
		}
		if !ok {
			continue
		}
		at.last, at.end = e, at.end.After(e)
		_, err = s.lookUp(ctx, e, at.end)
		if err != nil {
			return formerPart{}, err
		}
		at.source = s.sources[at.end]
		if at.source != "" && !differs {
			return formerPart{}, nil // both readings agree on all that the source has
		}
		if at.source != "" {
			return at, nil
		}
		if s.isOver(at.end) {
			break
		}
	}
	return formerPart{}, ctx.Err()
}

// beganLiterally reports whether a source has an entry of the records that only the literal reading gives. The other
// reading would not find that source again, and would store all rows a second time.
func (s sourceSearch) beganLiterally(ctx context.Context, o *ImportOptions, records iter.Seq2[logfile.Record, error], logged []knownFile) (bool, error) {
	for _, source := range logged {
		s.add(source)
	}
	var at wire.Source
	differs := false
	for record, err := range records {
		if err != nil || ctx.Err() != nil {
			break
		}
		e, err := o.entry(record)
		if err != nil && s.givesUp(record, at) {
			break
		}
		if err != nil {
			continue
		}
		at = at.After(e)
		differs = differs || record.OnlyLiteral
		named, err := s.lookUp(ctx, e, at)
		if err != nil {
			return false, err
		}
		if differs && (named || s.sources[at] != "") {
			return true, nil
		}
		if s.isOver(at) {
			break
		}
	}
	return false, ctx.Err()
}

// findReading returns the options with which an input continues what an earlier release has imported of it. read
// begins at the input's start each time.
func (s sourceSearch) findReading(ctx context.Context, name string, o ImportOptions, logged []knownFile, read func(*ImportOptions) iter.Seq2[logfile.Record, error]) (*ImportOptions, error) {
	s.log = o.Source
	o.literal = true
	if o.Encoding != "" { // the run that has set rows aside may have had OverlapKeep
		for _, source := range logged {
			s.add(source)
		}
	}
	earlier := o
	earlier.Encoding = "" // earlier releases lack it, and have set such rows aside
	part, err := s.findFormerPart(ctx, &o, read(&earlier))
	if err != nil || part.records > 0 || o.Format != FormatCSV {
		return o.after(name, part), err
	}
	literal, err := s.beganLiterally(ctx, &o, read(&o), logged)
	if literal {
		o.Warn(name + ": an earlier release has begun this import, and has stored the spaces around cells, or rows without values. " +
			"The rest of the file is read in the same way, so that no row is stored twice")
	}
	o.literal = literal
	return &o, err
}

// mayReadDifferently reports whether an earlier run can have made other entries of the same text.
func (o *ImportOptions) mayReadDifferently() bool { return o.Format == FormatCSV || o.Encoding != "" }

// loggedSources returns the newest sources of a log, if findReading needs them. Their names do not follow from their text.
func (l *Ledger) loggedSources(ctx context.Context, o *ImportOptions, files int) ([]knownFile, error) {
	if !o.mayReadDifferently() || o.Overlap != OverlapKeep {
		return nil, nil
	}
	g, err := l.openLog(ctx, o, uint64(files)+strayFilesMax) //nolint:gosec // a length
	if err != nil {
		return nil, err
	}
	return g.newest, nil
}

// optionsForFile returns the options for the part of a file that the ledger may lack.
func (l *Ledger) optionsForFile(ctx context.Context, file ImportFile, o ImportOptions, logged []knownFile) (*ImportOptions, error) {
	if !o.mayReadDifferently() {
		return &o, nil
	}
	s := sourceSearch{Ledger: l, names: runMax, found: func(uint64) {}}
	return s.findReading(ctx, file.Name, o, logged, func(o *ImportOptions) iter.Seq2[logfile.Record, error] {
		return o.records(io.NewSectionReader(file.Text, 0, file.Text.Size()))
	})
}

// formerPatience is how long a pipe may take to repeat an earlier import, before the user is told why nothing is written.
const formerPatience = 2 * time.Second

// NewSpool creates a temporary file for the copy of a pipe. remove closes and deletes it.
func NewSpool() (f *os.File, remove func(), err error) {
	f, err = os.CreateTemp("", "synod-import-")
	if err != nil {
		return nil, nil, err
	}
	refused := os.Remove(f.Name()) // at once, so that a kill leaves nothing; Windows refuses
	return f, func() {
		_ = f.Close() // all that was needed has been read
		if refused != nil {
			_ = os.Remove(f.Name()) // nothing more can be done
		}
	}, nil
}

// optionsForPipe is optionsForFile for a pipe. It keeps what it reads in a temporary file, and returns the pipe from its start.
func (l *Ledger) optionsForPipe(ctx context.Context, name string, pipe io.Reader, o ImportOptions) (_ *ImportOptions, _ io.Reader, remove func(), _ error) {
	storesAll := o.Overlap == OverlapKeep && o.Format != FormatCSV // such a pipe continues no source, and must not wait for one
	if storesAll || !o.mayReadDifferently() {
		return &o, pipe, func() {}, nil
	}
	kept, remove, err := NewSpool()
	if err != nil {
		return nil, nil, func() {}, err
	}
	copied := &copyingReader{from: pipe, to: kept}
	read := func(o *ImportOptions) iter.Seq2[logfile.Record, error] {
		return o.records(io.MultiReader(io.NewSectionReader(kept, 0, copied.size), copied))
	}
	var own *ImportOptions
	sizes, done := make(chan uint64, 2), make(chan error, 1)
	// Goroutine: reads the pipe, which nothing can interrupt. It ends at the next record after ctx.
	go func() {
		var err error
		s := sourceSearch{Ledger: l, names: 1, badMax: 1, found: func(entries uint64) { sizes <- entries }}
		if o.Rejects != nil { // an earlier run has then gone on after bad rows
			s.badMax = runMax
		}
		own, err = s.findReading(ctx, name, o, nil, read)
		done <- errors.Join(err, copied.err)
	}()
	var size uint64
	var late <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return nil, nil, remove, ctx.Err()
		case size = <-sizes:
			late = time.After(formerPatience)
		case <-late:
			o.Warn(fmt.Sprintf("%s: an input with the same first row has %s in the ledger; nothing is written before these have come again", name, words.Counted(size, "entry")))
		case err := <-done:
			return own, io.MultiReader(io.NewSectionReader(kept, 0, copied.size), pipe), remove, err
		}
	}
}

// copyingReader is an io.TeeReader that keeps its error: bytes that were not copied would be a gap in the input.
type copyingReader struct {
	from io.Reader
	to   io.Writer
	size int64
	err  error
}

func (c *copyingReader) Read(p []byte) (int, error) {
	n, err := io.TeeReader(c.from, c.to).Read(p)
	c.size += int64(n)
	if err != nil && !errors.Is(err, io.EOF) {
		c.err = err
	}
	return n, err
}
