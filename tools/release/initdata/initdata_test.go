package initdata

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"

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
	if text, err = Document(made[1]); err != nil {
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

func TestPolicyAllowsTheNodeAlone(t *testing.T) {
	if exec.CommandContext(t.Context(), "python3", "-c", "import regopy").Run() != nil {
		t.Skip("no evaluator for Rego: pip install regopy==1.5.2")
	}
	cmd := exec.CommandContext(t.Context(), "python3", "testdata/agent.py")
	cmd.Stdin = strings.NewReader(Policy(v1.Hash{Algorithm: "sha256", Hex: strings.Repeat("d", 64)}))
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	t.Logf("%s", out)
}
