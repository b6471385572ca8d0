package ledger

import (
	"encoding/binary"
	"io"
	"strconv"
	"strings"

	"synod"
)

// snapshotBit marks the initialisation vector of a snapshot, in its last byte.
const snapshotBit = 0x80

// SnapshotHead has the data before the map blocks of a snapshot file, and the positions of
// the file's parts. The file has an entry of type 1, and then the receipt of the transaction that
// recorded the entry's digest (CCF: src/node/snapshot_serdes.h).
type SnapshotHead struct {
	SeqNo synod.SeqNo // seqno of the state; the view in the initialisation vector is 0
	Hash  [32]byte    // Merkle leaf of the transaction at SeqNo
	// ViewStarts[i] is the first seqno of view i+1. A view without entries has the same
	// number as the next view.
	ViewStarts []synod.SeqNo
	Tag        [16]byte
	// MaxConflict is unused: 0 today, other values in old snapshots.
	MaxConflict uint64
	MapsAt      int64 // position of the public map blocks, in bytes from the start of the file
	CipherAt    int64 // position of the private maps' ciphertext
	ReceiptAt   int64 // position of the receipt, which is the rest of the file
}

// viewStartsMax is the maximum size of a view history, in bytes. It is enough for a million
// elections.
const viewStartsMax = 8 << 20

// headFixed is the size of a snapshot's data before the view history, in bytes.
const headFixed = PublicAt + 1 + 8 + 8 + 8 + 32 + 8

// ReadSnapshotHead reads the head of a snapshot file of size bytes. The error is a read
// error of r or a *CorruptError.
func ReadSnapshotHead(r io.ReaderAt, size int64) (*SnapshotHead, error) {
	b := make([]byte, headFixed)
	if size < int64(len(b)) {
		return nil, corrupt(0, 0, "%d bytes are too few for a snapshot", size)
	}
	if err := readFull(r, b, 0); err != nil {
		return nil, err
	}
	word := binary.LittleEndian.Uint64(b)
	h := &SnapshotHead{
		SeqNo: synod.SeqNo(binary.LittleEndian.Uint64(b[IVAt:])), Tag: [16]byte(b[TagAt:IVAt]),
		MapsAt: headFixed, ReceiptAt: int64(word>>16 + HeaderSize),
	}
	switch {
	case byte(word) != formatVersion: //nolint:gosec // takes single bytes of the number
		return nil, corrupt(0, 0, "version %d, want %d", byte(word), formatVersion) //nolint:gosec // takes single bytes of the number
	case byte(word>>8) != 0:
		return nil, corrupt(1, 0, "flags %#x in a snapshot", byte(word>>8))
	case h.ReceiptAt < headFixed || h.ReceiptAt > size:
		return nil, corrupt(2, 0, "size %d in a file of %d bytes", h.ReceiptAt, size)
	}
	public := binary.LittleEndian.Uint64(b[LengthAt:])
	if public < headFixed-PublicAt || public > uint64(h.ReceiptAt-PublicAt) {
		return nil, corrupt(LengthAt, h.SeqNo, "public domain of %d bytes in an entry of %d", public, h.ReceiptAt)
	}
	h.CipherAt = PublicAt + int64(public) //nolint:gosec // public is below ReceiptAt
	return h, h.readPublic(r, b)
}

// readPublic reads the start of the public domain. b has the part with a fixed size.
func (h *SnapshotHead) readPublic(r io.ReaderAt, b []byte) error {
	const viewsAt = headFixed - 8
	views := binary.LittleEndian.Uint64(b[viewsAt:])
	switch {
	case [12]byte(b[IVAt:LengthAt]) != SnapshotIV(h.SeqNo):
		return corrupt(IVAt, h.SeqNo, "initialisation vector is not a snapshot's")
	case EntryType(b[PublicAt]) != TypeSnapshot:
		return corrupt(PublicAt, h.SeqNo, "entry type %d, want %d", b[PublicAt], TypeSnapshot)
	case h.SeqNo == 0 || synod.SeqNo(binary.LittleEndian.Uint64(b[PublicAt+1:])) != h.SeqNo:
		return corrupt(PublicAt+1, h.SeqNo, "seqno is not the initialisation vector's")
	case binary.LittleEndian.Uint64(b[PublicAt+17:]) != uint64(len(h.Hash)):
		return corrupt(PublicAt+17, h.SeqNo, "hash is not 32 bytes")
	case views%8 != 0 || views > viewStartsMax || views > uint64(h.CipherAt-h.MapsAt): //nolint:gosec // a size is not negative
		return corrupt(viewsAt, h.SeqNo, "view history is incomplete or too long")
	}
	copy(h.Hash[:], b[viewsAt-len(h.Hash):])
	h.MaxConflict = binary.LittleEndian.Uint64(b[PublicAt+9:])
	history := make([]byte, views)
	if err := readFull(r, history, h.MapsAt); err != nil {
		return err
	}
	h.MapsAt += int64(views)
	h.ViewStarts = make([]synod.SeqNo, 0, views/8)
	for ; len(history) > 0; history = history[8:] {
		start := synod.SeqNo(binary.LittleEndian.Uint64(history))
		if n := len(h.ViewStarts); start > h.SeqNo || n > 0 && start < h.ViewStarts[n-1] {
			return corrupt(headFixed, h.SeqNo, "view %d starts at %d", n+1, start)
		}
		h.ViewStarts = append(h.ViewStarts, start)
	}
	return nil
}

// SnapshotIV returns the initialisation vector of a snapshot.
func SnapshotIV(seqno synod.SeqNo) [12]byte {
	iv := IV(synod.TxID{SeqNo: seqno})
	iv[len(iv)-1] |= snapshotBit
	return iv
}

// AppendSnapshotHeader appends the start of a snapshot's public domain, up to the map
// blocks. Build makes the entry from the public domain. The receipt follows after the
// entry.
func AppendSnapshotHeader(dst []byte, seqno synod.SeqNo, hash [32]byte, viewStarts []synod.SeqNo) []byte {
	dst = append(dst, byte(TypeSnapshot))
	dst = binary.LittleEndian.AppendUint64(dst, uint64(seqno))
	dst = binary.LittleEndian.AppendUint64(dst, 0)
	dst = binary.LittleEndian.AppendUint64(dst, uint64(len(hash)))
	dst = append(dst, hash[:]...)
	dst = binary.LittleEndian.AppendUint64(dst, uint64(len(viewStarts))*8)
	for _, s := range viewStarts {
		dst = binary.LittleEndian.AppendUint64(dst, uint64(s))
	}
	return dst
}

// SnapshotName has the parts of a snapshot's file name: snapshot_<seqno>_<evidence seqno>,
// with .committed when the file has its receipt.
type SnapshotName struct {
	SeqNo     synod.SeqNo // seqno of the state
	Evidence  synod.SeqNo // seqno of the transaction that recorded the digest
	Committed bool
}

const snapshotPrefix = "snapshot_"

// ParseSnapshotName reads a file name without its directory. It refuses the names of CCF
// 1.x (….committed_<seqno>), whose files have no receipt.
func ParseSnapshotName(s string) (SnapshotName, bool) {
	var n SnapshotName
	rest, ok := strings.CutPrefix(s, snapshotPrefix)
	if !ok {
		return SnapshotName{}, false
	}
	rest, n.Committed = strings.CutSuffix(rest, suffixCommitted)
	seqno, evidence, ok := strings.Cut(rest, "_")
	if !ok {
		return SnapshotName{}, false
	}
	if n.SeqNo, ok = parseSeqNo(seqno); !ok {
		return SnapshotName{}, false
	}
	if n.Evidence, ok = parseSeqNo(evidence); !ok || n.Evidence <= n.SeqNo {
		return SnapshotName{}, false
	}
	return n, true
}

// String returns the file name.
func (n SnapshotName) String() string {
	b := strconv.AppendUint([]byte(snapshotPrefix), uint64(n.SeqNo), 10)
	b = append(b, '_')
	b = strconv.AppendUint(b, uint64(n.Evidence), 10)
	if n.Committed {
		b = append(b, suffixCommitted...)
	}
	return string(b)
}
