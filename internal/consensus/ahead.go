package consensus

import (
	"context"
	"errors"
	"log/slog"
	"runtime"
	"sync"

	pb "go.etcd.io/raft/v3/raftpb"

	"synod"
	"synod/internal/consensus/apply"
	"synod/internal/store/ledger"
)

// openAheadMin is the smallest number of entries in a message that are opened on several CPUs.
const openAheadMin = 128

// arrival is a message of another node.
type arrival struct {
	message *pb.Message
	opened  []apply.Opened // one for each entry, or none
	genuine func() bool    // see ReceiveIf; may be nil
}

// openAhead opens the entries of a message. It runs on the goroutine that has received them,
// while the replica installs the entries before.
func (r *Replica) openAhead(m *pb.Message) arrival {
	entries := m.GetEntries()
	if m.GetType() != pb.MsgApp || len(entries) == 0 {
		return arrival{message: m}
	}
	opened, workers := make([]apply.Opened, len(entries)), runtime.GOMAXPROCS(0)
	open := func(from, to int) {
		for i := from; i < to; i++ {
			r.cfg.Machine.Open(&opened[i], entries[i].GetData())
		}
	}
	if len(entries) < openAheadMin {
		open(0, len(entries))
		return arrival{message: m, opened: opened}
	}
	var wg sync.WaitGroup
	size := (len(entries) + workers - 1) / workers
	for from := 0; from < len(entries); from += size {
		// Goroutines: each opens its part of the entries. The caller waits.
		wg.Go(func() { open(from, min(from+size, len(entries))) })
	}
	wg.Wait()
	return arrival{message: m, opened: opened}
}

// stepEntries passes an append to raft, but only up to the first invalid entry, because raft
// cannot take an entry back. An entry may only seem invalid, because an earlier one brings its
// ledger secret. So the rest is opened again when the entries before it are taken.
func (r *Replica) stepEntries(a arrival) {
	proof := proofIn(a.message)
	for again := false; ; again = true {
		m := a.message
		n, err := a.valid()
		switch {
		case err == nil:
			r.ahead = append(r.ahead, a)
			r.stepProven(m, proof)
			return
		case n > 0:
			r.ahead = append(r.ahead, a)
			r.stepProven(part(m, 0, n), proof)
		case again:
			r.drop(m, err)
			return
		}
		if r.ready(); r.failed != nil || r.receiving() == nil {
			return // the leader sends the rest again
		}
		rest := part(m, n, len(m.GetEntries()))
		rest.ProtoReflect().SetUnknown(m.ProtoReflect().GetUnknown()) // the proof
		// The log has changed since the whole append was admitted.
		if !r.admitLeader(rest) {
			return
		}
		a = r.openAhead(rest)
	}
}

// valid returns the number of entries before the first invalid one, and the fault of that one.
func (a arrival) valid() (int, error) {
	for i := range a.opened {
		o := &a.opened[i]
		if err := o.Err(); err != nil {
			return i, err
		}
		if o.Entry.Flags&ledger.FlagForceChunkAfter != 0 && !o.Entry.IsSignature() {
			return i, errors.New("it ends a chunk, but is not a signature")
		}
	}
	return len(a.opened), nil
}

// part returns an append with some of the entries of another one.
func part(m *pb.Message, from, to int) *pb.Message {
	p := &pb.Message{Type: m.Type, From: m.From, To: m.To, Term: m.Term, Commit: m.Commit, Index: m.Index, LogTerm: m.LogTerm, Entries: m.Entries[from:to:to]}
	if from > 0 {
		p.Index, p.LogTerm = m.Entries[from-1].Index, m.Entries[from-1].Term
	}
	return p
}

// drop handles an append whose first entry is invalid. If it does not continue this log, its
// ledger secret may be unknown, and raft has to tell the leader what is missing. Otherwise there
// is no response, so that the leader repeats the entry only with each heartbeat.
func (r *Replica) drop(m *pb.Message, err error) {
	after := synod.TxID{View: synod.View(m.GetLogTerm()), SeqNo: synod.SeqNo(m.GetIndex())}
	if after != r.applied && !r.ordersAt(after) {
		r.stepIn(part(m, 0, 0))
		return
	}
	if id := (synod.TxID{View: synod.View(m.GetTerm()), SeqNo: after.SeqNo + 1}); id != r.dropped {
		r.dropped = id
		r.cfg.Logger.LogAttrs(context.Background(), levelFail, "the primary sends an invalid entry; verify its ledger files",
			slog.Uint64("node", m.GetFrom()), attrSeqNo(id.SeqNo), attrErr(err))
	}
}

// openedEntry returns an entry as openAhead has opened it, or opens it now. Raft may have taken
// only some entries of the messages, or those of another message with the same positions.
func (r *Replica) openedEntry(e *pb.Entry) *apply.Opened {
	for _, a := range r.ahead {
		entries := a.message.GetEntries()
		if i := e.GetIndex() - entries[0].GetIndex(); i < uint64(len(entries)) && entries[i] == e {
			return &a.opened[i]
		}
	}
	opened := &apply.Opened{}
	r.cfg.Machine.Open(opened, e.GetData())
	return opened
}
