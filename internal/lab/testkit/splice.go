package testkit

import "slices"

// Splice returns a copy of b in which insert replaces up to cut bytes at a position. Any numbers are valid.
//
// A fuzz target for signed input takes these arguments instead of the input. Each process of the fuzzer makes
// its own keys, so a whole message from another process would never have a valid signature.
func Splice(b []byte, at uint16, cut uint8, insert []byte) []byte {
	from := int(at) % (len(b) + 1)
	return slices.Concat(b[:from], insert, b[min(from+int(cut), len(b)):])
}
