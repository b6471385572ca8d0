package entrycmd

import (
	"strings"
	"testing"

	"synod/internal/ledgerapp/entries"
	"synod/internal/ledgerapp/wire/manifest"
)

func TestVerdictCountsEntriesWithoutATimeInARangeOfTime(t *testing.T) {
	complete := &entries.Completeness{Query: manifest.Query{Since: "2026-05-01T00:00:00Z"}}
	text := verdict(&entries.Verified{Entries: 3, WithMetadata: 2, Complete: complete})
	if !strings.Contains(text, "without a writer or a time: 1 entry") || strings.Contains(text, "do not match") {
		t.Errorf("got %q", text)
	}
}
