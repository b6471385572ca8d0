package host_test

import (
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"synod"
	"synod/app"
	"synod/internal/base/shortage"
	"synod/internal/lab/testkit"
	"synod/internal/node/host"
	"synod/internal/store/ledger"
)

// fullDisk makes no files while it is full.
type fullDisk struct {
	ledger.FS
	full atomic.Bool
}

func (d *fullDisk) Create(path string) (ledger.File, error) {
	if d.full.Load() {
		return nil, syscall.ENOSPC
	}
	return d.FS.Create(path)
}

func TestIndexIsCompleteAfterALongPause(t *testing.T) {
	svc, n := node(t)
	h, disk := n.(*host.Host), &fullDisk{FS: ledger.Disk()}
	h.IndexFS, h.Pauses = disk, shortage.NewPauses(slog.New(slog.DiscardHandler))
	disk.full.Store(true)
	a := app.New("x")
	var applied atomic.Int64
	ix := a.IndexBy("ix", "m", func(w app.Write) [][]byte {
		applied.Add(1)
		if string(w.Key) == "large" {
			return make([][]byte, 300_000) // more than an index keeps in memory
		}
		return [][]byte{w.Key}
	})
	if err := h.InstallIndexes(a); err != nil {
		t.Fatal(err)
	}
	write := func(key string) synod.SeqNo {
		id := svc.Write(func(tx app.Tx) { tx.Put("m", []byte(key), nil) })
		svc.Proof(id)
		return id.SeqNo
	}
	c := &app.Context{}
	c.Attach(n)
	want := []synod.SeqNo{write("k")}
	write("large")
	want = append(want, write("k"), write("k"))
	testkit.Eventually(t, time.Minute, "a response that names the cause", func() bool {
		_, err := ix.Find(c, []byte("k"), 1, want[1], 0)
		return errors.Is(err, app.ErrNotYet) && strings.Contains(err.Error(), "paused while the disk is full")
	})
	if got := h.Pauses.List(); !slices.Equal(got, []shortage.Pause{{Part: "index ix", Reason: shortage.ErrDisk.Error()}}) {
		t.Errorf("got the pauses %v, want the index", got)
	}
	if got, err := ix.Find(c, []byte("k"), 1, want[1]-1, 0); !slices.Equal(got, want[:1]) || err != nil {
		t.Errorf("before the pause: got %v and %v, want %v", got, err, want[:1])
	}

	disk.full.Store(false)
	for range 2 { // from the ledger, and then from commits
		want = append(want, write("k"))
		var got []synod.SeqNo
		testkit.Eventually(t, time.Minute, "the index continues", func() bool {
			var err error
			got, err = ix.Find(c, []byte("k"), 1, want[len(want)-1], 0)
			return err == nil
		})
		if !slices.Equal(got, want) || applied.Load() != int64(len(want)+1) || len(h.Pauses.List()) != 0 {
			t.Errorf("got %v from %d transactions and the pauses %v, want %v, each once, and no pause", got, applied.Load(), h.Pauses.List(), want)
		}
	}
}
