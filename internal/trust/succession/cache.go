package succession

import (
	"bytes"
	"slices"

	"synod/internal/base/memo"
	"synod/internal/crypto/trusted"
)

// A member follows the whole list once for each key in its record, and a keeper twice a second during a recovery.
// Without these caches, each pass would parse and verify all that earlier recoveries have left.
var (
	statements memo.Cache[*Signed]
	lists      memo.Cache[[][]byte]
	services   memo.Cache[trusted.Identity]
	floors     memo.Cache[struct{}]
)

// Parse reads a signed statement. It verifies no signature. Callers share the result, and must not change it.
func Parse(message []byte) (*Signed, error) {
	return statements.Get(message, func() (*Signed, error) {
		return parse(bytes.Clone(message)) // it is verified later, when the caller may have reused its buffer
	})
}

// ParseList reads the response at Path, or a file with it, and returns the messages.
// Callers share the bytes of each message, and must not change them.
func ParseList(response []byte) ([][]byte, error) {
	messages, err := lists.Get(response, func() ([][]byte, error) { return parseList(response) })
	return slices.Clone(messages), err
}
