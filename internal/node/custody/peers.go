package custody

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"slices"
	"strings"

	"synod"
	"synod/internal/store/kv"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
)

// Prove shows a peer that this node knows the ledger secrets in use after the entries from first to
// last. self is this node's raft ID. Consensus sends this with commits and acknowledgements.
func (g *Gate) Prove(self uint64, peer synod.NodeID, first, last synod.SeqNo) []byte {
	var proof []byte
	for secret := range g.chain.Between(first+1, last+1) {
		proof = secret.PeerProof(proof, self, peer)
	}
	return proof
}

// CheckProof reports whether a peer, by its raft ID, knows the secret in use after an entry of this node's log.
func (g *Gate) CheckProof(peer uint64, seqno synod.SeqNo, proof []byte) bool {
	if uint64(seqno) < max(g.anchor.Load(), 1)-1 {
		return true // the node is unproven there, and only the true ledger leads on to its newest secret
	}
	if seqno != 0 && uint64(seqno) == g.excluded.Load() {
		return true // the node is retired. It cannot check this proof, and gets no further secret
	}
	secret, err := g.chain.At(seqno + 1)
	if err != nil {
		return false
	}
	want := secret.PeerProof(nil, peer, g.id)
	for got := range slices.Chunk(proof, sha256.Size) {
		if hmac.Equal(got, want) {
			return true
		}
	}
	return len(proof) == 0 && g.oldNodeHas(secret)
}

// noteExclusion notes a rekey that comes after this node's retirement, and before raft has dropped it.
func (g *Gate) noteExclusion(id synod.TxID, w kv.MapWrites) {
	if w.Name != tables.EncryptedLedgerSecrets || uint64(id.SeqNo) < g.anchor.Load() {
		return
	}
	if own, err := g.ownSecrets(w); err == nil && len(own) == 0 {
		g.excluded.Store(uint64(id.SeqNo))
	}
}

// isOld reports whether a node runs 0.1.0 or 0.2.0, which send no proofs and check no labels.
func isOld(node *tables.NodeInfo) bool { return !strings.HasSuffix(node.EncryptionPubKey, boundMark) }

// oldNodeHas reports whether a node of 0.1.0 or 0.2.0 has a secret. Only who knows that secret can
// make this true: by a join response, by the label of its rekey, or by an entry with its tag.
func (g *Gate) oldNodeHas(s *secrets.Secret) bool {
	_, has := g.withOldNodes.Load(s)
	return has
}

func (g *Gate) noteOldNodeHas(s *secrets.Secret) { g.withOldNodes.Store(s, true) }

// noteOldNodes notes the secret that a node of 0.1.0 or 0.2.0 gets when an entry trusts it. A follower
// cannot wait for the commit: this very node may report it.
func (g *Gate) noteOldNodes(id synod.TxID, w kv.MapWrites) {
	if s := g.snapshot.Load(); w.Name != tables.Nodes || g.anchor.Load() == 0 || s != nil && id.SeqNo <= s.SeqNo {
		return // the rows of a snapshot may be forged
	}
	for _, row := range w.Writes {
		var node tables.NodeInfo
		if json.Unmarshal(row.Value, &node) != nil || !GetsSecrets(&node) || !isOld(&node) {
			continue
		}
		if secret, err := g.chain.At(id.SeqNo); err == nil {
			g.noteOldNodeHas(secret)
		}
	}
}

// forOldNodes returns the label of a rekey that is also for nodes of 0.1.0 or 0.2.0.
func forOldNodes(label []byte) []byte { return append(bytes.Clone(label), " and old nodes"...) }
