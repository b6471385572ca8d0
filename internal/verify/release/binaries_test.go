package release

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

// TestBinariesAreFoundInArchivesAndAlone finds binaries for Linux in both kinds of archives, and in a binary itself.
func TestBinariesAreFoundInArchivesAndAlone(t *testing.T) {
	binary := []byte("\x7fELF and more")
	files := []struct {
		name    string
		content []byte
	}{{"synod-1/README.md", []byte("text")}, {"synod-1/empty", nil}, {"synod-1/bin/synod-node", binary}, {"synod-1/bin/synod.exe", []byte("MZ and more")}}
	var packed, zipped bytes.Buffer
	compressed := gzip.NewWriter(&packed)
	tars, zips := tar.NewWriter(compressed), zip.NewWriter(&zipped)
	for _, f := range files {
		if err := tars.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: f.name, Size: int64(len(f.content)), Mode: 0o755}); err != nil {
			t.Fatal(err)
		}
		if _, err := tars.Write(f.content); err != nil {
			t.Fatal(err)
		}
		w, err := zips.Create(f.name)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := w.Write(f.content); err != nil {
			t.Fatal(err)
		}
	}
	for _, w := range []interface{ Close() error }{tars, compressed, zips} {
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
	}
	digest := fmt.Sprintf("%x", sha256.Sum256(binary))
	dir := t.TempDir()
	for name, tc := range map[string]struct {
		content []byte
		want    string
	}{
		"synod-1.tar.gz": {packed.Bytes(), "synod-1/bin/synod-node"},
		"synod-1.zip":    {zipped.Bytes(), "synod-1/bin/synod-node"},
		"synod-node":     {binary, "synod-node"},
		"cut.tar.gz":     {packed.Bytes()[:packed.Len()/2], ""},
		"cut.zip":        {zipped.Bytes()[:zipped.Len()/2], ""},
		"synod.exe":      {[]byte("MZ and more"), ""},
		"nothing":        {nil, ""},
		"synod.deb":      {[]byte("!<arch>\n"), ""},
	} {
		file := filepath.Join(dir, name)
		if err := os.WriteFile(file, tc.content, 0o600); err != nil {
			t.Fatal(err)
		}
		got, err := Binaries(file)
		if tc.want == "" {
			if err == nil {
				t.Errorf("%s: got %v, want an error", name, got)
			}
			continue
		}
		if err != nil || len(got) != 1 || got[0] != (Binary{tc.want, digest}) {
			t.Errorf("%s: got %v, %v, want only %v", name, got, err, Binary{tc.want, digest})
		}
	}
	if _, err := Binaries(filepath.Join(dir, "missing")); !os.IsNotExist(err) {
		t.Errorf("a missing file: %v", err)
	}
}
