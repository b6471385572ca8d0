package custody

import (
	"testing"

	"synod"
	"synod/internal/lab/testkit"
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

// A former node can respond to a join request, and pass for a node that sends no proofs.
func TestJoinResponseExcusesNoProof(t *testing.T) {
	p, n := openService(t)
	keys := p.keysFor(n)
	if !keys.NeedsProofs {
		t.Error("the response lets a node of 0.6.0 accept messages without proofs")
	}
	keys.NeedsProofs = false
	testkit.NoError(t, n.Accept(keys, 1, false))
	testkit.NoError(t, n.BeginsFrom(nil))
	testkit.NoError(t, n.follow(p))
	if n.CheckProof(1, p.node.Tree.Last(), nil) {
		t.Error("a commit without a proof is accepted, want it refused")
	}
}

func TestKeyWithoutTheMarkExcusesNoProofAndNoLabel(t *testing.T) {
	p, n := openService(t)
	n.join(p, nil)
	p.write(func(tx *kv.Tx) error {
		return tables.PutJSON(tx, tables.Nodes, []byte(n.id), tables.NodeInfo{Status: tables.NodeTrusted, EncryptionPubKey: n.encryptionKey})
	})
	written := p.node.Tree.Last()
	p.rekey()
	testkit.NoError(t, n.follow(p))
	if !n.hasNewestSecretOf(p) {
		t.Error("the node lacks the new secret, want it under the usual label")
	}
	if n.CheckProof(1, written, nil) || n.CheckProof(1, p.node.Tree.Last(), nil) {
		t.Error("a commit without a proof is accepted, want it refused")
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
