package consensus

import (
	"errors"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/internal/consensus/apply"
	"synod/internal/store/ledger"
	"synod/internal/store/ledger/faultfs"
)

// A full disk ends nothing: what was accepted is committed once there is room,
// and until then everybody is told.
func TestAcceptedWritesCommitOnceAFullDiskHasRoom(t *testing.T) {
	disk := faultfs.New()
	g := newRig(t, func(c *Config) {
		var err error
		if c.Log, err = ledger.Open(ledger.Config{Dir: "ledger", FS: disk}); err != nil {
			t.Fatal(err)
		}
	})
	g.wait(t, g.write(t, "before", "v"))
	disk.SetCapacity(disk.Used() + 10_000)
	try := func() (synod.TxID, error) {
		tx := g.store.Begin()
		defer tx.Release()
		tx.Put("public:records", []byte("k"), []byte(strings.Repeat("v", 1000)))
		return g.Submit(apply.Prepare(tx, [32]byte{}))
	}
	var accepted []synod.TxID
	deadline := time.After(time.Minute)
	for {
		id, err := try()
		if errors.Is(err, ErrFull) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		accepted = append(accepted, id)
		select {
		case <-deadline:
			t.Fatal("the disk never is full")
		case <-time.After(time.Millisecond): // the disk gets its turn
		}
	}
	last := accepted[len(accepted)-1]
	if status := g.Status(last); status != synod.TxPending {
		t.Errorf("%s is %s on a full disk", last, status)
	}
	disk.SetCapacity(0)
	for _, id := range accepted {
		g.wait(t, id)
	}
	g.wait(t, g.write(t, "after", "v"))
	for seqno := synod.SeqNo(1); seqno <= last.SeqNo; seqno++ {
		g.entry(t, seqno)
	}
}
