package entries

import (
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

var errUnproved = fmt.Errorf("the gzip data goes on for more than %d MiB without a proof, which no export does", unprovedMax>>20)

// unpacked is the text of a file that may be compressed.
type unpacked struct {
	text       io.Reader
	compressed bool
	unproved   int
}

func newUnpacked(file io.Reader) (*unpacked, error) {
	text, compressed, err := logfile.Unpack(file)
	return &unpacked{text: text, compressed: compressed}, err
}

// proved notes that a receipt or a manifest has vouched for the text so far.
func (u *unpacked) proved() { u.unproved = 0 }

func (u *unpacked) Read(p []byte) (int, error) {
	if u.compressed && u.unproved > unprovedMax {
		return 0, errUnproved
	}
	n, err := u.text.Read(p)
	u.unproved += n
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
