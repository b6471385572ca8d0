package main

import (
	"os"
	"path/filepath"
	"testing"
)

// A release replaces an earlier one, even an unfinished one, and nothing else.
func TestReleaseReplacesOnlyARelease(t *testing.T) {
	dist, out := t.TempDir(), filepath.Join(t.TempDir(), "a", "dist")
	if err := write(filepath.Join(dist, "synod.deb"), []byte("new")); err != nil {
		t.Fatal(err)
	}
	if err := sum(dist, nil); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if err := replaceable(out); err != nil {
			t.Fatal(err)
		}
		if err := replace(out, dist); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Remove(filepath.Join(out, "synod.deb")); err != nil {
		t.Fatal(err)
	}
	if err := replaceable(out); err != nil {
		t.Errorf("an unfinished copy: %v", err)
	}
	if err := write(filepath.Join(out, "cosign.key"), []byte("secret")); err != nil {
		t.Fatal(err)
	}
	if err := replaceable(out); err == nil {
		t.Error("would delete a file that is not of the release")
	}
	if err := replaceable(filepath.Join(out, "cosign.key")); err == nil {
		t.Error("would replace a file")
	}
	downloads := t.TempDir()
	if err := os.Mkdir(filepath.Join(downloads, "photos"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := replaceable(downloads); err == nil {
		t.Error("would delete a directory that is not of the release")
	}
}
