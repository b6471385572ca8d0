package consensus

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"testing"
	"time"

	"synod"
	"synod/internal/consensus/apply"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
	"synod/internal/store/tree"
)

// TestSubmitAndWait has many write at once and wait: all are told of commit, each of
// its own transaction, and have a proof if they asked.
func TestSubmitAndWait(t *testing.T) {
	g := newRig(t, nil)
	var mu sync.Mutex
	seen := map[synod.TxID]bool{}
	var wg sync.WaitGroup
	for i := range 16 {
		wg.Go(func() {
			for n := range 20 {
				tx := g.store.Begin()
				tx.Put("public:records", []byte(fmt.Sprint(i)), []byte("v"))
				id, status, proof, err := g.SubmitAndWait(t.Context(), apply.Prepare(tx, [32]byte{}), n%2 == 0)
				tx.Release()
				if err != nil || status != synod.TxCommitted || g.Committed().SeqNo < id.SeqNo {
					t.Errorf("%s is %s, %v", id, status, err)
					return
				}
				if n%2 == 0 && (proof == nil || fmt.Sprintf("%x", proof.Path.Root(g.entry(t, id.SeqNo).Leaf())) != proof.Signature.Record.Root) {
					t.Errorf("%s has no proof that fits", id)
				}
				mu.Lock()
				if seen[id] {
					t.Errorf("two transactions are %s", id)
				}
				seen[id] = true
				mu.Unlock()
			}
		})
	}
	wg.Wait()
}

// TestSubmitAndWaitEnds: who gives up learns where the transaction is, or why it is
// nowhere.
func TestSubmitAndWaitEnds(t *testing.T) {
	g := newRig(t, func(c *Config) {
		c.Signer = failing{}
		c.SignatureDelay, c.Quiet = time.Hour, time.Hour
	})
	put := func() *apply.Prepared {
		tx := g.store.Begin()
		t.Cleanup(tx.Release)
		tx.Put("public:records", []byte("k"), []byte("v"))
		return apply.Prepare(tx, [32]byte{})
	}
	for _, limit := range []time.Duration{0, 20 * time.Millisecond} {
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		id, status, _, err := g.SubmitAndWait(ctx, put(), false)
		cancel()
		if err != nil || status != synod.TxPending || id.SeqNo == 0 {
			t.Errorf("given up after %s: %s is %s, %v", limit, id, status, err)
		}
	}
	if n := g.waiters.count.Load(); n != 0 {
		t.Errorf("%d still wait", n)
	}
	late := g.store.Begin()
	defer late.Release()
	late.Get("public:records", []byte("k"))
	late.Put("public:records", []byte("k"), []byte("late"))
	g.write(t, "k", "2")
	if _, _, _, err := g.SubmitAndWait(t.Context(), apply.Prepare(late, [32]byte{}), false); !errors.Is(err, kv.ErrConflict) {
		t.Errorf("got %v, want a conflict", err)
	}
	done := make(chan synod.TxStatus, 1)
	go func() {
		_, status, _, _ := g.SubmitAndWait(context.Background(), put(), false)
		done <- status
	}()
	for g.waiters.count.Load() == 0 {
		runtime.Gosched()
	}
	if err := g.stop(); err != nil {
		t.Fatal(err)
	}
	if status := <-done; status != synod.TxPending {
		t.Errorf("%s after the end", status)
	}
	if _, _, _, err := g.SubmitAndWait(t.Context(), put(), false); !errors.Is(err, ErrStopped) {
		t.Errorf("after the end: %v", err)
	}
}

// failing is a signer that cannot sign but the first transaction's signature.
type failing struct{}

func (failing) Sign(id synod.TxID, root [32]byte, leaves []byte) (*tree.Signature, error) {
	if id.SeqNo > 2 {
		return nil, errors.New("no key")
	}
	return empty{}.Sign(id, root, leaves)
}

// TestAwaitedWriteIsSignedAtOnce: the signature of a write that waits for commit begins when the
// write is ordered, before it is on disk.
func TestAwaitedWriteIsSignedAtOnce(t *testing.T) {
	var store *kv.Store
	d := newDriven(t, 1, func(c *Config) {
		store = kv.New()
		chain := secrets.NewChain()
		chain.Set(1, secrets.SecretFrom([secrets.Size]byte{1}))
		c.Machine = apply.New(store, tree.NewTree(), chain, 64<<10)
		c.Create = func() (*apply.Prepared, error) { return write(store, nil), nil }
		c.Signer = empty{}
		c.SignatureDelay, c.Quiet = time.Hour, time.Hour
	})
	d.Sync(d.Appends())
	id, err := d.Order(write(store, []byte("v")), true)
	if err != nil {
		t.Fatal(err)
	}
	if !d.Signing() {
		t.Fatal("no signature is being made, but a request waits")
	}
	d.Sign(0)
	entries := d.Entries(d.Appends())
	if len(entries) != 2 {
		t.Fatalf("%d entries, want the transaction and its signature", len(entries))
	}
	if e, err := ledger.ParseEntry(entries[1].GetData()); err != nil || !e.IsSignature() {
		t.Errorf("the second is no signature: %v", err)
	}
	if d.Committed().SeqNo >= id.SeqNo {
		t.Error("committed before it is on disk")
	}
	d.Sync(d.Appends())
	if got := d.Committed().SeqNo; got != id.SeqNo+1 {
		t.Errorf("committed is %d, want the signature at %d", got, id.SeqNo+1)
	}
	if _, err := d.Order(write(store, []byte("v")), false); err != nil {
		t.Fatal(err)
	}
	if d.Signing() {
		t.Error("a signature is being made, but nobody waits")
	}
}

// failsOnce fails at its first signature for a write.
type failsOnce struct{ hasFailed bool }

func (s *failsOnce) Sign(id synod.TxID, root [32]byte, leaves []byte) (*tree.Signature, error) {
	if id.SeqNo > 2 && !s.hasFailed {
		s.hasFailed = true
		return nil, errors.New("no key")
	}
	return empty{}.Sign(id, root, leaves)
}

func TestQuickSignatureSharesTheSyncOfItsWriteAndIsTriedAgain(t *testing.T) {
	store, now := kv.New(), time.Unix(1, 0)
	d := newDriven(t, 1, func(c *Config) {
		chain := secrets.NewChain()
		chain.Set(1, secrets.SecretFrom([secrets.Size]byte{1}))
		c.Machine = apply.New(store, tree.NewTree(), chain, 64<<10)
		c.Create = func() (*apply.Prepared, error) { return write(store, nil), nil }
		c.Signer, c.SignsQuickly = &failsOnce{}, true
		c.SignatureDelay, c.Quiet = time.Hour, time.Hour
		c.Now = func() time.Time { return now }
	})
	d.Sync(d.Appends())
	for range 2 {
		_, err := d.Order(write(store, []byte("v")), true)
		if err != nil {
			t.Fatal(err)
		}
	}
	due := d.act()
	if due != signRetry {
		t.Fatalf("the next attempt is due in %s, want %s", due, signRetry)
	}
	now = now.Add(signRetry)
	d.settle()
	d.Sync(d.Appends())
	if d.Signing() || d.Committed().SeqNo != d.Ordered() {
		t.Errorf("%d is committed after one sync, want %d", d.Committed().SeqNo, d.Ordered())
	}
}

// empty makes signature transactions whose signatures are empty.
type empty struct{}

func (empty) Sign(id synod.TxID, root [32]byte, leaves []byte) (*tree.Signature, error) {
	sig := &tree.Signature{TxID: id, WriteSet: &kv.WriteSet{}}
	sig.Record.View, sig.Record.Seqno, sig.Record.Root = id.View, id.SeqNo, fmt.Sprintf("%x", root)
	record, err := json.Marshal(sig.Record)
	if err != nil {
		return nil, err
	}
	row := func(name string, value []byte) kv.MapWrites {
		return kv.MapWrites{Name: name, Writes: []kv.Write{{Key: tables.UnitKey(), Value: value}}}
	}
	sig.WriteSet.Maps = []kv.MapWrites{row(tables.COSESignatures, []byte(`""`)), row(tables.Signatures, record), row(tables.Tree, leaves)}
	return sig, nil
}
