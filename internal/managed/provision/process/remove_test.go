package process

import (
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"synod/internal/lab/testkit"
)

// A power cut leaves the directory as it is at that moment. So no moment may show a node with only some of its files.
func TestRemovedNodeNeverShowsAPartOfItsFiles(t *testing.T) {
	const files = 3000
	d := newTestDriver(t, t.TempDir())
	home := d.home("net-1", 7)
	testkit.NoError(t, os.MkdirAll(home, 0o700))
	for i := range files {
		testkit.NoError(t, os.WriteFile(filepath.Join(home, strconv.Itoa(i)), nil, 0o600))
	}
	stopped := make(chan error, 1)
	go func() { stopped <- d.Stop(t.Context(), "net-1", 7, false) }()
	for i := 0; len(stopped) == 0; i = (i + 1) % files {
		if !exists(filepath.Join(home, strconv.Itoa(i))) && exists(home) {
			t.Errorf("the node's directory exists without its file %d", i)
			break
		}
	}
	testkit.NoError(t, <-stopped)
	left, err := os.ReadDir(filepath.Dir(home))
	if err != nil || len(left) > 0 {
		t.Errorf("got %v and %v, want no files", left, err)
	}
}

func TestInterruptedRemovalIsNoNodeAndGoesOn(t *testing.T) {
	dir := t.TempDir()
	d := newTestDriver(t, dir)
	rest := d.home("net-1", 7) + removedSuffix
	testkit.NoError(t, os.MkdirAll(filepath.Join(rest, "ledger"), 0o700))
	nodes, err := d.Nodes(t.Context(), "net-1")
	if err != nil || len(nodes) > 0 {
		t.Errorf("got %+v and %v, want no nodes", nodes, err)
	}
	newTestDriver(t, dir)
	if exists(rest) {
		t.Errorf("%s still exists after the server's start", rest)
	}
}
