package cose

import (
	"fmt"
	"maps"
	"slices"
)

// PrepareUser does the same as PrepareGov, for a user's message with any protected headers. Their
// values are strings, byte strings, booleans or integers.
func PrepareUser(alg int64, kid string, headers map[string]any, payload []byte) (tbs []byte, assemble func(sig []byte) []byte, err error) {
	b := appendMap(nil, 2+len(headers))
	b = appendInt(appendInt(b, labelAlg), alg)
	b = appendBytes(appendInt(b, labelKID), []byte(kid))
	for _, label := range slices.Sorted(maps.Keys(headers)) {
		b = appendText(b, label)
		switch v := headers[label].(type) {
		case string:
			b = appendText(b, v)
		case []byte:
			b = appendBytes(b, v)
		case bool:
			b = appendBool(b, v)
		case int:
			b = appendInt(b, int64(v))
		case int64:
			b = appendInt(b, v)
		case uint64:
			b = appendHead(b, majorUint, v)
		default:
			return nil, nil, fmt.Errorf("protected header %q is a %T: want string, []byte, bool, int, int64 or uint64", label, v)
		}
	}
	tbs = append(sigStructure(b, len(payload)), payload...)
	return tbs, func(sig []byte) []byte { return appendMessage(nil, b, emptyMap(), attached(payload), sig) }, nil
}
