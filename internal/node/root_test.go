package node

import (
	"errors"
	"testing"

	"synod/internal/store/kv"
	"synod/internal/store/tree"
)

// TestOldRootIsAConflict: a proposal that is made while an application writes much
// begins again, instead of being refused.
func TestOldRootIsAConflict(t *testing.T) {
	t.Parallel()
	n := &Node{tree: tree.NewTree()}
	const entries = 1 << 16
	for range entries {
		n.tree.Append([32]byte{})
	}
	n.tree.Flush(entries - 1)
	if _, err := (govNode{n}).RootAt(1); !errors.Is(err, kv.ErrConflict) {
		t.Errorf("an old one: %v", err)
	}
	if _, err := (govNode{n}).RootAt(entries - 2); err != nil {
		t.Errorf("a recent one: %v", err)
	}
}
