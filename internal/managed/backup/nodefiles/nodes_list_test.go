package nodefiles

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"synod"
	"synod/internal/base/progress"
	"synod/internal/lab/testkit/fakenodes"
	"synod/internal/node/nodewire"
)

func oneEntry(seqno uint64) string { return fmt.Sprintf("ledger_%d-%[1]d.committed", seqno) }

func TestLongListComesInPages(t *testing.T) {
	t.Parallel()
	const files = 12_345
	s := fakenodes.New(t)
	s.Start(&fakenodes.Node{Dir: t.TempDir(), Before: func(w http.ResponseWriter, r *http.Request) bool {
		since, _ := strconv.ParseUint(r.URL.Query().Get("since"), 10, 64)
		limit, _ := strconv.ParseUint(r.URL.Query().Get("limit"), 10, 64)
		if limit == 0 || limit > files/2 {
			t.Errorf("got the request %s, want a page", r.URL)
		}
		var page nodewire.LedgerChunks
		for seqno := since; seqno < since+limit && seqno <= files; seqno++ {
			page.Chunks = append(page.Chunks, nodewire.LedgerChunk{Name: oneEntry(seqno), Size: 1})
		}
		if since+limit <= files {
			page.Next = synod.SeqNo(since + limit)
		}
		return json.NewEncoder(w).Encode(page) == nil
	}})
	shown := false
	ctx := progress.Listen(t.Context(), func(progress.Status) { shown = true })
	all, err := nodesOf(t, s).Ledger(ctx, 1)
	gapless, _ := Follow(all, 1)
	if err != nil || len(gapless) != files || !shown {
		t.Errorf("got %d files, %v, with progress: %t, want %d", len(gapless), err, shown, files)
	}
}

func TestListThatDoesNotAdvanceIsRefused(t *testing.T) {
	t.Parallel()
	s := fakenodes.New(t)
	s.Start(&fakenodes.Node{Dir: t.TempDir(), Before: func(w http.ResponseWriter, r *http.Request) bool {
		page := nodewire.LedgerChunks{Chunks: []nodewire.LedgerChunk{{Name: oneEntry(1), Size: 1}}, Next: 2}
		return r.URL.Path == "/node/ledger_chunks" && json.NewEncoder(w).Encode(page) == nil
	}})
	_, err := nodesOf(t, s).Ledger(t.Context(), 1)
	if err == nil || !strings.Contains(err.Error(), "does not advance") {
		t.Errorf("got %v, want a refusal", err)
	}
}

// TestNodesThatCannotListTheirFilesAreAskedOneByOne has nodes of 0.5.0, of which each has a part of the files.
func TestNodesThatCannotListTheirFilesAreAskedOneByOne(t *testing.T) {
	t.Parallel()
	const files = 2*shortWalkMax + 30
	s := fakenodes.New(t)
	for _, has := range [][2]uint64{{files / 2, files}, {1, files / 2}} {
		dir := t.TempDir()
		for seqno := has[0]; seqno <= has[1]; seqno++ {
			with(t, dir, oneEntry(seqno))
		}
		s.Start(&fakenodes.Node{Dir: dir, Before: func(_ http.ResponseWriter, r *http.Request) bool {
			if r.URL.Path == "/node/ledger_chunks" {
				panic(http.ErrAbortHandler)
			}
			return false
		}})
	}
	for _, from := range []synod.SeqNo{1, 10} {
		all, err := nodesOf(t, s).Ledger(t.Context(), from)
		gapless, _ := Follow(all, from)
		if err != nil || synod.SeqNo(len(gapless)) != files-from+1 {
			t.Errorf("from %d: got %d files, %v, want all up to %d", from, len(gapless), err, files)
		}
	}
}
