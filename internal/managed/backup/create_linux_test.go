package backup

import (
	"fmt"
	"os"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/fakenodes"
	"synod/internal/managed/backup/backupstore"
)

// The test is not parallel, because it counts all that the process reads.
func TestFirstBackupReadsTheLedgerFiveTimes(t *testing.T) {
	readBytes := func() (n int64) {
		_, err := fmt.Sscanf(string(testkit.Must(os.ReadFile("/proc/self/io"))), "rchar: %d", &n)
		testkit.NoError(t, err)
		return n
	}
	s := fakenodes.New(t)
	s.Start(&fakenodes.Node{Dir: source(t, committedNames(t)...).Ledgers[0]})
	src, st := nodesOf(t, s), testkit.Must(backupstore.OpenDir(t.TempDir()))
	before := readBytes()
	made, err := Create(t.Context(), st, "one", src, about, nil, t.TempDir())
	testkit.NoError(t, err)
	// From the node, to the store, back, to the scratch directory, and to verify. The node in this process reads it too.
	const passes = 5 + 1
	if read := readBytes() - before; read >= (passes+1)*made.AddedBytes {
		t.Errorf("read %d bytes for a ledger of %d, want about %d times its size", read, made.AddedBytes, passes)
	}
}
