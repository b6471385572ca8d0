package ledger_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/store/ledger"
	"synod/internal/store/ledger/faultfs"
)

// TestSkipContinuesAfterASnapshotAndKeepsCommittedEntries lets a log continue after a snapshot:
// what it had is moved aside, all of what it knew to be committed can still be read, and what comes
// is a ledger of its own.
func TestSkipContinuesAfterASnapshotAndKeepsCommittedEntries(t *testing.T) {
	disk := faultfs.New()
	l := open(t, ledger.Config{Dir: dir, FS: disk})
	old := series(2, 1, plain, ending, plain, plain, ending, plain, signature, plain, signature)
	testkit.NoError(t, l.Append(1, old))
	testkit.NoError(t, l.Commit(2))
	testkit.NoError(t, l.Commit(7))
	testkit.NoError(t, l.Skip(20, 7))
	if l.Last() != 20 || l.First() != 21 || l.Committed() != 20 {
		t.Errorf("it continues after %d, from %d, committed %d", l.Last(), l.First(), l.Committed())
	}
	wantNames(t, disk)
	next := series(4, 21, plain, ending, plain)
	testkit.NoError(t, l.Append(21, next))
	testkit.NoError(t, l.Commit(22))
	wantNames(t, disk, "ledger_21-22.committed", "ledger_23")
	for seqno := 1; seqno <= 7; seqno++ {
		got, err := l.Read(synod.SeqNo(seqno), synod.SeqNo(seqno), 0)
		if err != nil || !bytes.Equal(got[0], old[seqno-1]) {
			t.Errorf("earlier entry %d: %v", seqno, err)
		}
	}
	for _, seqno := range []int{8, 9, 20, 24} {
		if _, err := l.Read(synod.SeqNo(seqno), synod.SeqNo(seqno), 0); !errors.Is(err, ledger.ErrNotFound) { //nolint:gosec // a test's numbers are small
			t.Errorf("entry %d: %v", seqno, err)
		}
	}
	if got, err := l.Read(21, 23, 0); err != nil || len(got) != 3 {
		t.Errorf("%d entries, %v", len(got), err)
	}
	testkit.NoError(t, l.Skip(40, 22))
	testkit.NoError(t, l.Append(41, series(5, 41, plain)))
	wantNames(t, disk, "ledger_41")
	if got, err := l.Read(22, 22, 0); err != nil || !bytes.Equal(got[0], next[1]) {
		t.Errorf("entry 22 after another: %v", err)
	}
	testkit.NoError(t, l.Close())
	names, err := disk.ReadDir(dir + "/before_21")
	if err != nil || len(names) != 3 || names[0] != "ledger_1-2.committed" || names[2] != "ledger_6" {
		t.Errorf("moved aside: %v, %v", names, err)
	}
	again := open(t, ledger.Config{Dir: dir, FS: disk, After: 40})
	if again.Last() != 41 || again.First() != 41 {
		t.Errorf("opened again it is from %d to %d", again.First(), again.Last())
	}
}

func TestSkipWithArchivedFiles(t *testing.T) {
	main, archive := t.TempDir(), t.TempDir()
	l := open(t, ledger.Config{Dir: main, ReadOnlyDirs: []string{archive}, CacheFiles: 1})
	old := series(2, 1, plain, ending, plain, ending, plain, signature)
	testkit.NoError(t, l.Append(1, old))
	testkit.NoError(t, l.Commit(6))
	const archived = "ledger_1-2.committed"
	testkit.NoError(t, os.Rename(filepath.Join(main, archived), filepath.Join(archive, archived)))
	for _, after := range []synod.SeqNo{20, 40} {
		testkit.NoError(t, l.Skip(after, 6))
		got, err := l.Read(1, 6, 0)
		if err != nil || !bytes.Equal(bytes.Join(got, nil), bytes.Join(old, nil)) {
			t.Errorf("after the skip to %d: %d entries, %v", after, len(got), err)
		}
		testkit.NoError(t, l.Append(after+1, series(3, after+1, plain)))
	}
	// Only committed files can be in an archive.
	testkit.NoError(t, os.Remove(filepath.Join(main, "ledger_41")))
	if err := l.Skip(60, 41); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("without the open file: %v", err)
	}
}
