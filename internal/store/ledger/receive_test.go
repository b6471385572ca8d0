package ledger_test

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/store/ledger"
	"synod/internal/store/ledger/faultfs"
)

// vectorFiles are the committed chunks of testdata/ledger, oldest first.
func vectorFiles(t *testing.T) []ledger.Chunk {
	t.Helper()
	files, _, err := ledger.List("testdata/ledger")
	files = ledger.OnlyCommitted(files)
	testkit.NoError(t, err)
	return files
}

// receive puts a chunk into the log, as from another node.
func receive(l *ledger.Log, f ledger.Chunk) error {
	content, err := os.ReadFile(f.File)
	if err != nil {
		return err
	}
	in, err := l.Receive(f.Name())
	if err != nil {
		return err
	}
	if _, err := in.WriteAt(content, 0); err != nil {
		return errors.Join(err, in.Close())
	}
	if err := in.Keep(); err != nil {
		return errors.Join(err, in.Discard())
	}
	return nil
}

// TestReceiveFillsInEarlierChunks fills a log that began after a snapshot with the earlier chunks,
// newest first. Two of them were in its directory before.
func TestReceiveFillsInEarlierChunks(t *testing.T) {
	files := vectorFiles(t)
	last := files[len(files)-1].Last
	disk := faultfs.New()
	for _, i := range []int{2, 3} {
		content, err := os.ReadFile(files[i].File)
		testkit.NoError(t, err)
		disk.WriteFile(filepath.Join(dir, files[i].Name().String()), content)
	}
	l := open(t, ledger.Config{Dir: dir, FS: disk, After: last})
	testkit.NoError(t, l.Append(last+1, series(9, last+1, plain, signature)))
	for i := len(files) - 1; i >= 0; i-- {
		if i == 2 || i == 3 {
			continue
		}
		from, to := l.Missing()
		want := synod.SeqNo(1)
		if i > 3 {
			want = files[3].Last + 1
		}
		if from != want || to != files[i].Last {
			t.Fatalf("entries %d to %d are missing, want %d to %d", from, to, want, files[i].Last)
		}
		if err := receive(l, files[i]); err != nil {
			t.Fatal(err)
		}
	}
	if from, to := l.Missing(); from != 0 || to != 0 || l.Oldest() != 1 || l.First() != 1 {
		t.Errorf("entries %d to %d are missing, the log begins at %d", from, to, l.First())
	}
	testkit.NoError(t, l.EndReceiving())
	whole := open(t, ledger.Config{Dir: copyVectors(t)})
	defer whole.Close()
	want, err := whole.Read(1, last, 0)
	testkit.NoError(t, err)
	for range 2 {
		got, err := l.Read(1, last, 0)
		testkit.NoError(t, err)
		if !slices.EqualFunc(got, want, bytes.Equal) {
			t.Error("other entries are read")
		}
		if got := len(l.CommittedChunks()); got != len(files) {
			t.Errorf("%d committed chunks, want %d", got, len(files))
		}
		testkit.NoError(t, l.Close())
		l = open(t, ledger.Config{Dir: dir, FS: disk, After: last})
	}
	testkit.NoError(t, l.Append(last+3, series(9, last+3, plain)))
}

func copyVectors(t *testing.T) string {
	t.Helper()
	to := t.TempDir()
	testkit.NoError(t, os.CopyFS(to, os.DirFS("testdata/ledger")))
	return to
}

// TestReceiveRefusesChunksThatDoNotFit offers chunks that must not get into the directory: the next
// start would refuse it.
func TestReceiveRefusesChunksThatDoNotFit(t *testing.T) {
	disk := faultfs.New()
	l := open(t, ledger.Config{Dir: dir, FS: disk, After: 100})
	testkit.NoError(t, l.Append(101, series(2, 101, plain, signature)))
	files := vectorFiles(t)
	testkit.NoError(t, receive(l, files[2]))
	held := files[2].Name()
	for _, name := range []ledger.Name{
		{Start: 101, End: 102, Committed: true},
		{Start: 90, End: 101, Committed: true},
		{Start: held.Start - 1, End: held.Start, Committed: true},
		{Start: held.End, End: held.End + 1, Committed: true},
		{Start: 1, End: 100, Committed: true},
	} {
		if _, err := l.Receive(name); !errors.Is(err, ledger.ErrOverlap) {
			t.Errorf("%s: got %v, want %v", name, err, ledger.ErrOverlap)
		}
	}
	for _, name := range []ledger.Name{{Start: 90}, {Start: 90, End: 95, Committed: true, Ignored: true}, {Start: 90, End: 95, Committed: true, Recovery: true}} {
		if _, err := l.Receive(name); err == nil {
			t.Errorf("%s is received", name)
		}
	}
}

// TestReceiveResumesAnInterruptedChunk continues with what an earlier attempt has stored, and
// removes what belongs to other chunks.
func TestReceiveResumesAnInterruptedChunk(t *testing.T) {
	disk := faultfs.New()
	l := open(t, ledger.Config{Dir: dir, FS: disk, After: 100})
	size := func(name ledger.Name) int64 {
		t.Helper()
		in, err := l.Receive(name)
		testkit.NoError(t, err)
		defer in.Close()
		size, err := in.Size()
		testkit.NoError(t, err)
		_, err = in.WriteAt([]byte("part"), size)
		testkit.NoError(t, err)
		return size
	}
	a, b := ledger.Name{Start: 90, End: 100, Committed: true}, ledger.Name{Start: 80, End: 89, Committed: true}
	if got := []int64{size(a), size(a), size(b), size(a)}; !slices.Equal(got, []int64{0, 4, 0, 0}) {
		t.Errorf("they continue at %d", got)
	}
	in, err := l.Receive(a)
	testkit.NoError(t, err)
	testkit.NoError(t, in.Discard())
	testkit.NoError(t, in.Discard())
	if got := size(a); got != 0 {
		t.Errorf("%d bytes are left", got)
	}
	wantNames(t, disk)
	testkit.NoError(t, l.EndReceiving())
	testkit.NoError(t, l.EndReceiving())
	if got := disk.Files(); len(got) != 0 {
		t.Errorf("%d files are left", len(got))
	}
}

// TestCrashDuringReceiveLeavesWholeChunksWithoutGaps crashes at each disk operation. The next start
// finds whole chunks only, and no gap between them.
func TestCrashDuringReceiveLeavesWholeChunksWithoutGaps(t *testing.T) {
	files := vectorFiles(t)
	files = files[:4]
	last := files[len(files)-1].Last
	for step := 1; ; step++ {
		disk := faultfs.New()
		l := open(t, ledger.Config{Dir: dir, FS: disk, After: last})
		testkit.NoError(t, l.Append(last+1, series(9, last+1, plain, signature)))
		disk.CrashAt(disk.Steps() + step)
		var err error
		for i := len(files) - 1; i >= 0 && err == nil; i-- {
			err = receive(l, files[i])
		}
		if err == nil {
			return
		}
		for _, model := range []faultfs.Model{faultfs.Ordered, faultfs.Zeroed, faultfs.Unordered, faultfs.Kept} {
			rng := rand.New(rand.NewPCG(uint64(step), uint64(model))) //nolint:gosec // a seeded test
			again := open(t, ledger.Config{Dir: dir, FS: disk.Reboot(model, rng), After: last})
			first := again.First()
			if _, err := again.Read(first, last+2, 0); err != nil {
				t.Fatalf("crash at step %d: %v", step, err)
			}
			if from, to := again.Missing(); from > 1 || to != first-1 {
				t.Fatalf("crash at step %d: a gap from %d to %d", step, from, to)
			}
			testkit.NoError(t, again.Close())
		}
	}
}

// TestReuniteRestoresCommittedChunksAfterSkip closes the gap after a Skip: what was moved aside gets back, except for what was
// never committed.
func TestReuniteRestoresCommittedChunksAfterSkip(t *testing.T) {
	files := vectorFiles(t)
	disk := faultfs.New()
	for _, f := range files[:2] {
		content, err := os.ReadFile(f.File)
		testkit.NoError(t, err)
		disk.WriteFile(filepath.Join(dir, f.Name().String()), content)
	}
	l := open(t, ledger.Config{Dir: dir, FS: disk})
	second := files[1].Last
	testkit.NoError(t, l.Append(second+1, series(9, second+1, plain, plain, plain)))
	testkit.NoError(t, l.Commit(second+2))
	last := files[4].Last
	testkit.NoError(t, l.Skip(last, second+2))
	testkit.NoError(t, l.Append(last+1, series(9, last+1, plain, ending)))
	testkit.NoError(t, l.Commit(last+2))
	if from, to := l.Missing(); from != second+1 || to != last || l.Oldest() != last+1 {
		t.Errorf("entries %d to %d are missing, the log begins at %d", from, to, l.Oldest())
	}
	for _, i := range []int{4, 3, 2} {
		testkit.NoError(t, receive(l, files[i]))
	}
	if from, _ := l.Missing(); from != 0 {
		t.Errorf("entry %d is missing", from)
	}
	testkit.NoError(t, l.Reunite())
	testkit.NoError(t, l.EndReceiving())
	var want []string
	for _, f := range files[:5] {
		want = append(want, f.Name().String())
	}
	want = append(want, ledger.Name{Start: last + 1, End: last + 2, Committed: true}.String())
	slices.Sort(want)
	wantNames(t, disk, want...)
	if got, err := l.Read(1, last+2, 0); err != nil || len(got) != int(last+2) { //nolint:gosec // a test's numbers are small
		t.Errorf("%d entries, %v", len(got), err)
	}
}
