package release

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestBinaryOfAReleaseNeverChanges(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	binary := filepath.Join(dir, "node")
	write := func(text string) {
		if err := os.WriteFile(binary, []byte(text), 0o700); err != nil { //nolint:gosec // it must be executable
			t.Fatal(err)
		}
	}
	write("one")
	r, err := Open(filepath.Join(dir, "releases"))
	if err != nil {
		t.Fatal(err)
	}
	one, err := r.AddBinaries(Release{Path: binary, Args: []string{"node"}}, "v1")
	if err != nil {
		t.Fatal(err)
	}
	r.SetCurrent(one.Name)
	write("two") // an update of the server
	two, err := r.AddBinaries(Release{Path: binary, Args: []string{"node"}}, "v2")
	if err != nil || two.Name == one.Name || !strings.HasPrefix(two.Name, "v2-") {
		t.Fatalf("got %+v, %v, want a new name that begins with v2-", two, err)
	}
	if text, err := os.ReadFile(one.Path); err != nil || string(text) != "one" {
		t.Errorf("got %s, %v, want the first binary unchanged", text, err)
	}
	if _, err := r.AddBinaries(Release{Name: one.Name, Path: binary, Args: []string{"node"}}, ""); err == nil {
		t.Error("another binary takes a name")
	}
	for _, name := range []string{"a/b", "a b", strings.Repeat("x", 65)} {
		if _, err := r.AddBinaries(Release{Name: name, Path: binary}, ""); err == nil {
			t.Errorf("%q is taken", name)
		}
	}
	again, err := Open(filepath.Join(dir, "releases"))
	if err != nil || len(again.List()) != 2 {
		t.Fatalf("got %v, %v, want 2 releases", again, err)
	}
	if got, ok := again.Get(one.Name); !ok || got.Path != one.Path || got.HostData != one.HostData || len(got.Args) != 1 {
		t.Errorf("%+v, want %+v", got, one)
	}
	if got, ok := r.Get(""); !ok || got.Name != one.Name {
		t.Errorf("got %+v, want the current release", got)
	}
	if _, err := r.AddBinaries(Release{Name: "gone", Path: filepath.Join(dir, "none")}, ""); err == nil {
		t.Error("a file that is not there is a release")
	}
}
