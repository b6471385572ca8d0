package glob

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/fstest"
)

func TestDirectoryIsNoPattern(t *testing.T) {
	root := t.TempDir()
	if err := os.CopyFS(root, fstest.MapFS{"data[1]/a/x.json": {}, "data[1]/a/x.txt": {}, "data1/b/x.json": {}}); err != nil {
		t.Fatal(err)
	}
	got, err := In(filepath.Join(root, "data[1]"), "*/*.json")
	if want := []string{filepath.Join(root, "data[1]", "a", "x.json")}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}
