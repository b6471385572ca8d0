package ledger_test

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/store/ledger"
	"synod/internal/store/ledger/faultfs"
)

// TestAfterFailedSync has a process end for a sync that failed, and others fail to start
// for the same reason. What the first that starts finds is on disk: a power failure
// takes none of it.
func TestAfterFailedSync(t *testing.T) {
	seed := rand.New(rand.NewPCG(1, 1)) //nolint:gosec // a seeded test
	for failures := range 3 {
		disk := faultfs.New()
		l := open(t, ledger.Config{FS: disk})
		testkit.NoError(t, l.Append(1, series(2, 1, plain, plain, signature)))
		disk.Fail(noSync)
		if err := l.Append(4, series(2, 4, plain, plain, signature)); err == nil || l.Usable() {
			t.Fatalf("appended: %v", err)
		}
		for range failures {
			disk = disk.Reboot(faultfs.Kept, seed)
			disk.Fail(noSync)
			if _, err := ledger.Open(ledger.Config{Dir: dir, FS: disk}); err == nil {
				t.Fatal("opened on a disk that writes nothing back")
			}
		}
		disk = disk.Reboot(faultfs.Kept, seed) // the process alone
		l = open(t, ledger.Config{FS: disk})
		found := l.Last()
		testkit.NoError(t, l.Append(found+1, series(2, found+1, plain, plain, signature)))
		disk = disk.Reboot(faultfs.Ordered, seed) // the machine
		if got := open(t, ledger.Config{FS: disk}).Last(); got != found+3 {
			t.Errorf("after %d failed starts: %d entries are left of %d that were acknowledged", failures, got, found+3)
		}
	}
}

// TestEvictedAfterFailedSync has the system forget, while a start reads them, the bytes that
// a failed sync has left in memory. Every entry that the log then says it has can be read.
func TestEvictedAfterFailedSync(t *testing.T) {
	disk := faultfs.New()
	l := open(t, ledger.Config{FS: disk})
	testkit.NoError(t, l.Append(1, series(2, 1, plain, plain, signature)))
	disk.Fail(noSync)
	if err := l.Append(4, series(2, 4, plain, plain, signature)); err == nil {
		t.Fatal("appended")
	}
	disk = disk.Reboot(faultfs.Kept, rand.New(rand.NewPCG(1, 1))) //nolint:gosec // a seeded test; the process alone
	l = open(t, ledger.Config{FS: disk, Check: func(*ledger.Entry) error {
		disk.Evict()
		return nil
	}})
	disk.Evict()
	want := append(series(2, 1, plain, plain, signature), series(2, 4, plain, plain, signature)...)[:l.Last()]
	if got, err := l.Read(1, l.Last(), 0); err != nil || !slices.EqualFunc(got, want, bytes.Equal) {
		t.Errorf("of %d entries, others are read: %v", l.Last(), err)
	}
}

// TestOpenMakesCopiedChunksDurable opens a directory into which committed chunks were copied a
// moment ago. They are on disk afterwards; if the disk cannot write them, the start ends.
func TestOpenMakesCopiedChunksDurable(t *testing.T) {
	made := faultfs.New()
	l := open(t, ledger.Config{FS: made})
	testkit.NoError(t, l.Append(1, series(2, 1, plain, ending)))
	testkit.NoError(t, l.Commit(2))
	copied := func() *faultfs.Disk {
		disk := faultfs.New()
		testkit.NoError(t, disk.MkdirAll(dir))
		for path, b := range made.Files() {
			f, err := disk.Create(path)
			testkit.NoError(t, err)
			_, err = f.WriteAt(b, 0)
			testkit.NoError(t, err)
		}
		return disk
	}
	disk := copied()
	disk.Fail(noSync)
	if _, err := ledger.Open(ledger.Config{Dir: dir, FS: disk}); err == nil {
		t.Error("opened, though the copies cannot be written")
	}
	if b := disk.Files()[dir+"/ledger_1-2.committed"]; len(b) > 0 {
		t.Error("what is not on disk is still read")
	}
	disk = copied()
	open(t, ledger.Config{FS: disk})
	disk = disk.Reboot(faultfs.Ordered, rand.New(rand.NewPCG(2, 1))) //nolint:gosec // a seeded test
	if got := open(t, ledger.Config{FS: disk}).Last(); got != synod.SeqNo(2) {
		t.Errorf("%d entries are left of 2", got)
	}
}
