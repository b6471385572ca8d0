package entries

import (
	"context"
	"errors"
	"hash/maphash"
	"io"
	"iter"
	"slices"
	"time"

	"synod/internal/base/hint"
	"synod/internal/base/progress"
	"synod/internal/ledgerapp/entries/logfile"
	"synod/internal/ledgerapp/wire"
)

// importFile is an input that can be read again.
type importFile struct {
	input
	text     *steadyFile
	modified time.Time

	// Set by validate:
	first      []sourceEntry // the first runMax entries, without their contents; they name the source
	last       sourceEntry
	novel      []uint64    // the numbers of the first innerRunMax entries that equal no earlier one
	opening    sourceEntry // the first entry
	collection string      // of all entries; empty if they have several
	oneArray   bool        // the only entry is a JSON array
}

// errEnough ends a pass over a file early.
var errEnough = errors.New("enough was read")

// eachRecordBatch passes the records after the first ones to do, with the number of those before them.
func (f *importFile) eachRecordBatch(ctx context.Context, skip int, do func(before int, _ []logfile.Record) error) error {
	size := f.text.Size()
	in := progress.Begin(ctx, "checking the file", size).Reader(f.text.reader(ctx))
	var batch recordBatch
	var ended error
	count := 0
	for record, err := range f.records(in) {
		ended = err
		if err != nil {
			break
		}
		if batch.full() {
			if err := do(count-len(batch.records), batch.records); err != nil {
				return err
			}
			batch = recordBatch{}
		}
		count++
		if count > skip {
			batch.add(record)
		}
		if err := ctx.Err(); err != nil {
			return err
		}
	}
	if err := f.ended(ended); err != nil {
		return err
	}
	return do(count-len(batch.records), batch.records)
}

// allRecords reads the file only when its records are asked for.
func (f *importFile) allRecords(ctx context.Context) iter.Seq2[logfile.Record, error] {
	return func(yield func(logfile.Record, error) bool) { f.records(f.text.reader(ctx))(yield) }
}

// validate checks the whole file.
func (f *importFile) validate(ctx context.Context) error {
	seen := map[fingerprint]bool{}
	err := f.eachRecordBatch(ctx, 0, func(_ int, records []logfile.Record) error {
		entries, err := f.admit(records)
		for _, s := range entries {
			f.oneArray = len(f.first) == 0 && f.jsonLines() && f.Format != FormatEntries && s.Contents[0] == '['
			if len(f.first) == 0 {
				f.opening = s
				f.collection = s.CollectionID
			}
			if s.CollectionID != f.collection {
				f.collection = ""
			}
			f.last = s
			if len(seen) < innerRunMax && !seen[fingerprintOf(s.Entry)] {
				seen[fingerprintOf(s.Entry)] = true
				f.novel = append(f.novel, s.after.Sequence)
			}
			if len(f.first) < runMax {
				s.Contents = ""
				f.first = append(f.first, s)
			}
		}
		return err
	})
	empty := f.end.Sequence == 0 && f.rejected == 0 && !f.exported
	if err == nil && empty && f.wholeFiles() {
		return hint.Add(errEmpty, logHint)
	}
	return err
}

// different returns how many different entries are among the file's first ones, but at most innerRunMax.
func (f *importFile) different(upTo wire.Source) int {
	count, _ := slices.BinarySearch(f.novel, upTo.Sequence+1)
	return count
}

// cutOff reports whether the file is gzip data that is still being written.
func (f *importFile) cutOff() bool {
	return f.unfinished != nil && errors.Is(f.unfinished, logfile.ErrCutOff)
}

// eachBatch passes the entries after a number of records to do, until it returns errEnough. The file
// must have been validated.
func (f *importFile) eachBatch(ctx context.Context, skip int, do func([]sourceEntry) error) error {
	err := f.eachRecordBatch(ctx, skip, func(before int, records []logfile.Record) error {
		var entries []sourceEntry
		for i, p := range f.parse(records) {
			if p.err == nil {
				entries = append(entries, sourceEntry{Entry: p.entry, line: p.Line, record: before + i + 1})
			}
		}
		if len(entries) == 0 {
			return nil
		}
		return do(entries)
	})
	if errors.Is(err, errEnough) {
		return nil
	}
	return err
}

// readAs reads as many entries as a source has, after a number of records, and returns the last one.
// They are the source's entries if its field after equals the source.
func (f *importFile) readAs(ctx context.Context, skip int, source wire.Source) (last sourceEntry, _ error) {
	err := f.eachBatch(ctx, skip, func(entries []sourceEntry) error {
		entries = entries[:min(uint64(len(entries)), source.Sequence-last.after.Sequence)]
		chain(last.after, entries)
		last = entries[len(entries)-1]
		if last.after.Sequence == source.Sequence {
			return errEnough
		}
		return nil
	})
	return last, err
}

// steadyFile gives each reader the bytes that the first one got, or an error. A log can be truncated
// and written again during an import, and its new lines must not continue the source of the old ones.
type steadyFile struct {
	*io.SectionReader
	sums []uint64 // of each block
}

const blockSize = 1 << 20

var errChanged = hint.Add(errors.New("it was changed during the import"), "if it was rotated, run the command again, also for the rotated file")

func (f *steadyFile) reader(ctx context.Context) io.Reader {
	return &steadyReader{ctx: ctx, file: f, buffer: make([]byte, min(blockSize, f.Size()))}
}

type steadyReader struct {
	ctx    context.Context //nolint:containedctx // Read has no parameter for it
	file   *steadyFile
	block  int // the next one
	buffer []byte
	unread []byte
}

func (r *steadyReader) Read(p []byte) (int, error) {
	if len(r.unread) == 0 {
		if err := r.fill(); err != nil {
			return 0, err
		}
	}
	n := copy(p, r.unread)
	r.unread = r.unread[n:]
	return n, nil
}

func (r *steadyReader) fill() error {
	f := r.file
	offset := int64(r.block) * blockSize
	if offset >= f.Size() {
		return io.EOF
	}
	block := r.buffer[:min(blockSize, f.Size()-offset)]
	n, err := f.ReadAt(block, offset)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	sum := maphash.Bytes(seed, block)
	if r.block == len(f.sums) {
		f.sums = append(f.sums, sum)
	}
	if n < len(block) || sum != f.sums[r.block] {
		return errChanged
	}
	r.block++
	r.unread = block
	return r.ctx.Err()
}
