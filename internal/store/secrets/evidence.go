package secrets

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"hash"
	"sync"

	"synod"
)

// commitLabel is the label from which the commit secret is derived. It has only the first 8
// bytes of the label in CCF's source, because CCF uses a wrong length (CCF:
// src/node/ledger_secret.h).
const commitLabel = "Commit S"

// evidencePrefix is the start of all commit evidence.
const evidencePrefix = "ce:"

// keyedMAC reuses one HMAC-SHA256, so that a transaction allocates no memory for it.
type keyedMAC struct {
	mu   sync.Mutex
	hmac hash.Hash // guarded by mu
	buf  []byte    // guarded by mu; arguments of hmac would escape to the heap
}

func newMAC(key [sha256.Size]byte) *keyedMAC {
	return &keyedMAC{hmac: hmac.New(sha256.New, key[:])}
}

func (m *keyedMAC) sum(message []byte) [sha256.Size]byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.buf = append(m.buf[:0], message...)
	m.hmac.Reset()
	_, _ = m.hmac.Write(m.buf) // never fails
	m.buf = m.hmac.Sum(m.buf[:0])
	return [sha256.Size]byte(m.buf)
}

// CommitEvidence appends the commit evidence of a transaction, "ce:<view>.<seqno>:<hex
// nonce>". The entry of the transaction has the digest of this text (CCF:
// src/kv/committable_tx.h). The function does not allocate memory if dst has 110 bytes of
// spare capacity.
func (s *Secret) CommitEvidence(dst []byte, id synod.TxID) []byte {
	dst = append(dst, evidencePrefix...)
	from := len(dst)
	dst = id.AppendTo(dst)
	nonce := s.mac.sum(dst[from:])
	dst = append(dst, ':')
	return hex.AppendEncode(dst, nonce[:])
}

// PeerProof appends what shows one node that another, by its raft ID, knows this secret. The link
// between them must have proven both IDs. Its input differs from that of any commit evidence.
// The receiver's ID is whole: a key of the host can have the same raft ID, and would pass the proof on.
func (s *Secret) PeerProof(dst []byte, from uint64, to synod.NodeID) []byte {
	text := append(binary.BigEndian.AppendUint64([]byte("peer:"), from), to...)
	proof := s.mac.sum(text)
	return append(dst, proof[:]...)
}
