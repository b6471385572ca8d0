//go:build unix

package wholefile

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestCheckCopyRefusesOtherContentAndAliases(t *testing.T) {
	root := t.TempDir()
	at := func(name string) string { return filepath.Join(root, name) }
	if err := errors.Join(
		os.Mkdir(at("own"), 0o700), os.WriteFile(at("own/f"), []byte("ab"), 0o600),
		os.WriteFile(at("copy"), []byte("ab"), 0o600), os.WriteFile(at("other"), []byte("aa"), 0o600), os.Link(at("own/f"), at("hard")),
		os.Symlink(at("own"), at("folder")), os.Symlink(at("folder/f"), at("link")), os.Symlink(at("copy"), at("link-to-copy")),
	); err != nil {
		t.Fatal(err)
	}
	for other, want := range map[string]string{
		"copy": "", "hard": "", "link-to-copy": "", "other": "differs", "none": "no such file",
		"own/f": "only another way", "folder/f": "only another way", "link": "only another way",
	} {
		if err := CheckCopy(at("own/f"), at(other)); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", other, err, want)
		}
	}
	if left, err := os.ReadDir(at("own")); err != nil || len(left) != 1 {
		t.Errorf("left %v, %v", left, err)
	}
}
