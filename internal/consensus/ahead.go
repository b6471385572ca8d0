package consensus

import (
	"runtime"
	"sync"

	pb "go.etcd.io/raft/v3/raftpb"

	"synod/internal/consensus/apply"
)

// openAheadMin is the smallest number of entries in a message that are opened on several processors.
const openAheadMin = 128

// arrival is a message of another node.
type arrival struct {
	message *pb.Message
	opened  []apply.Opened // one for each entry, or none
}

// openAhead opens the many entries that a node gets while it catches up. It runs on the goroutine
// that has received them, while the replica installs the entries before.
func (r *Replica) openAhead(m *pb.Message) arrival {
	entries := m.GetEntries()
	if m.GetType() != pb.MsgApp || len(entries) < openAheadMin {
		return arrival{message: m}
	}
	opened, workers := make([]apply.Opened, len(entries)), runtime.GOMAXPROCS(0)
	var wg sync.WaitGroup
	size := (len(entries) + workers - 1) / workers
	for from := 0; from < len(entries); from += size {
		wg.Go(func() {
			for i := from; i < min(from+size, len(entries)); i++ {
				r.cfg.Machine.Open(&opened[i], entries[i].GetData())
			}
		})
	}
	wg.Wait()
	return arrival{m, opened}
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
