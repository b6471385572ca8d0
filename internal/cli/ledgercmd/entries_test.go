package ledgercmd

import (
	"os"
	"path/filepath"
	"testing"

	"synod/internal/lab/testkit"
)

func TestUnpackedFileIsNamedByTheUsersFile(t *testing.T) {
	const chunk = "ledger_1-8.committed"
	dir := t.TempDir()
	archive, single := filepath.Join(dir, "backup.tar"), filepath.Join(dir, chunk)
	testkit.NoError(t, os.WriteFile(archive, nil, 0o600))
	testkit.NoError(t, os.WriteFile(single, nil, 0o600))
	paths, dirs := []string{archive, single, dir}, []string{"a", "b", "c"}
	for i, want := range []string{archive + ":" + chunk, single, filepath.Join("c", chunk)} {
		got := asNamed(filepath.Join(dirs[i], chunk), paths, dirs)
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
