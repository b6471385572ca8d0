package entries

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"

	"synod/internal/ledgerapp/entries/logfile"
)

// unprovedMax is the number of bytes that gzip data may give before the next proof verifies. A small file can hold
// a thousand times its size. A part of a complete export has at most 9 MiB, JSON can spell one byte with six, and a
// batch of lines is read ahead.
const unprovedMax = 128 << 20

// unprovedLinesMax is likewise the number of line ends. Even a blank line costs time.
const unprovedLinesMax = 100_000

var errUnproved = fmt.Errorf("the gzip data goes on for more than %d MiB or %d lines without a proof, which no export does", unprovedMax>>20, unprovedLinesMax)

// unpacked is the text of a file that may be compressed.
type unpacked struct {
	text       io.Reader
	compressed bool
	size, ends int // since the last proof
}

func newUnpacked(file io.Reader) (*unpacked, error) {
	text, compressed, err := logfile.Unpack(file)
	return &unpacked{text: text, compressed: compressed}, err
}

// proved notes that a receipt or a manifest has vouched for the text so far.
func (u *unpacked) proved() { u.size, u.ends = 0, 0 }

func (u *unpacked) Read(p []byte) (int, error) {
	if u.compressed && (u.size > unprovedMax || u.ends > unprovedLinesMax) {
		return 0, errUnproved
	}
	n, err := u.text.Read(p)
	u.size += n
	u.ends += bytes.Count(p[:n], []byte("\n")) + bytes.Count(p[:n], []byte("\r"))
	return n, err
}

// lines yields the lines of the text. Damaged gzip data is a fault of the text, as a changed line is.
func (u *unpacked) lines(ctx context.Context) iter.Seq2[line, error] {
	return func(yield func(line, error) bool) {
		next := 1
		for l, err := range lines(ctx, u) {
			unfinished, cutOff := errors.AsType[*logfile.UnfinishedError](err)
			switch {
			case err == nil:
				next = l.number + 1
			case !u.compressed, ctx.Err() != nil, errors.As(err, new(*fs.PathError)), errors.As(err, new(LineError)):
			case cutOff:
				err = LineError{unfinished.Line, unfinished.Reason}
			default:
				err = LineError{next, err}
			}
			if !yield(l, err) {
				return
			}
		}
	}
}
