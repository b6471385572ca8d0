package nodefiles

import (
	"context"
	"slices"
	"sync"
	"time"

	"synod"
	"synod/internal/store/ledger"
)

// relistAfter is how long a list of files is only extended. An operator may remove old files from the nodes.
const relistAfter = 10 * time.Minute

// known is what the nodes have told readers that poll, so that the next poll asks only for what is new.
type known struct {
	mu       sync.Mutex
	files    []File    // complete, from entry 1 and without a gap
	listedAt time.Time // when the nodes last listed all files

	prefix      ledger.PrefixName // the last one that was listed
	prefixBytes int64
}

// Polled returns a source for readers that list the files often. It asks the nodes only for new files, so it may
// list a file that they have lost. A backup must not use it.
func (s *Nodes) Polled() Source { return polled{s} }

// Relist makes the next list of a polled source a complete one. Call it when the nodes have pruned files.
func (s *Nodes) Relist() {
	s.known.mu.Lock()
	defer s.known.mu.Unlock()
	s.known.listedAt = time.Time{}
}

type polled struct{ *Nodes }

// Ledger implements Source.
func (s polled) Ledger(ctx context.Context, from synod.SeqNo) ([]File, error) {
	if from > 1 {
		return s.Nodes.Ledger(ctx, from)
	}
	k := &s.known
	k.mu.Lock()
	files, listedAt := k.files, k.listedAt
	k.mu.Unlock()
	if time.Since(listedAt) >= relistAfter {
		files, listedAt = nil, time.Now()
	}
	later, err := s.Nodes.Ledger(ctx, after(files, 1))
	if err != nil {
		return nil, err
	}
	files = slices.Concat(files, later)
	gapless, _ := Follow(files, 1)
	k.mu.Lock()
	defer k.mu.Unlock()
	k.files, k.listedAt = gapless, listedAt
	return files, nil
}

// after returns the entry that follows some complete files, or first if there are none.
func after(files []File, first synod.SeqNo) synod.SeqNo {
	if len(files) == 0 {
		return first
	}
	last, _ := CommittedChunk(files[len(files)-1].Name)
	return last.End + 1
}
