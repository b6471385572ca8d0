package logfile

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"io"
	"slices"

	"golang.org/x/text/transform"

	"synod/internal/base/textfile"
)

var errHalfCharacter = errors.New("the file ends within a character")

// asUTF8 converts a text that begins with the byte-order mark of UTF-16.
func asUTF8(r io.Reader) (_ *bufio.Reader, converted bool, _ error) {
	const little, big = "\xff\xfe", "\xfe\xff"
	in := bufio.NewReaderSize(r, bufferSize)
	start, err := peek(in, little, big, mark)
	order := textfile.UTF16Order([]byte(start))
	switch {
	case slices.Contains([]string{little[:1], big[:1], mark[:1], mark[:2]}, start):
		return in, false, cmp.Or(err, errHalfCharacter)
	case order == nil:
		return in, false, err
	}
	if next, _ := in.Peek(4); bytes.HasSuffix(next, []byte{0, 0}) { // the next read returns an error again
		return in, false, errors.New("the text is UTF-32: save the file as UTF-8")
	}
	return bufio.NewReaderSize(transform.NewReader(in, fromUTF16{order: order}), bufferSize), true, err
}

// fromUTF16 is textfile.AppendUTF16 as a transform.Transformer.
type fromUTF16 struct {
	transform.NopResetter

	order binary.ByteOrder
}

func (u fromUTF16) Transform(dst, src []byte, atEOF bool) (written, read int, err error) {
	fits := min(len(src), len(dst)/3*2) // two bytes become at most three
	text, rest := textfile.AppendUTF16(dst[:0], src[:fits], u.order)
	switch {
	case fits < len(src):
		err = transform.ErrShortDst
	case len(rest) > 0 && atEOF:
		err = errHalfCharacter
	case len(rest) > 0:
		err = transform.ErrShortSrc
	}
	return len(text), fits - len(rest), err
}
