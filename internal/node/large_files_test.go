package node_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node/config"
	"synod/internal/store/ledger"
)

func TestLargeFileEndsWithTheOnlySnapshot(t *testing.T) {
	tier.Check(t)
	tier.WithoutDetector(t)
	t.Parallel()
	const writeBytes = 512 << 10
	s := newService(t)
	s.defaults = []config.Defaults{config.LargeFiles}
	s.startNodes(1)
	r, text := s.nodes[0], strings.Repeat("a", writeBytes)
	dir := filepath.Join(r.dir, "ledger")
	complete := func() []ledger.Chunk {
		all, _, err := ledger.List(dir)
		testkit.NoError(t, err)
		return ledger.OnlyCommitted(all)
	}
	s.put(r, 1, "first")
	s.poll("the snapshot of the opening", func() error {
		if len(s.committed(r)) == 0 {
			return errRetry
		}
		return nil
	})
	files, snapshots := len(complete()), len(s.committed(r))
	for range config.LargeChunkSize/writeBytes + 4 {
		s.put(r, 1, text)
	}
	s.poll("a complete file and its snapshot", func() error {
		if len(complete()) == files || len(s.committed(r)) == snapshots {
			return errRetry
		}
		return nil
	})
	added := complete()[files:]
	if len(added) != 1 || added[0].SizeBytes < config.LargeChunkSize || len(s.committed(r)) != snapshots+1 {
		t.Fatalf("got the files %+v and the snapshots %v, want one more of each", added, s.committed(r))
	}
	if !strings.HasPrefix(s.committed(r)[0], fmt.Sprintf("snapshot_%d_", added[0].Last)) {
		t.Errorf("got %s, want the snapshot at the end of %s", s.committed(r)[0], added[0].File)
	}
}
