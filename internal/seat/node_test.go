package seat

import (
	"testing"

	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
)

// A binary for another processor, for example, never becomes a process that could end.
func TestCodeThatCannotStartCostsNoSeat(t *testing.T) {
	h := hostOf(t, fakeledger.NewIdentity(nil))
	h.state.Allowed = []string{"new", "old"}
	h.Machine = &fakeMachine{codes: h.state.Allowed, broken: "new"}
	dir := home{dir: t.TempDir()}
	for range failuresMax {
		err := h.startNode(dir, map[string]any{}, nil)
		if err == nil {
			t.Fatalf("got a node with the code %s, want a failure of the new one", h.node.code)
		}
	}
	testkit.NoError(t, h.startNode(dir, map[string]any{}, nil))
}
