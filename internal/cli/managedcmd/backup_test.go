package managedcmd

import (
	"errors"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"
)

func TestStoreWithoutTheServerNeedsAnExistingAddress(t *testing.T) {
	t.Parallel()
	if _, err := openStore("store:default"); err == nil || !strings.Contains(err.Error(), "file:///DATA/backups") {
		t.Errorf("got %v, want the address to use instead", err)
	}
	address := "file:///" + strings.TrimPrefix(filepath.ToSlash(t.TempDir()), "/")
	if _, err := openStore(address); err != nil {
		t.Error(err)
	}
	if _, err := openStore(address + "/mistyped"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("got %v, want a missing directory", err)
	}
}
