package apply

import (
	"errors"
	"testing"
)

// TestOversizedTransactionIsRefusedWithSizeAndLimit wants a transaction that does not fit into one
// entry to be refused with its size and the limit.
func TestOversizedTransactionIsRefusedWithSizeAndLimit(t *testing.T) {
	f := newFixture()
	for size, want := range map[int]string{
		EntryMax - 1000: "",
		EntryMax:        "the transaction writes 67109070 bytes; the maximum is 67108864",
	} {
		tx := f.store.Begin()
		tx.Put("public:x", []byte("k"), make([]byte, size))
		err := Prepare(tx, [32]byte{}).Refused()
		tx.Release()
		if want == "" && err != nil || want != "" && (!errors.Is(err, ErrTooLarge) || !errors.Is(err, ErrRefused) || err.Error() != want) {
			t.Errorf("%d bytes: %v", size, err)
		}
	}
}
