package apply

import (
	"sync/atomic"

	"synod"
)

// schedule decides after which signatures a snapshot is due (CCF: src/node/snapshotter.h).
// A regular snapshot is due at the first signature that is at least every entries after the
// last regular one, and later if the state is large. Another one is due at the next signature after
// a request.
//
// Each snapshot ends a ledger file, because a node that joins from it begins its first file there. With perFile, regular
// snapshots add no files: they wait for a signature that ends a file anyway.
type schedule struct {
	off   bool        // no snapshot is due
	every synod.SeqNo // 0: only on request
	last  synod.SeqNo // signature of the last regular snapshot, or the start of the machine
	asked synod.SeqNo // newest transaction that requests a snapshot and has none yet, or 0
	due   []due       // after the last commit, oldest first

	perFile int64 // least growth of the ledger in bytes; 0 if snapshots follow every

	grown int64        // bytes of the entries since the last regular snapshot
	size  atomic.Int64 // bytes of the last snapshot that this node has written
}

const (
	// smallSnapshotMax is the size in bytes up to which snapshots follow the number of entries alone.
	smallSnapshotMax = 8 << 20
	// ledgerPerSnapshot is how many times its size the ledger must grow after a larger snapshot,
	// before the next regular one. So a transaction's share of the snapshots, in time and in
	// bytes, does not grow with the state.
	ledgerPerSnapshot = 2
)

// worthwhile reports whether the ledger has grown enough for a regular snapshot.
func (s *schedule) worthwhile() bool {
	size := s.size.Load()
	return size <= smallSnapshotMax || s.grown >= ledgerPerSnapshot*size
}

// inTurn reports whether a regular snapshot is due after the signature at seqno.
func (s *schedule) inTurn(seqno synod.SeqNo, endsFile bool) bool {
	if s.perFile > 0 {
		return endsFile && s.grown >= s.perFile && s.worthwhile()
	}
	return s.every > 0 && seqno >= s.last+s.every && s.worthwhile()
}

type due struct {
	seqno synod.SeqNo
	last  synod.SeqNo // earlier value of schedule.last
	asked synod.SeqNo // earlier value of schedule.asked
}

// signed records the signature at seqno, and reports whether a snapshot is due after it. endsFile
// says that the signature ends a ledger file even without a snapshot.
func (s *schedule) signed(seqno synod.SeqNo, endsFile bool) bool {
	if s.off {
		return false
	}
	inTurn := s.inTurn(seqno, endsFile)
	if !inTurn && s.asked == 0 {
		return false
	}
	s.due = append(s.due, due{seqno, s.last, s.asked})
	s.asked = 0
	if inTurn {
		s.last, s.grown = seqno, 0
	}
	return true
}

// rollback undoes the changes after seqno.
func (s *schedule) rollback(seqno synod.SeqNo) {
	for n := len(s.due); n > 0 && s.due[n-1].seqno > seqno; n = len(s.due) {
		s.last, s.asked = s.due[n-1].last, s.due[n-1].asked
		s.due = s.due[:n-1]
	}
	if s.asked > seqno {
		s.asked = 0
	}
}

// committed drops the undo data up to seqno.
func (s *schedule) committed(seqno synod.SeqNo) {
	n := 0
	for n < len(s.due) && s.due[n].seqno <= seqno {
		n++
	}
	s.due = append(s.due[:0], s.due[n:]...)
}

// SnapshotsDue returns the signatures up to seqno after which a snapshot is due. It leaves
// out those before the last Commit.
func (m *Machine) SnapshotsDue(seqno synod.SeqNo) []synod.SeqNo {
	var list []synod.SeqNo
	for _, d := range m.snapshots.due {
		if d.seqno <= seqno {
			list = append(list, d.seqno)
		}
	}
	return list
}

// SnapshotEvery sets the number of entries after which a snapshot is due. 0 means only on
// request. Call it before the machine is used.
func (m *Machine) SnapshotEvery(entries uint64) { m.snapshots.every = synod.SeqNo(entries) }

// SnapshotPerFile makes regular snapshots follow the bytes of the ledger, and not the number of its entries. One is due at
// the end of a file, if the ledger has grown by at least this many bytes. Call it before the machine is used.
func (m *Machine) SnapshotPerFile(bytes int64) { m.snapshots.perFile = bytes }

// SnapshotWritten records the size of a snapshot, in bytes. Any goroutine may call it.
func (m *Machine) SnapshotWritten(size int64) { m.snapshots.size.Store(size) }

// Begin sets the starting point of the machine, if a state was loaded into the store and
// the tree. seqno is the signature after which this state was taken.
func (m *Machine) Begin(seqno synod.SeqNo) { m.snapshots.last = seqno }
