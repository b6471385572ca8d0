package node_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"synod/internal/crypto/merkle"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/ledger"
	"synod/internal/store/snapshot"
	"synod/internal/store/tables"
	"synod/receipt"
)

// placeholderFor returns a file that passes for a snapshot as long as a node has no ledger secret. It has
// another last byte, and a receipt that the primary signs in the place of a former node.
func (s *service) placeholderFor(t *testing.T, file []byte) []byte {
	t.Helper()
	head, err := ledger.ReadSnapshotHead(bytes.NewReader(file), int64(len(file)))
	testkit.NoError(t, err)
	proof, err := receipt.Parse(file[head.ReceiptAt:])
	testkit.NoError(t, err)
	entry, leaf := bytes.Clone(file[:head.ReceiptAt]), *proof.LeafComponents
	entry[len(entry)-1]++
	leaf.ClaimsDigest = sha256.Sum256(entry)
	signature, err := s.ID().SignRoot(merkle.Children{leaf.Digest(), {}})
	testkit.NoError(t, err)
	text, err := json.Marshal(receipt.New(signature, leaf, []receipt.Step{{}}))
	testkit.NoError(t, err)
	return slices.Concat(entry, text)
}

// A node that gives the keys has committed the join request, so its record of key holders covers every
// snapshot from before that. The host could put a later one in the place of a former node's placeholder.
// That one could skip a constitution which a giver that is cut off has never seen.
func TestNodeJoinsOnlyFromSnapshotThatItVerifiedFirst(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := openOn(t, allowedGuest(t))
	recorded := s.firstSnapshot(s.path("snapshots"))
	later := contentOf(t, recorded)
	first := s.placeholderFor(t, later)

	s.on(allowedGuest(t))
	dir, cfg := s.joining(func(cfg object) { set(cfg, false, "command", "join", "fetch_recent_snapshot") })
	testkit.NoError(t, os.MkdirAll(filepath.Join(dir, "snapshots"), 0o700))
	size := max(len(first), len(later))
	put := func(file []byte) { // the node keeps the file open, and remembers its size
		padded := slices.Concat(file, bytes.Repeat([]byte(" "), size-len(file)))
		testkit.NoError(t, os.WriteFile(filepath.Join(dir, "snapshots", filepath.Base(recorded)), padded, 0o600))
	}
	put(first)
	fresh := s.mayEnd(dir, cfg)
	id := s.nodeID(fresh)
	s.status(id, tables.NodePending)
	put(later)
	s.pass(trustAction(id))
	select {
	case <-fresh.ended:
		if !errors.Is(fresh.err, snapshot.ErrReplaced) {
			t.Errorf("the node ended with %v, want %v", fresh.err, snapshot.ErrReplaced)
		}
	case <-fresh.Opened():
		t.Errorf("the node serves from a snapshot that it got after its join request, want %v", snapshot.ErrReplaced)
	}
}
