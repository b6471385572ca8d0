package keyindex

import (
	"bytes"
	"encoding/binary"
	"errors"
	"log/slog"
	"math"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"

	"synod"
	"synod/internal/store/ledger"
)

// watchedDisk counts what happens to the files of an index.
type watchedDisk struct {
	ledger.FS
	open, reads atomic.Int64
	beforeWrite func() error // may be nil
}

type watchedFile struct {
	ledger.File
	disk *watchedDisk
}

func (d *watchedDisk) Create(path string) (ledger.File, error) {
	f, err := d.FS.Create(path)
	d.open.Add(1)
	return watchedFile{f, d}, err
}

func (f watchedFile) ReadAt(p []byte, at int64) (int, error) {
	f.disk.reads.Add(1)
	return f.File.ReadAt(p, at)
}

func (f watchedFile) WriteAt(p []byte, at int64) (int, error) {
	if f.disk.beforeWrite != nil {
		if err := f.disk.beforeWrite(); err != nil {
			return 0, err
		}
	}
	return f.File.WriteAt(p, at)
}

func (f watchedFile) Close() error {
	f.disk.open.Add(-1)
	return f.File.Close()
}

// newIndex returns an index that writes a run after some entries. No file may outlast it.
func newIndex(t testing.TB, recent int) (*Index, *watchedDisk) {
	t.Helper()
	disk, dir := &watchedDisk{FS: ledger.Disk()}, t.TempDir()
	ix := New(disk, dir, slog.New(slog.DiscardHandler), func(error) {})
	ix.recentMax = recent
	t.Cleanup(func() {
		ix.Close()
		if names, err := os.ReadDir(dir); len(names) != 0 || err != nil || disk.open.Load() != 0 {
			t.Errorf("got the files %v, %d open ones and %v, want none", names, disk.open.Load(), err)
		}
	})
	return ix, disk
}

func keyOf(seqno synod.SeqNo) []byte { return strconv.AppendUint(nil, uint64(seqno), 10) }

// addKeys adds a new key for each of the transactions from..to, and waits for the merges.
func addKeys(ix *Index, from, to synod.SeqNo) {
	for seqno := from; seqno <= to; seqno++ {
		ix.Add(keyOf(seqno), seqno)
	}
	ix.merges.Wait()
}

func TestFindMatchesAModelWhileRunsAreMerged(t *testing.T) {
	ix, _ := newIndex(t, 100)
	r := rand.New(rand.NewPCG(1, 2))                                       //nolint:gosec // a test
	pick := func() string { return strconv.Itoa(r.IntN(2) * r.IntN(500)) } // key 0 fills many blocks
	model := map[string][]synod.SeqNo{}
	for seqno := synod.SeqNo(1); seqno <= 10_000; seqno++ {
		for range r.IntN(4) {
			key := pick()
			ix.Add([]byte(key), seqno)
			model[key] = slices.Compact(append(model[key], seqno))
		}
		if seqno%10 != 0 {
			continue
		}
		key, from, to, limit := pick(), synod.SeqNo(r.Uint64N(uint64(seqno))), synod.SeqNo(r.Uint64N(2*uint64(seqno))), 1+r.IntN(1+r.IntN(8000))
		want := slices.DeleteFunc(slices.Clone(model[key]), func(s synod.SeqNo) bool { return s < from || s > to })
		want = want[:min(limit, len(want))]
		if got, err := ix.Find([]byte(key), from, to, limit); err != nil || !slices.Equal(got, want) {
			t.Fatalf("key %s, %d to %d, at most %d: got %d transactions and %v, want %d", key, from, to, limit, len(got), err, len(want))
		}
	}
	ix.merges.Wait()
	for key, want := range model {
		if got, err := ix.Find([]byte(key), 0, math.MaxUint64, math.MaxInt); err != nil || !slices.Equal(got, want) {
			t.Fatalf("key %s: got %d transactions and %v, want %d", key, len(got), err, len(want))
		}
	}
	if got, err := ix.Keys(); got != len(model) || err != nil || ix.runs[0].level != 3 {
		t.Errorf("got %d keys, %v and level %d, want %d keys and level 3", got, err, ix.runs[0].level, len(model))
	}
}

func TestMemoryAndReadsStaySmall(t *testing.T) {
	const keys, levels = 100_000, 3
	ix, disk := newIndex(t, 1024)
	addKeys(ix, 1, keys)
	held := cap(ix.recent)
	for _, r := range ix.runs {
		held += cap(r.unsorted) + cap(r.firsts)
	}
	if held > 1024+keys/200 {
		t.Errorf("got %d entries in memory, want at most %d", held, 1024+keys/200)
	}
	disk.reads.Store(0)
	if got, err := ix.Find(keyOf(77), 1, keys, 10); !slices.Equal(got, []synod.SeqNo{77}) || err != nil || disk.reads.Load() > levels*fanIn {
		t.Errorf("got %v and %v with %d reads, want 77 with at most %d", got, err, disk.reads.Load(), levels*fanIn)
	}
}

func content(t *testing.T, r *run) []byte {
	t.Helper()
	b := make([]byte, 2*blockSize)
	if _, err := r.file.ReadAt(b, 0); err != nil {
		t.Fatal(err)
	}
	return b
}

func TestChangedFilesGiveNoWrongResult(t *testing.T) {
	for name, change := range map[string]func(own, older []byte) []byte{
		"a changed bit":      func(own, _ []byte) []byte { own[5] ^= 1; own[blockSize+5] ^= 1; return own },
		"swapped blocks":     func(own, _ []byte) []byte { return slices.Concat(own[blockSize:], own[:blockSize]) },
		"an older file":      func(_, older []byte) []byte { return older },
		"a file that is cut": func(own, _ []byte) []byte { return own[:100] },
	} {
		t.Run(name, func(t *testing.T) {
			const size = 2 * blockEntries
			ix, _ := newIndex(t, size)
			addKeys(ix, 1, 2*size)
			newer := ix.runs[1]
			changed := change(content(t, newer), content(t, ix.runs[0]))
			_, err := newer.file.WriteAt(changed, 0)
			if err := errors.Join(err, newer.file.Truncate(int64(len(changed)))); err != nil {
				t.Fatal(err)
			}
			if got, err := ix.Find(keyOf(size+1), 1, 2*size, 1); err == nil || ix.Err() == nil {
				t.Errorf("got %v and %v, want an error that lasts", got, err)
			}
		})
	}
}

func TestFilesShowNoEntry(t *testing.T) {
	ix, _ := newIndex(t, 2*blockEntries)
	addKeys(ix, 1, 2*blockEntries)
	first, b := ix.runs[0].firsts[0], content(t, ix.runs[0])
	for _, plain := range []uint64{first.key.high, uint64(first.seqno)} {
		if bytes.Contains(b, binary.BigEndian.AppendUint64(nil, plain)) {
			t.Errorf("the file has %x", plain)
		}
	}
}

func TestFailedWriteEndsTheIndex(t *testing.T) {
	ix, disk := newIndex(t, 10)
	disk.beforeWrite = func() error { return errors.New("broken") }
	addKeys(ix, 1, 1000)
	if got, err := ix.Find(keyOf(1000), 1, 1000, 1); err == nil || !strings.Contains(err.Error(), "broken") {
		t.Errorf("got %v and %v, want the error of the disk", got, err)
	}
}

func TestAddWaitsForASlowDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ix, disk := newIndex(t, 10)
		goOn := make(chan struct{})
		disk.beforeWrite = func() error { <-goOn; return nil }
		var adding sync.WaitGroup
		adding.Go(func() { addKeys(ix, 1, 1000) })
		synctest.Wait()
		if got, err := ix.Keys(); got != 10*(unwrittenMax+1) || err != nil {
			t.Errorf("got %d keys and %v, want %d", got, err, 10*(unwrittenMax+1))
		}
		close(goOn)
		adding.Wait()
		if got, err := ix.Keys(); got != 1000 || err != nil {
			t.Errorf("got %d keys and %v, want 1000", got, err)
		}
	})
}

// BenchmarkIndex adds as many keys as -benchtime says, such as 100000000x, and then searches for some.
func BenchmarkIndex(b *testing.B) {
	ix, disk := newIndex(b, recentMax)
	last := synod.SeqNo(b.N) //nolint:gosec // positive
	addKeys(ix, 1, last)
	b.StopTimer()
	disk.reads.Store(0)
	const searches = 1000
	for range searches {
		seqno := 1 + rand.N(last) //nolint:gosec // a test
		if got, err := ix.Find(keyOf(seqno), 1, last, 2); !slices.Equal(got, []synod.SeqNo{seqno}) || err != nil {
			b.Fatalf("got %v and %v, want %d", got, err, seqno)
		}
	}
	runtime.GC()
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)
	b.ReportMetric(float64(memory.HeapAlloc)/1e6, "MB-heap")
	b.ReportMetric(float64(disk.reads.Load())/searches, "reads/search")
}

func TestIndexLeavesRoomForTheLedger(t *testing.T) {
	const keys = fanIn * blockEntries
	ix, disk := newIndex(t, blockEntries)
	var spare atomic.Int64 // blocks
	ix.space = func(string) (free, size int64, ok bool) {
		return reserve.BytesMax + spare.Load()*blockSize, 1 << 40, true
	}
	last := synod.SeqNo(0)
	for _, c := range []struct{ spare, files int64 }{{fanIn / 2, fanIn}, {2 * fanIn, 2}} {
		spare.Store(c.spare)
		addKeys(ix, last+1, last+keys)
		last += keys
		got, err := ix.Find(keyOf(1), 1, last, 1)
		if err != nil || len(got) != 1 || disk.open.Load() != c.files {
			t.Errorf("room for %d blocks: got %v, %v and %d files, want %d files", c.spare, got, err, disk.open.Load(), c.files)
		}
	}
}

func TestShortagePausesTheIndex(t *testing.T) {
	for _, fault := range []error{errNoRoom, syscall.ENOSPC, syscall.EMFILE, syscall.ENOMEM} {
		synctest.Test(t, func(t *testing.T) {
			const keys = 10 * (unwrittenMax + 1)
			ix, disk := newIndex(t, 10)
			var over, reported atomic.Bool
			ix.report = func(err error) { reported.Store(errors.Is(err, fault)) }
			ix.space = func(string) (free, size int64, ok bool) { return 0, 1 << 40, fault == errNoRoom && !over.Load() }
			disk.beforeWrite = func() error {
				if over.Load() || fault == errNoRoom {
					return nil
				}
				return fault
			}
			for seqno := synod.SeqNo(1); seqno <= keys; seqno++ {
				ix.Add(keyOf(seqno), seqno)
			}
			synctest.Wait()
			if got, err := ix.Keys(); got != keys || err != nil || !ix.Full() || !reported.Load() || disk.open.Load() != 0 {
				t.Errorf("%v: got %d keys, %v and the pause %v, want all keys in a full index without files", fault, got, err, ix.Paused())
			}
			over.Store(true)
			if err := ix.AwaitRoom(t.Context()); err != nil {
				t.Fatal(err)
			}
			addKeys(ix, keys+1, 2*keys)
			if got, err := ix.Keys(); got != 2*keys || err != nil || ix.Paused() != nil || reported.Load() || ix.runs[0].level != 2 {
				t.Errorf("after %v: got %d keys, %v and the pause %v, want all keys in merged files", fault, got, err, ix.Paused())
			}
		})
	}
}
