package custody

import (
	"errors"
	"testing"

	"synod"
	"synod/internal/crypto/attest"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
	"synod/internal/store/snapshot"
)

// joinRecoveryOf lets first recover its own ledger, and gives twin the keys of that recovery.
func joinRecoveryOf(t *testing.T, first, twin *testNode) {
	t.Helper()
	last := first.node.Tree.Last()
	testkit.NoError(t, first.FoundRecovered(last))
	testkit.NoError(t, twin.Accept(first.keysFor(twin), last+1, true))
}

// restoreWith returns the result of the proof, as if the node had committed a signature of the recovery.
func (n *testNode) restoreWith(latest *secrets.Secret) error {
	n.anchor.Store(1)
	tx := n.node.Store.Begin()
	defer tx.Release()
	return n.restore(tx, latest, nil)
}

// The host recovers a ledger that a former node has forged, and proves it with its own secret. So it gets
// the recovery's keys. A twin that it has stalled still opens members' shares, and takes any entry.
func TestTwinProvesOnlyTheLedgerOfTheFirstNode(t *testing.T) {
	tier.Check(t)
	for _, forged := range []bool{false, true} {
		lost, twin := openService(t)
		_, secret := lost.chain.Latest()
		first, want := lost, error(nil)
		if forged {
			first, twin = openService(t)
			want = ErrForged
		}
		joinRecoveryOf(t, first, twin)
		testkit.NoError(t, twin.BeginsFrom(nil))
		twin.chain.Set(1, secret) // this test's machine cannot skip private tables
		testkit.NoError(t, twin.follow(lost))
		testkit.NoError(t, twin.node.Ledger.Append(1, lost.log))
		if err := twin.restoreWith(secret); !errors.Is(err, want) {
			t.Errorf("the first node has read a forged ledger: %v: got %v, want %v", forged, err, want)
		}
	}
}

// Whoever has the recovery's keys can record any snapshot in the entries after the recovered ones.
func TestRecordAfterRecoveryProvesNoSnapshot(t *testing.T) {
	tier.Check(t)
	for name, later := range map[string]bool{"at the last signature": false, "after it": true} {
		first, twin := openService(t)
		_, secret := first.chain.Latest()
		s := &Snapshot{Proof: first.snapshot(1, 2), Open: func(*secrets.Chain) error { return secrets.ErrAuthentication }}
		if later {
			s.SeqNo, s.Open = s.SeqNo+1, func(*secrets.Chain) error { return nil }
		}
		joinRecoveryOf(t, first, twin)
		testkit.NoError(t, twin.BeginsFrom(s))
		testkit.NoError(t, twin.follow(first))
		s.recordedAt.Store(uint64(s.Evidence.SeqNo))
		if err := twin.restoreWith(secret); !errors.Is(err, ErrForged) {
			t.Errorf("a snapshot %s: got %v, want %v", name, err, ErrForged)
		}
	}
}

// The host chooses the snapshot that a recovery names in its own founding statement.
func TestOnlyAnEarlierStatementProvesASnapshot(t *testing.T) {
	tier.Check(t)
	for name, c := range map[string]struct {
		digest  byte // the node's snapshot has 1
		earlier bool
		want    bool
	}{
		"of an earlier recovery": {1, true, true},
		"of this recovery":       {1, false, false},
		"for another snapshot":   {2, true, false},
	} {
		n, _ := openService(t)
		_, secret := n.chain.Latest()
		s := &Snapshot{Proof: n.snapshot(1, 100), Open: func(*secrets.Chain) error { return secrets.ErrAuthentication }}
		testkit.NoError(t, n.BeginsFrom(s))
		n.write(put("x"))
		n.commit()
		last := n.node.Tree.Last()
		n.recoverFrom(n.snapshot(c.digest, 0))
		n.commit()
		if c.earlier {
			last = n.node.Tree.Last()
			n.recoverFrom(n.snapshot(1, 0))
			n.commit()
		}
		testkit.NoError(t, n.node.Ledger.Append(1, n.log))
		err := n.proveRecovered(secret, last, testkit.Must(ledger.ParseEntry(n.log[last-1])).Leaf())
		if (err == nil) != c.want || errors.Is(err, ErrForged) == c.want {
			t.Errorf("a statement %s: got %v, want a proof: %v", name, err, c.want)
		}
	}
}

// A forged snapshot can have the true Merkle tree. A twin with the true ledger in its place would
// prove the entries that the first node has made from forged tables.
func TestTwinNeedsTheUnrecordedSnapshot(t *testing.T) {
	tier.Check(t)
	for _, recorded := range []bool{true, false} {
		first, twin := openService(t)
		s := &Snapshot{Proof: snapshot.Proof{Entry: snapshot.Entry{SeqNo: 1}, Evidence: synod.TxID{View: 2, SeqNo: 2}}}
		if recorded {
			s.recordedAt.Store(2)
		}
		testkit.NoError(t, first.BeginsFrom(s))
		joinRecoveryOf(t, first, twin)
		twin.node.Claims.Platform = attest.PlatformSNP
		if err := twin.BeginsFrom(nil); (err == nil) != recorded {
			t.Errorf("the ledger records the snapshot: %v: got %v, want an error: %v", recorded, err, !recorded)
		}
	}
}
