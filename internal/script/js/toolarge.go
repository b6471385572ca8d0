package js

import (
	"fmt"
	"strings"

	"synod"
)

// wroteTooMuch is what a script is told that sets more than a transaction may write.
const wroteTooMuch = "the script writes %d bytes; the maximum for one transaction is %d"

// inputPart is which part of the heap an input must take for a script that runs out of
// memory to have done so because of it: as text, parsed and copied it takes several times
// its size. What is smaller than inputMin never is the reason.
const (
	inputPart = 8
	inputMin  = 64 << 10 // bytes
)

// ReasonOutOfMemory is the text of the exception for a script without memory.
const ReasonOutOfMemory = "InternalError: out of memory"

// TooLarge returns the error response for a request if its script failed only because of too
// much data. Either the script wrote more than one transaction can have, or its input was
// too large for its memory. what names the input, and size is its number of bytes. For
// other failures, TooLarge returns nil.
func TooLarge(reason, what string, size int, limits Limits) *synod.Error {
	before, _, _ := strings.Cut(wroteTooMuch, "%")
	if _, text, ok := strings.Cut(reason, before); ok {
		return synod.Errorf(413, synod.CodeTransactionTooLarge, "Nothing was written: %s%s.", before, text)
	}
	if reason != ReasonOutOfMemory || size < inputMin || int64(size) < limits.HeapBytes/inputPart {
		return nil
	}
	return synod.Errorf(413, synod.CodeInvalidInput,
		"%s has %d bytes: too many for scripts that may use %d bytes of memory (max_heap_bytes of the service's JavaScript options). Send less at a time.",
		what, size, limits.HeapBytes)
}

// tooMuch is what a script is told that has set so many bytes.
func tooMuch(written int) string { return fmt.Sprintf(wroteTooMuch, written, writtenMax) }
