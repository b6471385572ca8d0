package imagecmd

import (
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"synod/internal/cli/command"
	"synod/internal/image/launch"
	"synod/internal/image/pack/packtest"
	"synod/internal/image/vm"
)

// run runs synod image in the present directory. want is a part of its error, or "" for none.
// It returns the output.
func run(t *testing.T, line, want string) string {
	t.Helper()
	var out strings.Builder
	c := New(&command.Env{Stdout: &out, Stderr: io.Discard, Getenv: func(string) string { return "" }})
	c.SilenceUsage, c.SilenceErrors = true, true
	c.SetArgs(strings.Fields(line))
	if err := c.ExecuteContext(t.Context()); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
		t.Errorf("%s: got %v, want %q", line, err, want)
	}
	return out.String()
}

func write(t *testing.T, name, content string) {
	t.Helper()
	if err := command.WriteFile(name, []byte(content)); err != nil {
		t.Fatal(err)
	}
}

// Members would otherwise allow the digest of a document with which no machine starts.
func TestMeasureRefusesADocumentThatTheInitRefuses(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := packtest.Write("."); err != nil {
		t.Fatal(err)
	}
	run(t, "build --parts . --own-parts --node synod-node --out image", "")
	good := string(launch.Default())
	for text, want := range map[string]string{
		"\ufeff" + strings.ReplaceAll(good, "\n", "\r\n"):         "",
		"\xff\xfe{\x00}\x00":                                      "save it as UTF-8",
		`{"command": {"type": "Join"}}`:                           "a launch document has log_level, time and node",
		strings.Replace(good, "max_snapshots", "max_snapshot", 1): "max_snapshot",
	} {
		write(t, "mine.json", text)
		run(t, "measure image --cpus 1 --launch mine.json", want)
	}
}

func TestMessagesNameTheMistake(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := packtest.Write("."); err != nil {
		t.Fatal(err)
	}
	run(t, "build --parts . --own-parts --node synod-node --out image", "")
	run(t, "measure image/boot.raw", "image/boot.raw is a file, and an image is a directory")
	write(t, "node1.json", `{"comand": {}}`)
	run(t, "disk data --launch node1.json --values image/launch.json --out data.raw", `with node1.json: unknown key "comand"`)
	run(t, "disk data --launch image/launch.json --values node1.json --out data.raw", `with node1.json: the key "comand"`)
	// The name's ending does not choose the format.
	if got := run(t, "disk boot image --out boot.vhd", ""); !strings.Contains(got, "in the format raw") {
		t.Errorf("got %q, want the format", got)
	}
}

func TestDiskOfARecoveryHasTheLedger(t *testing.T) {
	t.Chdir(t.TempDir())
	const line = "disk data --launch launch.json --values old/values.json --size 1 --out data.raw"
	write(t, "launch.json", string(launch.Default()))
	write(t, "old/values.json", `{"command": {"type": "Recover", "recover": {"previous_service_identity_file": "old.pem"}}}`)
	write(t, "old/old.pem", "a certificate")
	run(t, line, "has no ledger files")
	if runtime.GOOS != "linux" || vm.Probe(t.Context(), "/", "no-qemu").NoE2fsprogs != nil {
		t.Skip("the rest needs e2fsprogs")
	}
	files := []string{"ledger/ledger_1", "snapshots/snapshot_1_2.committed"}
	for _, name := range files {
		write(t, filepath.Join("old", name), name)
	}
	run(t, line, "")
	if err := vm.ExtractDisk(t.Context(), "data.raw", ".", launch.LedgerDir, launch.SnapshotsDir); err != nil {
		t.Fatal(err)
	}
	for _, name := range files {
		if got, err := os.ReadFile(name); string(got) != name { //nolint:gosec // the test's own directory
			t.Errorf("%s: got %q (%v)", name, got, err)
		}
	}
}
