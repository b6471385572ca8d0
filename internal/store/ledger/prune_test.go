package ledger_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/store/ledger"
	"synod/internal/store/ledger/faultfs"
)

func wantLeft(t testing.TB, l *ledger.Log, upTo synod.SeqNo, want ...string) {
	t.Helper()
	left, err := l.Sweep(upTo)
	testkit.NoError(t, err)
	if diff := cmp.Diff(want, left); diff != "" {
		t.Error(diff)
	}
}

func put(t testing.TB, disk *faultfs.Disk, path string, content []byte) {
	t.Helper()
	testkit.NoError(t, disk.MkdirAll(filepath.Dir(path)))
	disk.WriteFile(path, content)
}

// TestPruneAndSweepSurviveACrashAtAnyStep prunes a partly pruned ledger with leftovers. After the crash, nothing that
// must stay is lost, and a second attempt ends with the same files as one without a crash.
func TestPruneAndSweepSurviveACrashAtAnyStep(t *testing.T) {
	h := makeHistory(usual, 100)
	const upTo = 16
	whole := h.file(t, second)
	erase := func(l *ledger.Log) error {
		err := l.Prune(t.Context(), upTo)
		_, sweepErr := l.Sweep(upTo)
		return errors.Join(err, sweepErr)
	}
	begin := func() (*faultfs.Disk, *ledger.Log) {
		disk := faultfs.New()
		l := h.open(t, ledger.Config{FS: disk})
		testkit.NoError(t, l.Prune(t.Context(), 8))
		for _, path := range []string{"before_30/ledger_7-14.committed", "incoming/ledger_7-14.committed", "ledger_7.ignored", "ledger_7-14.committed"} {
			put(t, disk, filepath.Join(dir, path), whole)
		}
		return disk, l
	}
	want, l := begin()
	before := want.Steps()
	testkit.NoError(t, erase(l))
	steps := want.Steps() - before
	if got := slices.Sorted(maps.Keys(want.Files())); len(got) != 4 {
		t.Fatalf("without a crash: %v", got)
	}
	for step := 1; step <= steps; step++ {
		for seed := range 16 {
			disk, l := begin()
			disk.CrashAt(before + step)
			_ = erase(l)
			if !disk.Crashed() {
				t.Fatalf("no crash at step %d", step)
			}
			model := []faultfs.Model{faultfs.Ordered, faultfs.Zeroed, faultfs.Unordered, faultfs.Kept}[seed%4]
			disk = disk.Reboot(model, rand.New(rand.NewPCG(uint64(step), uint64(seed)))) //nolint:gosec // a test
			l = open(t, ledger.Config{FS: disk})
			if l.Oldest() != 1 || l.Last() != h.last() {
				t.Fatalf("step %d, seed %d: the log has %d to %d", step, seed, l.Oldest(), l.Last())
			}
			testkit.NoError(t, erase(l))
			h.wantPruned(t, l, upTo)
			// Only what is synced counts as erased.
			got := disk.Reboot(faultfs.Unordered, rand.New(rand.NewPCG(1, uint64(seed)))).Files() //nolint:gosec // a test
			maps.DeleteFunc(got, func(_ string, b []byte) bool { return len(b) == 0 })
			if !maps.EqualFunc(got, want.Files(), bytes.Equal) {
				t.Fatalf("step %d, seed %d: %v", step, seed, slices.Sorted(maps.Keys(got)))
			}
		}
	}
}

func TestPruneOutlastsAFailureOfAnyStep(t *testing.T) {
	h := makeHistory(usual, 100)
	for failing, failed := 1, true; failed; failing++ {
		disk := faultfs.New()
		l := h.open(t, ledger.Config{FS: disk})
		steps := 0
		disk.Fail(func(faultfs.Op, string) error {
			if steps++; steps == failing {
				return syscall.ENOSPC
			}
			return nil
		})
		_ = l.Prune(t.Context(), 18)
		failed = steps >= failing
		disk.Fail(nil)
		testkit.NoError(t, l.Prune(t.Context(), 18))
		wantLeft(t, l, 18)
		h.wantPruned(t, l, 18)
		if !l.Usable() || len(disk.Files()) != 4 {
			t.Fatalf("step %d: usable %t, files %v", failing, l.Usable(), slices.Sorted(maps.Keys(disk.Files())))
		}
	}
}

func TestDamagedFileDoesNotStopThePruningOfOthers(t *testing.T) {
	h := makeHistory(usual, 100)
	disk := faultfs.New()
	l := h.open(t, ledger.Config{FS: disk})
	path := filepath.Join(dir, second.String())
	disk.WriteFile(path, bytes.Replace(h.file(t, second), []byte("ccf.gov"), []byte("ccg.gov"), 1))
	if err := l.Prune(t.Context(), 20); !errors.Is(err, ledger.ErrMalformed) || !strings.Contains(err.Error(), path) {
		t.Errorf("got %v", err)
	}
	wantNames(t, disk, "ledger_1-6.pruned_6", "ledger_15-18.pruned_18", "ledger_19", "ledger_7-14.committed")
	wantLeft(t, l, 20, dir+"/ledger_19", path)
	if got := l.TakeSuspects(); !slices.Equal(got, []synod.SeqNo{7}) {
		t.Errorf("suspects %v", got)
	}

	// Another node has only the pruned file.
	in := testkit.Must(l.Receive(second.PrunedTo(14)))
	testkit.Must(in.WriteAt(testkit.Must(prunedBytes(t, h.file(t, second), second, 14)), 0))
	testkit.NoError(t, in.Keep())
	h.wantPruned(t, open(t, ledger.Config{FS: disk}), 18)
	h.wantPruned(t, l, 18)
}

// duringCopy calls a function when Prune has begun to write a file.
type duringCopy struct {
	ledger.FS
	do func()
}

func (d *duringCopy) Create(path string) (ledger.File, error) {
	if filepath.Base(filepath.Dir(path)) == ledger.PruningDir {
		d.do()
	}
	return d.FS.Create(path)
}

func TestAppendsAndReadsGoOnDuringTheCopy(t *testing.T) {
	h := makeHistory(usual+"aaE", 100)
	disk := &duringCopy{FS: faultfs.New()}
	l := history{entries: h.entries[:21]}.open(t, ledger.Config{FS: disk})
	disk.do = func() {
		next := l.Last() + 1
		testkit.NoError(t, l.Append(next, h.entries[next-1:next]))
		testkit.NoError(t, l.Commit(next))
		testkit.Must(l.Read(1, 1, 0))
	}
	testkit.NoError(t, l.Prune(t.Context(), 18))
	h.wantPruned(t, l, 18)
}

func TestPruneLeavesAFileThatASkipHasMoved(t *testing.T) {
	disk := &duringCopy{FS: faultfs.New()}
	l := makeHistory(usual, 100).open(t, ledger.Config{FS: disk})
	disk.do = func() { testkit.NoError(t, l.Skip(29, 21)) }
	testkit.NoError(t, l.Prune(t.Context(), 14))
	wantNames(t, disk)
	wantLeft(t, l, 14, dir+"/before_30/ledger_1-6.committed", dir+"/before_30/ledger_7-14.committed")
}

func TestPruneEndsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	disk := faultfs.New()
	l := makeHistory(usual, 100).open(t, ledger.Config{FS: &duringCopy{disk, cancel}})
	if err := l.Prune(ctx, 18); !errors.Is(err, context.Canceled) || l.PrunedTo() != 0 || len(disk.Files()) != 4 {
		t.Errorf("%v, pruned to %d", err, l.PrunedTo())
	}
}

func TestReadersSeeNoDamageWhileFilesArePruned(t *testing.T) {
	h := makeHistory(strings.Repeat("avasaE", 8), 100)
	l := h.open(t, ledger.Config{Dir: t.TempDir(), CacheFiles: 1})
	ctx, stop := context.WithCancel(t.Context())
	var readers sync.WaitGroup
	for range 2 {
		readers.Go(func() {
			for i := 0; ctx.Err() == nil; i = (i + 1) % len(h.entries) {
				seqno := synod.SeqNo(i + 1) //nolint:gosec // an index
				got, err := l.Read(seqno, seqno, 0)
				if err == nil && bytes.Equal(got[0], h.entries[i]) || !h.kept[i] && errors.As(err, new(*ledger.PrunedError)) {
					continue
				}
				t.Errorf("entry %d: %v", seqno, err)
				return
			}
		})
	}
	var err error
	for upTo := synod.SeqNo(3); upTo <= h.last() && err == nil; upTo += 3 {
		err = l.Prune(t.Context(), upTo)
	}
	stop()
	readers.Wait()
	testkit.NoError(t, err)
	if suspects := l.TakeSuspects(); len(suspects) > 0 {
		t.Errorf("suspects %v", suspects)
	}
}

func TestOpenPrefixSurvivesAPruneOrFails(t *testing.T) {
	l := makeHistory(usual, 100).open(t, ledger.Config{FS: faultfs.New()})
	read := func(p *ledger.Prefix) ([]byte, error) { return io.ReadAll(io.NewSectionReader(p, 0, p.Size())) }
	stays := testkit.Must(l.OpenPrefix(ledger.PrefixName{Start: 11, End: 14}, 21))
	goes := testkit.Must(l.OpenPrefix(ledger.PrefixName{Start: 9, End: 14}, 21))
	want := testkit.Must(read(stays))
	testkit.NoError(t, l.Prune(t.Context(), 10))
	if got, err := read(stays); !bytes.Equal(got, want) {
		t.Errorf("the entries have moved in their file, and the prefix has changed: %v", err)
	}
	if _, err := read(goes); !errors.Is(err, ledger.ErrNotFound) {
		t.Errorf("a prefix with a dropped entry: %v", err)
	}
}

func TestSweepRemovesOnlyCopies(t *testing.T) {
	h := makeHistory(usual, 100)
	whole := h.file(t, second)
	// chunk is an incomplete file with the entries from 7 on of a ledger that went another way.
	chunk := func(letters string) []byte {
		return bytes.Join(append([][]byte{make([]byte, 8)}, makeHistory("vaasaE"+letters, 99).entries[6:]...), nil)
	}
	const kept, gone, reported = "stays", "is removed", "is reported"
	for _, x := range []struct {
		path    string
		content []byte
		want    string
	}{
		{"ledger/ledger_7-14.committed", whole, gone},
		{"ledger/ledger_7-14.pruned_7", testkit.Must(prunedBytes(t, whole, second, 7)), gone},
		{"ledger/ledger_7-14.committed.ignored", whole, gone},
		{"ledger/ledger_7-14.committed_prefix", whole, gone},
		{"ledger/before_30/ledger_7-14.committed", whole, gone},
		{"ledger/incoming/ledger_7-14.committed", whole[:300], gone},
		{"ledger/pruning/unfinished", whole[:300], gone},
		{"ledger/ledger_7.ignored", chunk("aa"), gone},
		{"ledger/ledger_7.ignored", chunk("av"), reported},              // a vote that a recovery has set aside
		{"ledger/ledger_7.recovery.ignored", chunk("aaaaaa"), reported}, // the only copy of entries after the horizon
		{"ledger/ledger_7.ignored", chunk("av")[:400], reported},
		{"ledger/ledger_7.ignored", chunk("vv"), kept},
		{"ledger/ledger_15-18.committed.ignored", []byte("after the horizon"), kept},
		{"ledger/notes", whole, kept},
		{"ledger/copy/ledger_7-14.committed", whole, reported},
		{"archive/ledger_7-14.committed", whole, reported},
		{"archive/ledger_7-14.pruned_14", testkit.Must(prunedBytes(t, whole, second, 14)), kept},
	} {
		disk := faultfs.New()
		testkit.NoError(t, disk.MkdirAll("archive"))
		l := h.open(t, ledger.Config{FS: disk, ReadOnlyDirs: []string{"archive"}})
		testkit.NoError(t, l.Prune(t.Context(), 10))
		put(t, disk, x.path, x.content)
		got := kept
		switch left := testkit.Must(l.Sweep(10)); {
		case disk.Files()[x.path] == nil && len(left) == 0:
			got = gone
		case slices.Equal(left, []string{x.path}):
			got = reported
		case len(left) > 0:
			got = fmt.Sprint(left)
		}
		if got != x.want {
			t.Errorf("%s with %d bytes %s, want that it %s", x.path, len(x.content), got, x.want)
		}
		h.wantPruned(t, l, 10)
	}
}

func TestSweepKeepsTheCopyOfADamagedOrDeletedFile(t *testing.T) {
	h := makeHistory(usual, 100)
	for what, harm := range map[string]func(path string) error{
		"deleted": os.Remove,
		"damaged": func(path string) error {
			return os.WriteFile(path, bytes.Replace(testkit.Must(os.ReadFile(path)), []byte("vote"), []byte("veto"), 1), 0o600) //nolint:gosec // the test's directory
		},
	} {
		home := t.TempDir()
		l := h.open(t, ledger.Config{Dir: home})
		testkit.NoError(t, l.Prune(t.Context(), 14))
		h.wantPruned(t, l, 14) // the log has the file open now
		testkit.NoError(t, harm(filepath.Join(home, "ledger_7-14.pruned_14")))
		copied := filepath.Join(home, second.String())
		testkit.NoError(t, os.WriteFile(copied, h.file(t, second), 0o600))
		if left := testkit.Must(l.Sweep(14)); !slices.Equal(left, []string{copied}) {
			t.Errorf("%s: left %v", what, left)
		}
	}
}

func TestSweepLeavesTheFileThatIsBeingReceived(t *testing.T) {
	l := open(t, ledger.Config{FS: faultfs.New(), After: 14})
	in := testkit.Must(l.Receive(second))
	wantLeft(t, l, 10, dir+"/incoming/ledger_7-14.committed")
	testkit.NoError(t, in.Close())
	wantLeft(t, l, 10)
}

func TestOpenPrefersItsMainDirectoryAndThenTheLeastPruned(t *testing.T) {
	h := makeHistory(usual, 100)
	disk := faultfs.New()
	testkit.NoError(t, h.open(t, ledger.Config{FS: disk}).Prune(t.Context(), 14))
	put(t, disk, "archive/"+second.String(), h.file(t, second))
	cfg := ledger.Config{FS: disk, ReadOnlyDirs: []string{"archive"}}
	h.wantPruned(t, open(t, cfg), 14)
	put(t, disk, dir+"/ledger_7-14.pruned_8", testkit.Must(prunedBytes(t, h.file(t, second), second, 8)))
	h.wantPruned(t, open(t, cfg), 8)
}

func TestPruneLeavesTheFilesOfAnUnfinishedRecovery(t *testing.T) {
	h := makeHistory(usual, 100)
	disk := faultfs.New()
	l := open(t, ledger.Config{FS: disk})
	l.BeginRecovery(6)
	testkit.NoError(t, l.Append(1, h.entries[:14]))
	testkit.NoError(t, l.Commit(14))
	testkit.NoError(t, l.Prune(t.Context(), 14))
	wantLeft(t, l, 14, dir+"/ledger_7-14.committed.recovery")
	open(t, ledger.Config{FS: disk})
	wantNames(t, disk, "ledger_1-6.pruned_6", "ledger_7-14.committed.recovery.ignored")
}

func TestPruneCopiesWhatOnlyAReadOnlyDirectoryHas(t *testing.T) {
	h := makeHistory(usual, 100)
	for _, late := range []bool{false, true} {
		disk := faultfs.New()
		testkit.NoError(t, disk.MkdirAll("archive"))
		testkit.NoError(t, h.open(t, ledger.Config{FS: disk}).Close())
		const first = "/ledger_1-6.committed"
		whole := disk.Files()[dir+first]
		testkit.NoError(t, disk.Remove(dir+first))
		if !late {
			put(t, disk, "archive"+first, whole)
		}
		l := open(t, ledger.Config{FS: disk, ReadOnlyDirs: []string{"archive"}, After: 6})
		if late {
			put(t, disk, "archive"+first, whole)
		}
		testkit.NoError(t, l.Prune(t.Context(), 14))
		wantLeft(t, l, 14, "archive"+first)
		testkit.NoError(t, disk.Remove("archive"+first))
		wantLeft(t, l, 14)
		h.wantPruned(t, l, 14)
	}
}
