package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"synod/tools/release/stage"
)

var link = regexp.MustCompile(`\]\(([\w./-]+)(#[^)]*)?\)`)

// The pages of a release link only to files that it has.
func TestPagesLinkOnlyToShippedFiles(t *testing.T) {
	t.Chdir("../../../..")
	s := stage.Stage{Dir: t.TempDir(), OS: "linux"}
	if err := document(s); err != nil {
		t.Fatal(err)
	}
	files, err := s.Files()
	if err != nil {
		t.Fatal(err)
	}
	links := 0
	for _, f := range files {
		if filepath.Ext(f.Name) != ".md" {
			continue
		}
		text, err := os.ReadFile(f.Path)
		if err != nil {
			t.Fatal(err)
		}
		for _, found := range link.FindAllStringSubmatch(string(text), -1) {
			target := filepath.Join(filepath.Dir(f.Path), found[1])
			if _, err := os.Stat(target); err != nil && !strings.HasSuffix(target, "e2e/ccf/README.md") { // for a clone
				t.Errorf("%s links to %s, which the release does not have", f.Name, found[1])
			}
			links++
		}
	}
	if links < 100 {
		t.Errorf("found only %d links", links)
	}
}

// What a user has set with go env -w changes downloads, but not binaries.
func TestGoEnvChangesOnlyDownloads(t *testing.T) {
	settings := filepath.Join(t.TempDir(), "env")
	if err := write(settings, []byte("GOPROXY=https://go.example.com\nGOFLAGS=-tags=noportal\n")); err != nil {
		t.Fatal(err)
	}
	t.Setenv("GOENV", settings)
	for _, name := range []string{"GOPROXY", "GOFLAGS", "GOSUMDB", "GOPRIVATE", "GONOPROXY", "GONOSUMDB", "GOINSECURE", "GOVCS", "GOAUTH", "GOPATH", "GOMODCACHE", "GOCACHE"} {
		t.Setenv(name, os.Getenv(name)) // restores it
	}
	if err := os.Unsetenv("GOPROXY"); err != nil {
		t.Fatal(err)
	}
	if err := keepDownloads(t.Context()); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"GOPROXY": "https://go.example.com", "GOFLAGS": "-trimpath -gcflags=all=-dwarf=false"} {
		if got, err := output(t.Context(), "go", "env", name); err != nil || got != want {
			t.Errorf("%s is %q, %v, want %q", name, got, err, want)
		}
	}
}

func TestOnlyArchivesForLinuxHaveUnits(t *testing.T) {
	for goos, want := range map[string]bool{"linux": true, "darwin": false} {
		s := stage.Stage{Dir: t.TempDir(), OS: goos}
		if err := addUnits(s); err != nil {
			t.Fatal(err)
		}
		for _, unit := range []string{"synod-keeper@.service", "synod-seat@.service"} {
			_, err := os.Stat(filepath.Join(s.Dir, "share", "systemd", unit))
			if got := err == nil; got != want {
				t.Errorf("%s has %s: got %t, want %t", goos, unit, got, want)
			}
		}
	}
}
