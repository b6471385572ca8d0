package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/base/sha256hex"
	"synod/tools/release/stage"
)

func TestFormulaListsArchivesOfEachPlatform(t *testing.T) {
	dist := t.TempDir()
	var stages []stage.Stage
	for _, platform := range strings.Split(platforms, ",") {
		goos, goarch, _ := strings.Cut(platform, "/")
		s := stage.Stage{OS: goos, Arch: goarch, Version: "0.2.0"}
		if err := write(filepath.Join(dist, archiveName(s)), []byte(platform)); err != nil {
			t.Fatal(err)
		}
		stages = append(stages, s)
	}
	if err := writeFormula(dist, "https://example.com/0.2.0/", source{version: "0.2.0"}, stages); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(dist, "synod.rb"))
	if err != nil {
		t.Fatal(err)
	}
	digest, err := sha256hex.File(filepath.Join(dist, "synod-0.2.0-darwin-arm64.tar.gz"))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		`ENV.fetch("HOMEBREW_SYNOD_URL", 'https://example.com/0.2.0')`,
		"  on_macos do\n    on_arm do\n      url \"#{BASE}/synod-0.2.0-darwin-arm64.tar.gz\"\n      sha256 \"" + digest + "\"\n",
	} {
		if !strings.Contains(string(text), want) {
			t.Errorf("the formula has no %q:\n%s", want, text)
		}
	}
	if strings.Contains(string(text), "raise") {
		t.Error("the formula stops Homebrew without an address")
	}
	if n := strings.Count(string(text), "sha256 "); n != 4 {
		t.Errorf("the formula has %d archives, want those for macOS and Linux", n)
	}
}

func TestInvalidURLsAreRefused(t *testing.T) {
	for address, ok := range map[string]bool{
		"": true, "https://example.com/synod": true, "file:///srv/synod": true, "dist": false, "https://example.com/'; exit": false, "%zz": false,
	} {
		if err := checkURL(address); (err == nil) != ok {
			t.Errorf("%q: got %v, want valid: %t", address, err, ok)
		}
	}
}
