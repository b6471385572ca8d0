package js

import "encoding/binary"

// asciiView returns the characters of a flat string if they are ASCII, and so are their own UTF-8. JS_ToCStringLen
// returns the same address, but looks at one byte at a time: that was over a third of a response of 100 kB.
func (v *vm) asciiView(x value) (p int32, view []byte, ok bool) {
	if tagOf(x) != tagString {
		return 0, nil, false
	}
	mem, at := v.g.Memory(), int32(x) //nolint:gosec // a value has its pointer in the lower 32 bits
	length := getUint32(mem, at+stringLength)
	if length&stringIsWide != 0 || getUint32(mem, at+stringFlags)&stringKindMask != 0 {
		return 0, nil, false
	}
	p = at + stringCharacters
	view = mem[p:][:length]
	return p, view, isASCII(view)
}

// newStringAt makes a string of n bytes of UTF-8, which two zero bytes follow. JS_NewStringLen looks at one byte at a
// time too. So ASCII is copied as half as many wide characters, and the new string then gets its true length and width.
func (v *vm) newStringAt(p, n int32) value {
	if n == 0 || !isASCII(v.g.Memory()[p:][:n]) {
		return v.g.NewStringLen(v.ctx, p, n)
	}
	x := v.g.NewStringUTF16(v.ctx, p, n/2+1) // with a zero byte
	if !isException(x) {
		v.setWord(int32(x)+stringLength, uint32(n)) //nolint:gosec // a value has its pointer in the lower 32 bits
	}
	return x
}

func isASCII(b []byte) bool {
	var all uint64
	for ; len(b) >= 32; b = b[32:] {
		all |= binary.LittleEndian.Uint64(b) | binary.LittleEndian.Uint64(b[8:])
		all |= binary.LittleEndian.Uint64(b[16:]) | binary.LittleEndian.Uint64(b[24:])
	}
	for _, c := range b {
		all |= uint64(c)
	}
	return all&0x8080808080808080 == 0
}
