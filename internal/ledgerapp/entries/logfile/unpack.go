package logfile

import (
	"bufio"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"strings"
)

// ErrCutOff means that compressed data ends too early.
var ErrCutOff = errors.New("the gzip data is cut off, or still being written")

// Unpack returns the text of a log. It decompresses gzip.
func Unpack(r io.Reader) (text *bufio.Reader, compressed bool, _ error) {
	in := bufio.NewReaderSize(r, bufferSize)
	start, err := peek(in, gzipMark)
	if err != nil {
		return nil, false, err
	}
	compressed = start != "" && strings.HasPrefix(gzipMark, start)
	if compressed {
		in = bufio.NewReaderSize(&gunzip{from: in}, bufferSize)
	}
	return in, compressed, nil
}

// SkipNULs drops the NUL bytes that a file begins with if it was truncated under a writer that keeps its position.
func SkipNULs(in *bufio.Reader) error {
	for {
		first, err := in.Peek(1)
		if errors.Is(err, io.EOF) || errors.Is(err, ErrCutOff) {
			return nil // the next read returns the error again
		}
		if err != nil || first[0] != 0 {
			return err
		}
		buffered, _ := in.Peek(in.Buffered())
		zeros := 0
		for zeros < len(buffered) && buffered[zeros] == 0 {
			zeros++
		}
		_, _ = in.Discard(zeros) // they are in the buffer
	}
}

const gzipMark = "\x1f\x8b"

// peek returns the first byte, or as many as the mark has that begins with it. So it does not wait for
// more of a pipe than it must.
func peek(in *bufio.Reader, marks ...string) (string, error) {
	start, err := in.Peek(1)
	for _, mark := range marks {
		if len(start) == 1 && start[0] == mark[0] {
			start, err = in.Peek(len(mark))
		}
	}
	if errors.Is(err, io.EOF) || errors.Is(err, ErrCutOff) {
		err = nil // the next read returns it again
	}
	return string(start), err
}

// gunzip reads all members of a gzip file.
type gunzip struct {
	from   io.Reader
	reader *gzip.Reader
	err    error
}

func (g *gunzip) Read(p []byte) (n int, _ error) {
	if g.reader == nil && g.err == nil {
		g.reader, g.err = gzip.NewReader(g.from)
	}
	if g.err == nil {
		n, g.err = g.reader.Read(p)
	}
	switch {
	case g.err == nil, errors.Is(g.err, io.EOF):
		return n, g.err
	case errors.Is(g.err, io.ErrUnexpectedEOF):
		return n, ErrCutOff
	}
	return n, fmt.Errorf("cannot decompress it: %w", g.err)
}
