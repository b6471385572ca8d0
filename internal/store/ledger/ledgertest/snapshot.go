package ledgertest

import (
	"bytes"
	"crypto/sha256"

	"synod/internal/store/ledger"
)

// Snapshot has the parts of a snapshot file. The slices point into its bytes.
type Snapshot struct {
	*ledger.SnapshotHead
	IV         [12]byte
	Public     []byte // the whole public domain, which the tag covers
	PublicMaps []byte // the map blocks of the public domain
	Cipher     []byte // ciphertext of the private maps
	Raw        []byte // the entry: the file without the receipt
	Receipt    []byte
}

// SplitSnapshot cuts a file at the positions that the node's reader finds, or returns that reader's error.
func SplitSnapshot(b []byte) (*Snapshot, error) {
	h, err := ledger.ReadSnapshotHead(bytes.NewReader(b), int64(len(b)))
	if err != nil {
		return nil, err
	}
	return &Snapshot{
		SnapshotHead: h,
		IV:           ledger.SnapshotIV(h.SeqNo),
		Public:       b[ledger.PublicAt:h.CipherAt:h.CipherAt],
		PublicMaps:   b[h.MapsAt:h.CipherAt:h.CipherAt],
		Cipher:       b[h.CipherAt:h.ReceiptAt:h.ReceiptAt],
		Raw:          b[:h.ReceiptAt:h.ReceiptAt],
		Receipt:      b[h.ReceiptAt:],
	}, nil
}

// Digest returns the claims digest of the transaction that recorded the snapshot.
func (s *Snapshot) Digest() [32]byte { return sha256.Sum256(s.Raw) }
