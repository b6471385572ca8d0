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

// formerPart is the start of a CSV file that release 0.4.0 has imported as other entries than the file gives now: it
// changed line ends in cells, and repaired malformed rows. A source's digest cannot say where one reading ends and the
// other begins. So that source stays as it is, and the rest of the file is imported like a file of its own.
type formerPart struct {
	records int
	source  string
	end     wire.Source
	last    wire.Entry
	bad     error // the first row in it that is malformed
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

// findFormerPart reads an input as release 0.4.0 did, as far as a source may have it. names is the number of first entries
// that can name that source, and found gets the size of each. Faults of the input are left to the import.
func (l *Ledger) findFormerPart(ctx context.Context, in io.Reader, o *ImportOptions, names uint64, found func(entries uint64)) (part formerPart, _ error) {
	sources := map[wire.Source]string{}
	var longest uint64
	var at formerPart
	differs := false
	for record, err := range o.records(in) {
		if err != nil || ctx.Err() != nil {
			break
		}
		at.records++
		differs = differs || record.Former != nil || errors.As(record.Fault, new(*logfile.FormatError))
		if at.bad == nil && record.Former != nil && record.Fault != nil {
			at.bad = LineError{record.Line, record.Fault}
		}
		e, ok := o.formerEntry(record)
		if !ok {
			continue
		}
		at.last, at.end = e, at.end.After(e)
		if at.end.Sequence <= names {
			im, err := l.openSource(ctx, sourceName(o.Source, sourceEntry{Entry: e, after: at.end}))
			if err != nil {
				return part, err
			}
			if im.committed.Sequence == 0 {
				names = 0
			}
			sources[im.committed] = im.source
			longest = max(longest, im.committed.Sequence)
			found(im.committed.Sequence)
		}
		at.source = sources[at.end]
		if at.source != "" && !differs {
			return formerPart{}, nil // both readings agree on all that the source has
		}
		if at.source != "" {
			return at, nil
		}
		if at.end.Sequence >= max(longest, names) {
			break
		}
	}
	return part, ctx.Err()
}

// optionsForFile returns the options for the part of a file that is read as this release does.
func (l *Ledger) optionsForFile(ctx context.Context, file ImportFile, o ImportOptions) (*ImportOptions, error) {
	if o.Format != FormatCSV {
		return &o, nil
	}
	part, err := l.findFormerPart(ctx, io.NewSectionReader(file.Text, 0, file.Text.Size()), &o, runMax, func(uint64) {})
	return o.after(file.Name, part), err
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
	if o.Format != FormatCSV {
		return &o, pipe, func() {}, nil
	}
	kept, remove, err := NewSpool()
	if err != nil {
		return nil, nil, func() {}, err
	}
	copied := &copyingReader{from: pipe, to: kept}
	var part formerPart
	sizes, done := make(chan uint64, 1), make(chan error, 1)
	// Goroutine: reads the pipe, which nothing can interrupt. It ends at the next record after ctx.
	go func() {
		var err error
		part, err = l.findFormerPart(ctx, copied, &o, 1, func(entries uint64) { sizes <- entries })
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
			return o.after(name, part), io.MultiReader(io.NewSectionReader(kept, 0, copied.size), pipe), remove, err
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
