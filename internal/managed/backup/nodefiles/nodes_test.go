package nodefiles

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/internal/base/shortage"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/fakenodes"
	"synod/internal/lab/testkit/tier"
)

func nodesOf(t *testing.T, s *fakenodes.Service) *Nodes {
	t.Helper()
	n := testkit.Must(NewNodes(NodesOptions{Service: s.Certificate(), Member: s.Member, Scratch: s.Scratch, Addresses: s.Addresses}))
	t.Cleanup(n.Close)
	return n
}

// with adds a file to a directory.
func with(t *testing.T, dir, file string) string {
	t.Helper()
	testkit.NoError(t, os.WriteFile(filepath.Join(dir, file), []byte("content of "+file), 0o600))
	return dir
}

// TestHangingNodeTimesOut gives up a node that stops in the middle of a file, and one that never responds.
func TestHangingNodeTimesOut(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	all := with(t, t.TempDir(), oneEntry(1))
	for _, path := range []string{"/node/ledger_chunks", "/node/ledger_chunk/" + oneEntry(1)} {
		s := fakenodes.New(t)
		s.Start(&fakenodes.Node{Dir: all, Before: func(w http.ResponseWriter, r *http.Request) bool {
			if r.URL.Path != path {
				return false
			}
			text, _ := os.ReadFile(filepath.Join(all, oneEntry(1)))
			w.Header().Set("Content-Length", fmt.Sprint(len(text)))
			_, _ = w.Write(text[:1])
			_ = http.NewResponseController(w).Flush()
			<-r.Context().Done()
			return true
		}})
		s.Start(&fakenodes.Node{Dir: all})
		src := nodesOf(t, s)
		src.stall = 3 * time.Second // the other node must respond in this time, also on a busy machine
		files, err := src.Ledger(t.Context(), 1)
		if err != nil || len(files) != 1 {
			t.Fatalf("got %+v, %v, want length 1", files, err)
		}
		f, err := files[0].Open(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if info, err := f.Stat(); err != nil || info.Size() != files[0].SizeBytes {
			t.Errorf("got %+v, %v, want the listed size", info, err)
		}
		_ = f.Close()
	}
}

func TestErrorSaysWhyNoNodeWasAsked(t *testing.T) {
	t.Parallel()
	s := fakenodes.New(t)
	if _, err := nodesOf(t, s).Ledger(t.Context(), 1); !errors.Is(err, ErrNoNode) {
		t.Errorf("got %v, want %v", err, ErrNoNode)
	}
	other := fakenodes.New(t)
	server := other.Start(&fakenodes.Node{Dir: t.TempDir()})
	stranger := nodesOf(t, s)
	stranger.o.Addresses = other.Addresses
	if _, err := stranger.Ledger(t.Context(), 1); err == nil || !strings.Contains(err.Error(), "not endorsed by the service") {
		t.Errorf("a node of another service: %v", err)
	}
	stranger = testkit.Must(NewNodes(NodesOptions{Service: other.Certificate(), Member: s.Member, Addresses: other.Addresses}))
	if _, err := stranger.Ledger(t.Context(), 1); err == nil || !strings.Contains(err.Error(), "403") {
		t.Errorf("a member of another service: %v", err)
	}
	server.Close()
	if _, err := nodesOf(t, other).Ledger(t.Context(), 1); err == nil || !strings.Contains(err.Error(), "refused") {
		t.Errorf("a node that has ended: %v", err)
	}
}

func TestNoCopyFromANodeFillsTheDisk(t *testing.T) {
	huge := (&Nodes{o: NodesOptions{Scratch: t.TempDir()}}).file("/", "ledger_1-2.committed", 1<<60)
	_, err := huge.Open(t.Context())
	if !errors.Is(err, shortage.ErrDisk) {
		t.Errorf("got %v, want %v", err, shortage.ErrDisk)
	}
}
