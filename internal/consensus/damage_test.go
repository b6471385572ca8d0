package consensus

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"synod"
	"synod/internal/consensus/apply"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
	"synod/internal/store/tree"
)

// writer is a driven replica whose every signature ends a ledger file.
type writer struct {
	*Driver
	t      *testing.T
	tables *kv.Store
	said   bytes.Buffer
}

func newWriter(t *testing.T, id uint64, secret byte, change func(*Config)) *writer {
	t.Helper()
	w := &writer{t: t, tables: kv.New()}
	w.Driver = newDriven(t, id, func(c *Config) {
		chain := secrets.NewChain()
		chain.Set(1, secrets.SecretFrom([secrets.Size]byte{secret}))
		c.Machine, c.Signer = apply.New(w.tables, tree.NewTree(), chain, 1), empty{}
		c.Machine.OnSecrets = func(id synod.TxID, _ *kv.WriteSet) error {
			chain.Set(id.SeqNo+1, secrets.SecretFrom([secrets.Size]byte{secret, 1}))
			return nil
		}
		c.Logger, c.SignatureTxCount = slog.New(slog.NewTextHandler(&w.said, nil)), 1<<20
		c.Now = func() time.Time { return time.Unix(1000, 0) } // no signature becomes due by itself
		if id == 1 {
			c.Create = func() (*apply.Prepared, error) { return write(w.tables, nil), nil }
		}
		if change != nil {
			change(c)
		}
	})
	return w
}

// commit writes n values of a size, and a signature.
func (w *writer) commit(n, size int) {
	w.t.Helper()
	for range n {
		if w.Appends() >= diskMax/2 {
			w.Sync(w.Appends())
		}
		_, err := w.Order(write(w.tables, make([]byte, size)), false)
		testkit.NoError(w.t, err)
	}
	w.startSign()
	w.settle()
	for w.Sign(0); w.Appends() > 0; {
		w.Sync(w.Appends())
	}
}

// withOldFiles returns a leader that has neither its first entries nor their leaves in memory.
// The entries 1 to 3, 4 to 6, and 7 to 9 each have a file.
func withOldFiles(t *testing.T, secret byte) *writer {
	t.Helper()
	tier.WithoutDetector(t)
	w := newWriter(t, 1, secret, nil)
	w.commit(1, 8)
	w.commit(2, 8)
	w.commit(2, 8)
	w.commit(tree.Kept+100, tailBytes/tree.Kept)
	if _, err := w.cfg.Machine.Tree.Leaf(9); err == nil || !strings.HasSuffix(w.cfg.Log.Path(4), "ledger_4-6.committed") {
		t.Fatalf("entry 4 is in %s, and the tree says %v", w.cfg.Log.Path(4), err)
	}
	return w
}

// TestNoChangedBitIsSent changes each byte of an old file. A request for any of its entries gets
// the true entry, or none.
func TestNoChangedBitIsSent(t *testing.T) {
	tier.Check(t)
	w := withOldFiles(t, 1)
	path := w.cfg.Log.Path(4)
	want, err := w.cfg.Log.Read(1, 9, 0)
	testkit.NoError(t, err)
	content, err := os.ReadFile(path)
	testkit.NoError(t, err)
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	testkit.NoError(t, err)
	defer func() { testkit.NoError(t, f.Close()) }()
	sends := func(what string, from, to synod.SeqNo) bool {
		w.cfg.Log.Forget()
		w.oldLeaves = nil
		entries, _, err := w.reread(span{from, to, 0})
		for _, e := range entries {
			if !bytes.Equal(e.GetData(), want[e.GetIndex()-1]) {
				t.Errorf("%s: entry %d is sent with other bytes", what, e.GetIndex())
			}
		}
		return err == nil
	}
	for at, b := range content {
		what := fmt.Sprintf("byte %d", at)
		_, err := f.WriteAt([]byte{b ^ ledger.FlagForceChunkBefore}, int64(at)) // no tag covers this flag
		testkit.NoError(t, err)
		if sends(what, 1, 8) { // the leaf of entry 9 is in a tree that takes long to read
			t.Errorf("%s: the change is not noticed", what)
		}
		for seqno := synod.SeqNo(4); seqno <= 6; seqno++ {
			sends(what, seqno, seqno)
		}
		_, err = f.WriteAt([]byte{b}, int64(at))
		testkit.NoError(t, err)
	}
	for from := synod.SeqNo(1); from <= 9; from++ {
		if !sends("no damage", from, 9) || !sends("no damage", from, from) {
			t.Errorf("entry %d is not sent from a sound file", from)
		}
	}
}

// TestDamageIsReportedUntilRepaired: raft learns only that the entries are gone. The log names
// the file once.
func TestDamageIsReportedUntilRepaired(t *testing.T) {
	tier.Check(t)
	w, other := withOldFiles(t, 1), withOldFiles(t, 2)
	read := func(path string) []byte {
		b, err := os.ReadFile(path)
		testkit.NoError(t, err)
		return b
	}
	path := w.cfg.Log.Path(4)
	content := read(path)
	replace := func(content []byte) {
		testkit.NoError(t, os.RemoveAll(path))
		if content != nil {
			testkit.NoError(t, os.WriteFile(path, content, 0o600))
		}
	}
	retry := func() {
		later := w.cfg.Now().Add(w.cfg.ElectionTimeout)
		w.cfg.Now = func() time.Time { return later }
		w.Tick()
	}
	for name, damaged := range map[string][]byte{
		"missing": nil, "empty": {}, "truncated": content[:len(content)/2],
		"another file": read(w.cfg.Log.Path(7)), "of another service": read(other.cfg.Log.Path(4)),
	} {
		w.said.Reset()
		replace(damaged)
		w.cfg.Log.Forget()
		for range 3 {
			if entries, err := w.store.Entries(4, 6, 1<<20); !errors.Is(err, raft.ErrCompacted) || !w.Damaged() {
				t.Errorf("%s: %d entries, %v, damaged: %v; want none, and damage", name, len(entries), err, w.Damaged())
			}
			retry()
		}
		if n := strings.Count(w.said.String(), path); n != 1 {
			t.Errorf("%s: the log names the file %d times, want once:\n%s", name, n, &w.said)
		}
		replace(content)
		retry()
		if entries, err := w.store.Entries(1, 10, 1<<20); len(entries) != 9 || w.Damaged() {
			t.Errorf("%s, then repaired: %d entries, %v, damaged: %v; want 9", name, len(entries), err, w.Damaged())
		}
	}
}

// appendOf returns a message for node 2 with the entries from..to.
func (w *writer) appendOf(from, to uint64) *pb.Message {
	w.t.Helper()
	entries, err := w.store.Entries(from, to+1, 1<<20)
	testkit.NoError(w.t, err)
	before, err := w.store.Term(from - 1)
	testkit.NoError(w.t, err)
	return proto.CloneOf(&pb.Message{
		Type: pb.MsgApp.Enum(), From: new(uint64(1)), To: new(uint64(2)), Term: new(uint64(2)),
		Index: new(from - 1), LogTerm: new(before), Entries: entries, Commit: new(to),
	})
}

// TestInvalidEntryIsDropped: a faulty primary sends what it finds on its disk. The receiver
// takes the entries before the invalid one, and later the true one.
func TestInvalidEntryIsDropped(t *testing.T) {
	leader := newWriter(t, 1, 1, nil)
	leader.commit(3, 8)
	for name, at := range map[string]int{
		"version": 0, "flag that ends a chunk": 1, "tag": ledger.TagAt, "seqno": ledger.IVAt, "view": ledger.IVAt + 8,
		"type": ledger.PublicAt, "value": len(leader.appendOf(3, 3).Entries[0].Data) - 10,
	} {
		var responses []*pb.Message
		w := newWriter(t, 2, 1, func(c *Config) { c.Send = func(m *pb.Message) { responses = append(responses, m) } })
		deliver := func(from uint64, flip byte) {
			m := leader.appendOf(from, 5)
			m.Entries[3-from].Data[at] ^= flip
			for w.Deliver(m); w.Appends() > 0; {
				w.Sync(w.Appends())
			}
		}
		deliver(1, 1)
		deliver(3, 1)
		if w.Err() != nil || w.Ordered() != 2 || len(responses) != 1 || strings.Count(w.said.String(), "invalid entry") != 1 {
			t.Errorf("%s: %v, last entry %d, %d responses; want 2, with one response and one line:\n%s", name, w.Err(), w.Ordered(), len(responses), &w.said)
		}
		if deliver(3, 0); w.Committed().SeqNo != 5 {
			t.Errorf("%s: committed is %s, %v; want 5", name, w.Committed(), w.Err())
		}
	}
}

// TestEntriesAfterRekeyAreTakenAtOnce: they only seem invalid, until the entry before them is taken.
func TestEntriesAfterRekeyAreTakenAtOnce(t *testing.T) {
	leader, w := newWriter(t, 1, 1, nil), newWriter(t, 2, 1, nil)
	tx := leader.tables.Begin()
	defer tx.Release()
	tx.Put(tables.EncryptedLedgerSecrets, tables.UnitKey(), []byte("{}"))
	_, err := leader.Order(apply.Prepare(tx, [32]byte{}), false)
	testkit.NoError(t, err)
	leader.commit(2, 8)
	for w.Deliver(leader.appendOf(1, 5)); w.Appends() > 0; {
		w.Sync(w.Appends())
	}
	if w.Committed().SeqNo != 5 || w.Dropped() != 0 {
		t.Errorf("committed is %s, dropped %d, %v; want 5, and nothing dropped", w.Committed(), w.Dropped(), w.Err())
	}
}

// TestAppendUnderUnknownSecretIsRejected: entries that a node cannot open may follow a rekey that it has
// missed. The leader has to learn where its log ends.
func TestAppendUnderUnknownSecretIsRejected(t *testing.T) {
	leader := newWriter(t, 1, 1, nil)
	leader.commit(3, 8)
	var responses []*pb.Message
	w := newWriter(t, 2, 2, func(c *Config) { c.Send = func(m *pb.Message) { responses = append(responses, m) } })
	for w.Deliver(leader.appendOf(3, 5)); w.Appends() > 0; {
		w.Sync(w.Appends())
	}
	if !slices.ContainsFunc(responses, (*pb.Message).GetReject) {
		t.Errorf("got %v, want a rejection", responses)
	}
}
