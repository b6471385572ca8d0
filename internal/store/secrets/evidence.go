package secrets

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"

	"synod"
)

// commitLabel is the label from which the commit secret is derived. It has only the first 8
// bytes of the label in CCF's source, because CCF uses a wrong length (CCF:
// src/node/ledger_secret.h).
const commitLabel = "Commit S"

// evidencePrefix is the start of all commit evidence.
const evidencePrefix = "ce:"

// macKey computes HMAC-SHA256 of short messages with a fixed key of 32 bytes. The two
// blocks of the key are prepared, and no other memory is allocated.
type macKey struct {
	inner, outer [sha256.BlockSize]byte
}

// macMax is the maximum size of a message, in bytes. "view.seqno" has at most 41, and a peer's proof 77.
const macMax = 80

func newMACKey(key [sha256.Size]byte) macKey {
	var m macKey
	copy(m.inner[:], key[:])
	copy(m.outer[:], key[:])
	for i := range sha256.BlockSize {
		m.inner[i] ^= 0x36
		m.outer[i] ^= 0x5c
	}
	return m
}

func (m *macKey) sum(message []byte) [sha256.Size]byte {
	var b [sha256.BlockSize + macMax]byte
	copy(b[:], m.inner[:])
	n := sha256.BlockSize + copy(b[sha256.BlockSize:], message)
	digest := sha256.Sum256(b[:n])
	copy(b[:], m.outer[:])
	copy(b[sha256.BlockSize:], digest[:])
	return sha256.Sum256(b[:sha256.BlockSize+sha256.Size])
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
