package textfile

import (
	"bytes"
	"encoding/binary"
	"unicode/utf16"
	"unicode/utf8"
)

// HalfCharacter is what AppendUTF16 writes for half of a surrogate pair. UTF-8 never has this byte.
const HalfCharacter = 0xff

// UTF16Order returns the byte order of a text that begins with the byte-order mark of UTF-16, or else nil.
func UTF16Order(b []byte) binary.ByteOrder {
	switch {
	case bytes.HasPrefix(b, []byte("\xff\xfe")):
		return binary.LittleEndian
	case bytes.HasPrefix(b, []byte("\xfe\xff")):
		return binary.BigEndian
	}
	return nil
}

// AppendUTF16 converts b to UTF-8, and appends it to text. If b ends within a character, rest has the
// bytes of that character.
//
// The decoder of golang.org/x/text would enter the node. It also turns a damaged or half-written character
// into U+FFFD, which a correct text may have too, so the damage would be signed or stored.
func AppendUTF16(text, b []byte, order binary.ByteOrder) (_, rest []byte) {
	for len(b) >= 2 {
		r := rune(order.Uint16(b))
		size := 2
		if r&0xfc00 == 0xd800 { // the first half of a pair
			if len(b) < 4 {
				break
			}
			pair := utf16.DecodeRune(r, rune(order.Uint16(b[2:])))
			if pair != utf8.RuneError {
				r = pair
				size = 4
			}
		}
		if utf16.IsSurrogate(r) {
			text = append(text, HalfCharacter)
		} else {
			text = utf8.AppendRune(text, r)
		}
		b = b[size:]
	}
	return text, b
}
