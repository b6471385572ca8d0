package initdata

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/tools/release/image"
	"synod/tools/release/stage"
)

// document returns the initdata for an image with this binary, and the image's archive.
func document(t *testing.T, arch, binary string) (text []byte, archive string) {
	t.Helper()
	s := stage.Stage{Dir: t.TempDir(), OS: "linux", Arch: arch, Version: "1.2.3", Time: time.Unix(1e9, 0).UTC()}
	if err := os.Mkdir(filepath.Join(s.Dir, "bin"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(s.Dir, "bin", "synod-node"), []byte(binary), 0o600); err != nil {
		t.Fatal(err)
	}
	made, err := image.Build([]stage.Stage{s}, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if text, err = Document(made[1], "synod-node"); err != nil {
		t.Fatal(err)
	}
	return text, made[1]
}

func TestDocumentDependsOnTheImageAlone(t *testing.T) {
	first, archive := document(t, "amd64", "one")
	again, _ := document(t, "amd64", "one")
	other, _ := document(t, "amd64", "two")
	if string(first) != string(again) || string(first) == string(other) {
		t.Error("the document must change with the binary, and with nothing else")
	}
	top, err := readIndex(archive, "index.json")
	if err != nil || !strings.Contains(string(first), `digests := {"`+top[0].Digest.String()+`", "sha256:`) {
		t.Errorf("the document does not name the image's digest (%v):\n%.600s", err, first)
	}
	if n := strings.Count(string(first), "'''"); n != 2 {
		t.Errorf("the document has %d ends of a TOML string, want 2", n)
	}
	if text, _ := document(t, "arm64", "one"); text != nil {
		t.Error("an image without amd64 has initdata")
	}
}
