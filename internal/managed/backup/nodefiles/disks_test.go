package nodefiles

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
)

func TestFinalBackupPassesOverNoDamagedDisk(t *testing.T) {
	behind, ahead := open(t, 2, 3), open(t, 2, 3, 9)
	snapshots := []string{t.TempDir(), t.TempDir()}
	all := Dirs{Ledgers: []string{behind, ahead}, Snapshots: snapshots}
	if got := testkit.Must(ReadDisks(t.Context(), all)); got.Furthest != ahead {
		t.Fatalf("got %s, want %s", got.Furthest, ahead)
	}

	file := filepath.Join(ahead, "ledger_1")
	text := testkit.Must(os.ReadFile(file))
	clear(text[8:40]) // the head of the first entry
	testkit.NoError(t, os.WriteFile(file, text, 0o600))
	got, err := ReadDisks(t.Context(), all)
	if err == nil || !strings.Contains(err.Error(), "is damaged") {
		t.Errorf("got %+v and %v, want an error about the damage", got, err)
	}

	all.Snapshots = snapshots[:1] // the second directory now stands for the saved files
	_, err = ReadDisks(t.Context(), all)
	testkit.NoError(t, err)
}
