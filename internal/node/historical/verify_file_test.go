package historical

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
)

// pastOnDisk returns a past that reads a copy of CCF's ledger files, and the directory of the copy.
func pastOnDisk(t *testing.T) (*past, string) {
	t.Helper()
	p, dir := hardwarePast(t), t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("../../store/ledger/testdata/ledger")); err != nil {
		t.Fatal(err)
	}
	files := testkit.Must(ledger.Open(ledger.Config{Dir: dir}))
	t.Cleanup(func() { _ = files.Close() })
	p.cfg.Files, p.cfg.Entries = files, files.Read
	return p, dir
}

func writeFile(t *testing.T, path string, content []byte) {
	t.Helper()
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
}

// TestVerifyFileFindsEachChangedByte also checks that no other file is blamed, in a ledger with two recoveries.
func TestVerifyFileFindsEachChangedByte(t *testing.T) {
	tier.Check(t)
	tier.WithoutDetector(t)
	p, dir := pastOnDisk(t)
	path := filepath.Join(dir, "ledger_60-61.committed")
	content := readFile(t, path)
	f := testkit.Must(ledger.Disk().Open(path, true))
	defer func() { _ = f.Close() }()
	for at, b := range content {
		testkit.Must(f.WriteAt([]byte{b ^ 2}, int64(at)))
		if file, err := p.VerifyFile(t.Context(), 61, func(int) {}); err == nil || file.Path != path {
			t.Errorf("byte %d: got %+v, %v; want an error for %s", at, file, err, path)
		}
		if at%200 == 0 {
			for _, name := range p.cfg.Files.CommittedChunks() {
				if _, err := p.VerifyFile(t.Context(), name.Start, func(int) {}); err != nil && name.Start != 60 {
					t.Errorf("byte %d: got %v for the sound file %s", at, err, name)
				}
			}
		}
		testkit.Must(f.WriteAt([]byte{b}, int64(at)))
	}
	if _, err := p.VerifyFile(t.Context(), 60, func(int) {}); err != nil {
		t.Errorf("got %v for the restored file", err)
	}
}

// TestEachReaderSuspectsTheDamagedFile: the scrubber does not have to wait for its next pass.
func TestEachReaderSuspectsTheDamagedFile(t *testing.T) {
	readers := map[string]func(*past) error{
		"state or receipt": func(p *past) error {
			_, err := p.readOne(23)
			return err
		},
		"public feed": func(p *past) error {
			_, err := p.fetchChanges(1, 30, false)
			return err
		},
		"private feed": func(p *past) error {
			_, err := p.fetchChanges(1, 30, true)
			return err
		},
		"index": func(p *past) error {
			_, err := p.newScanner(0).advance(t.Context(), kv.IsPublic, func(scanned) {})
			return err
		},
	}
	p, dir := pastOnDisk(t)
	path := filepath.Join(dir, "ledger_21-30.committed")
	sound := readFile(t, path)
	changed := bytes.Clone(sound)
	changed[testkit.Must(p.cfg.Files.EndOf(23))-1] ^= 1
	for kind, content := range map[string][]byte{"sound": sound, "changed": changed, "cut": sound[:len(sound)/2]} {
		writeFile(t, path, content)
		var want []synod.SeqNo
		if kind != "sound" {
			want = []synod.SeqNo{21}
		}
		for name, read := range readers {
			err := read(p)
			if got := p.cfg.Files.TakeSuspects(); !slices.Equal(got, want) {
				t.Errorf("%s of a %s file: got the suspects %v and %v, want %v", name, kind, got, err, want)
			}
		}
	}
}
