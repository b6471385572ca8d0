package jsapp

import (
	"fmt"
	"testing"

	"synod/internal/store/kv"
)

// TestActionsOfOneSecondAllowNoReplay: a user must not push another's action out of the recent ones
// with actions of the same time.
func TestActionsOfOneSecondAllowNoReplay(t *testing.T) {
	r := &Registry{}
	tx := kv.New().Begin()
	defer tx.Release()
	const at, count = 1_750_000_000, recentActionsMax + 10
	for i := range count {
		if err := r.CheckNotReplayed(tx, at, fmt.Append(nil, i)); err != nil {
			t.Fatalf("action %d: got %v, want no error", i, err)
		}
	}
	for i := range count {
		if r.CheckNotReplayed(tx, at, fmt.Append(nil, i)) == nil {
			t.Fatalf("action %d again: got no error, want a refusal", i)
		}
	}
}
