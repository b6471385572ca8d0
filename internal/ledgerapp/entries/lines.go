package entries

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"

	"synod/internal/base/textfile"
)

// lineMax is the size of a line, in bytes. An export has the contents twice, JSON can spell one
// byte with six, and UTF-16 doubles that.
const lineMax = 32 << 20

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

// lines yields the lines of a text that are not blank. It reads the encodings of textfile.Decode.
func lines(ctx context.Context, r io.Reader) iter.Seq2[line, error] {
	return func(yield func(line, error) bool) {
		in := bufio.NewReader(r)
		s := &splitter{}
		start, err := in.Peek(2)
		if err != nil && !errors.Is(err, io.EOF) {
			yield(line{}, err)
			return
		}
		if string(start) == "\xff\xfe" || string(start) == "\xfe\xff" {
			s.mark = bytes.Clone(start)
			_, _ = in.Discard(2) // they are in the buffer
		}
		scanner := bufio.NewScanner(in)
		scanner.Buffer(make([]byte, 64<<10), lineMax)
		scanner.Split(s.split)
		for scanner.Scan() && scanner.Err() == nil {
			text, err := textfile.Decode(slices.Concat(s.mark, scanner.Bytes()))
			if wrong, ok := errors.AsType[*textfile.EncodingError](err); ok {
				err = LineError{s.number, fmt.Errorf("column %d: %s: %s", wrong.Column, wrong.Found, wrong.Advice)}
			} else if err == nil {
				err = ctx.Err()
			}
			text = bytes.Trim(text, " \t")
			if len(text) == 0 && err == nil {
				continue
			}
			if !yield(line{s.number, text}, err) || err != nil {
				return
			}
		}
		err = scanner.Err()
		if errors.Is(err, bufio.ErrTooLong) {
			err = LineError{s.number + 1, fmt.Errorf("it is longer than %d bytes: want one entry on each line", lineMax)}
		}
		if err != nil {
			yield(line{}, err)
		}
	}
}

// splitter cuts a text at each CR and LF, and counts its lines.
type splitter struct {
	mark     []byte // the byte-order mark of UTF-16; nil for UTF-8
	number   int
	searched int // bytes of the present line
	afterCR  bool
}

func (s *splitter) split(data []byte, atEOF bool) (advance int, token []byte, _ error) {
	width := max(len(s.mark), 1)
	i := s.searched
	for ; i+width <= len(data); i += width {
		unit := rune(data[i])
		if width == 2 && s.mark[0] == 0xff {
			unit |= rune(data[i+1]) << 8
		} else if width == 2 {
			unit = unit<<8 | rune(data[i+1])
		}
		if unit == '\n' || unit == '\r' {
			if !s.afterCR || i > 0 || unit == '\r' {
				s.number++
			}
			s.searched = 0
			s.afterCR = unit == '\r'
			return i + width, data[:i], nil
		}
	}
	s.searched = i
	if !atEOF || len(data) == 0 {
		return 0, nil, nil
	}
	s.number++
	return len(data), data, nil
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
		return LineError{1, errors.New("the file is empty")}
	}
	return do(batch)
}
