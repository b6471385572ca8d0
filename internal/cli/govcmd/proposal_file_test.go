package govcmd

import (
	"io"
	"strings"
	"testing"

	"synod/internal/store/tables"
)

func TestSizeOfAProposalIsCheckedFirst(t *testing.T) {
	if err := checkProposal(io.Discard, "big.json", make([]byte, tables.ProposalSizeMax+1)); err == nil || !strings.Contains(err.Error(), "big.json is too large") {
		t.Errorf("got %v, want the message about size", err)
	}
}
