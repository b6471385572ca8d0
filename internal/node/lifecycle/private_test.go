package lifecycle

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"synod/internal/lab/testkit"
	"synod/internal/node/core"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
)

// The other nodes have committed the opening, here entry 11, and the node stops with or without it on its disk.
func TestFilesStayProvisionalUntilTheOpeningIsOnTheDisk(t *testing.T) {
	recorded, err := ledger.Open(ledger.Config{Dir: t.TempDir(), ReadOnlyDirs: []string{"../../store/ledger/testdata/ledger"}})
	testkit.NoError(t, err)
	entries, err := recorded.Read(1, 11, 1<<30)
	testkit.NoError(t, err)
	testkit.NoError(t, recorded.Close())
	for onDisk, want := range map[int]string{10: "ledger_1.recovery", 11: "ledger_1"} {
		synctest.Test(t, func(t *testing.T) {
			store := kv.New()
			for _, raw := range entries {
				e, err := ledger.ParseEntry(raw)
				testkit.NoError(t, err)
				testkit.NoError(t, store.Commit(&kv.WriteSet{}, e.TxID))
			}
			store.Compact(11)
			dir := t.TempDir()
			files, err := ledger.Open(ledger.Config{Dir: dir})
			testkit.NoError(t, err)
			files.BeginRecovery(0)
			testkit.NoError(t, files.Append(1, entries[:onDisk]))

			r := NewPrivateRecovery(nil, nil, nil, nil, PrivateRecoveryDeps{Life: core.NewLifeCycle(core.LifeCycleDeps{}), Store: store, Ledger: files})
			close(r.ServiceOpened)
			ctx, stop := context.WithCancel(t.Context())
			ended := make(chan error)
			go func() { ended <- r.Run(ctx) }()
			synctest.Wait()
			stop()
			testkit.NoError(t, <-ended)
			testkit.NoError(t, files.Close())
			if _, err := os.Stat(filepath.Join(dir, want)); err != nil {
				t.Errorf("with %d entries on the disk: got %v, want the file %s", onDisk, err, want)
			}
		})
	}
}
