package wire

import "synod/internal/base/jsonwalk"

// HasMoreValues reports whether valid JSON has more than most keys and values, at any depth. It allocates
// nothing. Call it before a list is decoded: its elements can need a hundred times the size of their text.
func HasMoreValues(text []byte, most int) bool {
	if len(text) <= most {
		return false
	}
	w := jsonwalk.New(text)
	for count := 0; count <= most; {
		switch w.Peek() {
		case 0:
			return false
		case '}', ']':
			w.More()
			continue
		case '{', '[':
			w.Enter()
		default:
			w.Value()
		}
		count++
	}
	return true
}
