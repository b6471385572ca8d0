package logfile

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"io"
	"unicode/utf16"
	"unicode/utf8"
)

// notUTF16 stands for half a character. No UTF-8 has this byte, so the record that gets it is bad.
const notUTF16 = 0xff

var errHalfCharacter = errors.New("the file ends within a character")

// asUTF8 converts a text that begins with the byte-order mark of UTF-16.
func asUTF8(r io.Reader) (_ *bufio.Reader, converted bool, _ error) {
	const little, big = "\xff\xfe", "\xfe\xff"
	in := bufio.NewReaderSize(r, bufferSize)
	start, err := peek(in, little, big, mark)
	var order binary.ByteOrder = binary.BigEndian
	switch start {
	case little:
		order = binary.LittleEndian
	case big:
	case little[:1], big[:1], mark[:1], mark[:2]:
		return in, false, cmp.Or(err, errHalfCharacter)
	default:
		return in, false, err
	}
	if next, _ := in.Peek(4); bytes.HasSuffix(next, []byte{0, 0}) { // the next read returns an error again
		return in, false, errors.New("the text is UTF-32: save the file as UTF-8")
	}
	return bufio.NewReaderSize(&fromUTF16{in, order}, bufferSize), true, err
}

type fromUTF16 struct {
	in    *bufio.Reader
	order binary.ByteOrder
}

// Read needs room for one character, which a bufio.Reader that is read by the byte always has.
func (u *fromUTF16) Read(p []byte) (n int, _ error) {
	for n == 0 || (n+utf8.UTFMax <= len(p) && u.in.Buffered() >= 4) {
		size := 2
		b, err := u.in.Peek(size)
		if err == nil && u.order.Uint16(b)&0xfc00 == 0xd800 { // the first half of a pair
			size = 4
			b, err = u.in.Peek(size)
		}
		if len(b) > 0 && errors.Is(err, io.EOF) {
			err = errHalfCharacter
		}
		if err != nil {
			return n, err
		}
		r := rune(u.order.Uint16(b))
		if size == 4 && u.order.Uint16(b[2:])&0xfc00 == 0xdc00 {
			r = utf16.DecodeRune(r, rune(u.order.Uint16(b[2:])))
		}
		if utf16.IsSurrogate(r) {
			p[n] = notUTF16
			n++
			size = 2
		} else {
			n += utf8.EncodeRune(p[n:], r)
		}
		_, _ = u.in.Discard(size) // they are in the buffer
	}
	return n, nil
}
