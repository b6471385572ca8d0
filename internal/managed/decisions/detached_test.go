package decisions

import (
	"bytes"
	"path/filepath"
	"testing"

	"synod/internal/crypto/cose"
)

// CCF 7 records proposals without payload. The index has the messages as members have sent them.
func TestDetachedPayloadsAreRestored(t *testing.T) {
	s := newStore(t, filepath.Join(t.TempDir(), "index"))
	update(t, s, "", "../../node/testdata/ccf-releases/7/ledger")
	page, err := s.List(t.Context(), "bank", Query{Limit: 100})
	if err != nil || len(page.Proposals) != 3 {
		t.Fatalf("got %+v, %v, want 3 proposals", page, err)
	}
	for _, p := range page.Proposals {
		_, events, err := s.Get(t.Context(), "bank", p.ID)
		if err != nil {
			t.Fatal(err)
		}
		if m, err := cose.Parse(events[0].Message); err != nil || !bytes.HasPrefix(m.Payload, []byte(`{"actions":`)) {
			t.Errorf("%s: got %+v, %v, want a message with its actions", p.ID, m, err)
		}
	}
}
