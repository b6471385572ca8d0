package filesync

import (
	"bytes"
	"errors"
	"strings"
	"syscall"
	"testing"

	"synod/internal/lab/testkit"
)

func TestBackfillTakesNoShortageForDamage(t *testing.T) {
	files, begun := pastFiles(t)
	var said bytes.Buffer
	b := newcomer(t, &said, files[2:3], newHolder(t, nil))
	from, to := b.Ledger.Missing()
	allow := testkit.ForbidNewFiles(t)
	_, err := b.step(t.Context(), begun, from, to)
	allow()
	b.complete(t.Context(), begun)
	if !errors.Is(err, syscall.EMFILE) || b.Ledger.Oldest() != 1 || strings.Contains(said.String(), "damaged") {
		t.Errorf("got %v, and a ledger from %d, want %v and then the whole ledger:\n%s", err, b.Ledger.Oldest(), syscall.EMFILE, &said)
	}
}
