package cose

// The append functions write one CBOR item each, in its shortest form.

func appendHead(dst []byte, major byte, n uint64) []byte {
	major <<= 5
	switch {
	case n < 24:
		return append(dst, major|byte(n))
	case n < 1<<8:
		return append(dst, major|24, byte(n))
	case n < 1<<16:
		return append(dst, major|25, byte(n>>8), byte(n)) //nolint:gosec // takes single bytes of the number
	case n < 1<<32:
		return append(dst, major|26, byte(n>>24), byte(n>>16), byte(n>>8), byte(n)) //nolint:gosec // takes single bytes of the number
	default:
		return append(dst, major|27, byte(n>>56), byte(n>>48), byte(n>>40), byte(n>>32), //nolint:gosec // takes single bytes of the number
			byte(n>>24), byte(n>>16), byte(n>>8), byte(n)) //nolint:gosec // takes single bytes of the number
	}
}

func appendInt(dst []byte, v int64) []byte {
	if v < 0 {
		return appendHead(dst, majorNint, uint64(-1-v))
	}
	return appendHead(dst, majorUint, uint64(v))
}

func appendBytes(dst, b []byte) []byte {
	return append(appendHead(dst, majorBytes, uint64(len(b))), b...)
}

func appendText(dst []byte, s string) []byte {
	return append(appendHead(dst, majorText, uint64(len(s))), s...)
}

func appendBool(dst []byte, v bool) []byte {
	if v {
		return append(dst, majorSimple<<5|21)
	}
	return append(dst, majorSimple<<5|20)
}

func appendArray(dst []byte, n int) []byte { return appendHead(dst, majorArray, uint64(n)) } //nolint:gosec // a size is not negative

func appendMap(dst []byte, n int) []byte { return appendHead(dst, majorMap, uint64(n)) } //nolint:gosec // a size is not negative

const cborNull = majorSimple<<5 | 22
