package custody

import (
	"testing"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

func TestFormerNodeProvesNothingFromTheRekeyOn(t *testing.T) {
	p, n := openService(t)
	n.join(p, nil)
	former := p.Prove(1, n.id, 0, p.node.Tree.Last())
	p.rekey()
	rekey := p.node.Tree.Last()
	p.commit()
	testkit.NoError(t, n.follow(p))
	for name, c := range map[string]struct {
		proof         []byte
		before, after bool
	}{
		"the old secret":   {former, true, false},
		"the new secret":   {p.Prove(1, n.id, rekey, rekey), false, true},
		"both":             {p.Prove(1, n.id, rekey-1, rekey), true, true},
		"of another node":  {p.Prove(3, n.id, 0, rekey), false, false},
		"for another node": {p.Prove(1, "other", 0, rekey), false, false},
		"sent back":        {n.Prove(2, p.id, 0, rekey), false, false},
		"none":             {nil, false, false},
	} {
		if before, after := n.CheckProof(1, rekey-1, c.proof), n.CheckProof(1, rekey, c.proof); before != c.before || after != c.after {
			t.Errorf("%s: got %v before the rekey and %v for it, want %v and %v", name, before, after, c.before, c.after)
		}
	}
}

// The host can find keys with the raft IDs of two nodes that do not know each other yet. Each node then takes
// one of these keys for the other node. One key asks for a proof, and the other reports a false commit with it.
func TestProofHoldsOnlyForTheWholeIDOfItsReceiver(t *testing.T) {
	p, n := openService(t)
	n.join(p, nil)
	p.rekey()
	p.commit()
	testkit.NoError(t, n.follow(p))
	last := p.node.Tree.Last()
	impostor := n.id[:len(n.id)-1] + "x"
	if n.CheckProof(1, last, p.Prove(1, impostor, last, last)) {
		t.Error("the node accepts a proof for another key with its raft ID, want it refused")
	}
	if !n.CheckProof(1, last, p.Prove(1, n.id, last, last)) {
		t.Error("the node refuses a proof for itself, want it accepted")
	}
}

// The seqno after the highest is 0, which must not count as one from before the node was proven.
func TestHighestSeqNoNeedsAProof(t *testing.T) {
	p, _ := openService(t)
	if p.CheckProof(2, ^synod.SeqNo(0), nil) {
		t.Error("the highest seqno is accepted without a proof, want it refused")
	}
}

// Nodes of 0.1.0 and 0.2.0 send no proofs. That must count only for the secrets that they have.
func TestProofsAreNeededAgainWhenOldNodesHaveLeft(t *testing.T) {
	tier.Check(t)
	p, n := openService(t)
	n.join(p, nil)
	want := func(when string, needed bool) {
		t.Helper()
		p.commit()
		testkit.NoError(t, n.follow(p))
		last := p.node.Tree.Last()
		if got := [3]bool{!p.CheckProof(2, last, nil), !n.CheckProof(1, last, nil), p.keysFor(n).NeedsProofs}; got != [3]bool{needed, needed, needed} {
			t.Errorf("%s: primary, follower and join response need proofs: %v, want %v", when, got, needed)
		}
	}
	old := func(row tables.NodeInfo) {
		row.EncryptionPubKey = p.encryptionKey
		p.write(func(tx *kv.Tx) error { return tables.PutJSON(tx, tables.Nodes, []byte("old"), row) })
	}
	old(tables.NodeInfo{Status: tables.NodePending})
	want("an old node waits", true)
	old(tables.NodeInfo{Status: tables.NodeTrusted})
	want("it is trusted", false)
	p.rekey()
	want("it gets a rekey", false)
	old(tables.NodeInfo{Status: tables.NodeRetired, RetiredCommitted: true})
	want("it has left", false)
	p.rekey()
	want("after the next rekey", true)
}

// A former node can respond to a join request, and pass for a node of 0.2.0.
func TestJoinResponseExcusesProofsOnlyForItsOwnSecret(t *testing.T) {
	p, n := openService(t)
	keys := p.keysFor(n)
	keys.NeedsProofs = false
	testkit.NoError(t, n.Accept(keys, 1, false))
	testkit.NoError(t, n.BeginsFrom(nil))
	p.rekey()
	rekey := p.node.Tree.Last()
	testkit.NoError(t, n.follow(p))
	if before, after := n.CheckProof(1, rekey-1, nil), n.CheckProof(1, rekey, nil); !before || after {
		t.Errorf("without a proof: got %v before the rekey and %v for it, want true and false", before, after)
	}
}

// The old node may be the primary that reports the commit of this entry.
func TestOldNodeIsExcusedBeforeItsTrustIsCommitted(t *testing.T) {
	p, n := openService(t)
	n.join(p, nil)
	p.write(func(tx *kv.Tx) error {
		return tables.PutJSON(tx, tables.Nodes, []byte("old"), tables.NodeInfo{Status: tables.NodeTrusted, EncryptionPubKey: p.encryptionKey})
	})
	for _, entry := range p.log[len(n.log):] {
		_, err := n.machine.Receive(entry)
		testkit.NoError(t, err)
	}
	if !n.CheckProof(1, p.node.Tree.Last(), nil) {
		t.Error("got a refusal of a commit without a proof, want it accepted")
	}
}

// A rekey can come before raft has dropped a retired node. That node must not take the primary for a former one.
func TestRetiredNodeAcceptsTheCommitOfTheRekeyWithoutIt(t *testing.T) {
	p, n := openService(t)
	n.join(p, nil)
	p.write(func(tx *kv.Tx) error {
		return tables.PutJSON(tx, tables.Nodes, []byte(n.id), tables.NodeInfo{Status: tables.NodeRetired, RetiredCommitted: true, EncryptionPubKey: n.EncryptionKey()})
	})
	p.rekey()
	testkit.NoError(t, n.follow(p))
	at := p.node.Tree.Last()
	if n.hasNewestSecretOf(p) || !n.CheckProof(1, at, p.Prove(1, n.id, at, at)) {
		t.Errorf("has the new secret: %v, want a node without it that accepts the primary's proof", n.hasNewestSecretOf(p))
	}
	if n.CheckProof(1, at-1, nil) {
		t.Error("the entry before the rekey is committed without a proof")
	}
	n.OnReceive(synod.TxID{View: 3, SeqNo: at}, &kv.WriteSet{})
	if n.CheckProof(1, at, nil) {
		t.Error("an entry that has replaced the rekey is committed without a proof")
	}
}
