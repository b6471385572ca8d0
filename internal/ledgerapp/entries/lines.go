package entries

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"

	"synod/internal/ledgerapp/entries/logfile"
)

// lineMax is the size of a line, in bytes.
const lineMax = logfile.RecordMax

// line is a line of a file, in UTF-8, without the space around it.
type line struct {
	number int
	text   []byte
}

// LineError is a fault in a file's text.
type LineError struct {
	number int
	error
}

func (e LineError) Error() string { return fmt.Sprintf("line %d: %s", e.number, e.error) }
func (e LineError) Unwrap() error { return e.error }

var errEmpty = LineError{1, errors.New("the file is empty")}

// lines yields the lines of a text that are not blank. It reads the encodings of textfile.Decode.
func lines(ctx context.Context, r io.Reader) iter.Seq2[line, error] {
	return func(yield func(line, error) bool) {
		for record, err := range logfile.Records(r, logfile.Options{Format: logfile.JSONLines, Finished: true}) {
			if record.Fault != nil {
				err = LineError{record.Line, record.Fault}
			} else if err == nil {
				err = ctx.Err()
			}
			if !yield(line{record.Line, record.Text}, err) || err != nil {
				return
			}
		}
	}
}

// The size of a batch. It stays below the number of uncommitted transactions that a node allows.
const (
	batchMax      = 4096
	batchBytesMax = 8 << 20
)

// inBatches passes lines to do, a limited number at a time.
func inBatches(all iter.Seq2[line, error], do func([]line) error) error {
	var batch []line
	size := 0
	for l, err := range all {
		if err != nil {
			return err
		}
		if len(batch) == batchMax || size >= batchBytesMax {
			if err := do(batch); err != nil {
				return err
			}
			batch = nil
			size = 0
		}
		batch = append(batch, l)
		size += len(l.text)
	}
	if len(batch) == 0 {
		return errEmpty
	}
	return do(batch)
}
