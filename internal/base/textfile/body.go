package textfile

import "bytes"

// JSONBody returns the JSON body of a request as UTF-8 without a byte-order mark; see Decode. A body
// that begins like plain UTF-8 is returned unchanged and unchecked, so that usual requests cost nothing.
func JSONBody(b []byte) ([]byte, error) {
	if len(b) < 2 {
		return b, nil
	}
	// JSON begins with an ASCII character, which has a zero byte in UTF-16 and UTF-32.
	wide := b[0] == 0 || b[1] == 0
	if wide || b[0] == 0xFE || b[0] == 0xFF || bytes.HasPrefix(b, []byte(mark)) {
		return Decode(b)
	}
	return b, nil
}
