package custody

import (
	"crypto/hmac"
	"crypto/sha256"
	"slices"

	"synod"
	"synod/internal/store/kv"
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
	return false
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
