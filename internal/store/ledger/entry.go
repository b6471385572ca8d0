package ledger

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"synod"
)

// Sizes in bytes and offsets in an entry (CCF: src/kv/serialised_entry_format.h,
// src/kv/generic_serialise_wrapper.h):
//
//	0   version 1, flags, size of the rest as 48 bits
//	8   tag (16)
//	24  initialisation vector (12): seqno, then view
//	36  length of the public domain (8)
//	44  public domain, then the private domain's ciphertext
//
// All integers are little-endian.
const (
	HeaderSize = 8 // the part that Size does not include

	TagAt    = HeaderSize   // position of the tag
	IVAt     = TagAt + 16   // position of the initialisation vector
	LengthAt = IVAt + 12    // position of the public domain's length
	PublicAt = LengthAt + 8 // position of the public domain

	entryMin = PublicAt + 1 + 8 + 8 // an entry with a public domain of type 0 and without maps

	formatVersion = 1
)

// Flags of an entry. They are covered by the entry's leaf, so every node cuts
// its chunks at the same places.
const (
	FlagForceChunkAfter  = 1 // the chunk ends with this entry, a signature
	FlagForceChunkBefore = 2 // the chunk ends with the previous entry
)

// viewMax is the highest view that fits in an initialisation vector: the top
// bit of its last byte marks snapshots (CCF: src/node/encryptor.h).
const viewMax = 1<<31 - 1

// EntryType defines which digests an entry has (CCF: src/kv/kv_types.h).
type EntryType uint8

// The entry types. Ledgers are now written only with the last type. Snapshot occurs only in
// snapshot files.
const (
	TypeWriteSet                            EntryType = 0
	TypeSnapshot                            EntryType = 1
	TypeWriteSetWithClaims                  EntryType = 2
	TypeWriteSetWithCommitEvidence          EntryType = 3
	TypeWriteSetWithCommitEvidenceAndClaims EntryType = 4
)

// HasClaims reports whether entries of this type have a claims digest.
func (t EntryType) HasClaims() bool {
	return t == TypeWriteSetWithClaims || t == TypeWriteSetWithCommitEvidenceAndClaims
}

// HasEvidence reports whether entries of this type have a commit evidence digest.
func (t EntryType) HasEvidence() bool {
	return t == TypeWriteSetWithCommitEvidence || t == TypeWriteSetWithCommitEvidenceAndClaims
}

// Entry is one parsed entry. Its slices point into Raw.
type Entry struct {
	Flags       byte
	TxID        synod.TxID
	Type        EntryType
	Claims      [32]byte // zero unless Type.HasClaims
	Evidence    [32]byte // zero unless Type.HasEvidence
	MaxConflict uint64   // unused; 0 today, other values in old entries

	Public     []byte // the whole public domain; the tag covers it as associated data
	PublicMaps []byte // the map blocks of the public domain
	Tag        [16]byte
	IV         [12]byte
	Cipher     []byte // ciphertext of the private domain, often empty
	Raw        []byte // the whole entry, with its header

	// Pruned marks a stub, which NewScannerByName yields for a dropped entry. A stub has only TxID and Leaf. Its leaf is
	// that in the next signature's tree. Its view is that of the entry before it, and nothing authenticates it.
	Pruned   bool
	StubLeaf [32]byte // what Leaf returns for a stub
}

// PutHeader writes the header of an entry with size bytes after the header
// into b[:HeaderSize].
func PutHeader(b []byte, flags byte, size int) {
	binary.LittleEndian.PutUint64(b, uint64(size)<<16|uint64(flags)<<8|formatVersion) //nolint:gosec // a size is not negative
}

// AppendPublicHeader appends the start of the public domain of an ordinary entry (type 4),
// up to the map blocks. The claims digest comes before the evidence digest. In the leaf the
// order is reversed.
func AppendPublicHeader(dst []byte, seqno synod.SeqNo, claims, evidence [32]byte) []byte {
	dst = append(dst, byte(TypeWriteSetWithCommitEvidenceAndClaims))
	dst = binary.LittleEndian.AppendUint64(dst, uint64(seqno))
	dst = append(dst, claims[:]...)
	dst = append(dst, evidence[:]...)
	return binary.LittleEndian.AppendUint64(dst, 0)
}

// Build returns the entry with these parts. public is the whole public domain, and cipher
// the ciphertext of the private domain.
func Build(flags byte, tag [16]byte, iv [12]byte, public, cipher []byte) []byte {
	size := PublicAt + len(public) + len(cipher)
	b := make([]byte, PublicAt, size)
	PutHeader(b, flags, size-HeaderSize)
	copy(b[TagAt:], tag[:])
	copy(b[IVAt:], iv[:])
	binary.LittleEndian.PutUint64(b[LengthAt:], uint64(len(public)))
	b = append(b, public...)
	return append(b, cipher...)
}

// IV returns the initialisation vector of the entry with this ID.
func IV(id synod.TxID) [12]byte {
	var iv [12]byte
	binary.LittleEndian.PutUint64(iv[:], uint64(id.SeqNo))
	binary.LittleEndian.PutUint32(iv[8:], uint32(id.View)) //nolint:gosec // a secret refuses views of more than 31 bits
	return iv
}

// head has the values at the start of an entry.
type head struct {
	flags byte
	size  uint64 // size of the whole entry, with its header
	id    synod.TxID
}

// parseHead reads the header and the initialisation vector. b must have at least the first
// entryMin bytes of the entry. If they are not in the format, reason says why; otherwise it
// is empty.
func parseHead(b []byte) (head, string) {
	word := binary.LittleEndian.Uint64(b)
	h := head{flags: byte(word >> 8), size: word>>16 + HeaderSize} //nolint:gosec // takes single bytes of the number
	switch view := binary.LittleEndian.Uint32(b[IVAt+8:]); {
	case byte(word) != formatVersion: //nolint:gosec // takes single bytes of the number
		return h, fmt.Sprintf("version %d, want %d", byte(word), formatVersion) //nolint:gosec // takes single bytes of the number
	case h.flags&^(FlagForceChunkAfter|FlagForceChunkBefore) != 0:
		return h, fmt.Sprintf("unknown flags %#x", h.flags)
	case h.size < entryMin:
		return h, fmt.Sprintf("size %d is too small", h.size)
	case view == 0 || view > viewMax:
		return h, fmt.Sprintf("view %#x out of range", view)
	default:
		h.id = synod.TxID{View: synod.View(view), SeqNo: synod.SeqNo(binary.LittleEndian.Uint64(b[IVAt:]))}
	}
	if h.id.SeqNo == 0 {
		return h, "seqno 0"
	}
	return h, ""
}

// ParseEntry reads exactly one entry of a ledger file. It checks the format up to the
// header of the public domain, but not the map blocks. The error is a *CorruptError.
func ParseEntry(b []byte) (*Entry, error) {
	e := &Entry{}
	if err := e.Parse(b); err != nil {
		return nil, err
	}
	return e, nil
}

// Parse is ParseEntry for a caller that has the memory. After an error, e has no meaning.
func (e *Entry) Parse(b []byte) error {
	if len(b) < entryMin {
		return corrupt(0, 0, "%d bytes are too few for an entry", len(b))
	}
	h, reason := parseHead(b)
	if reason != "" {
		return corrupt(0, h.id.SeqNo, "%s", reason)
	}
	if h.size != uint64(len(b)) {
		return corrupt(2, h.id.SeqNo, "size %d, but %d bytes", h.size, len(b))
	}
	return e.parseStart(h, b)
}

// parseStart reads an entry with this head. b can be only the start of the entry. Then the
// slices of e end with b.
func (e *Entry) parseStart(h head, b []byte) error {
	*e = Entry{Flags: h.flags, TxID: h.id}
	if err := e.split(b, h.size); err != nil {
		return err
	}
	switch e.Type {
	case TypeWriteSet, TypeWriteSetWithClaims, TypeWriteSetWithCommitEvidence, TypeWriteSetWithCommitEvidenceAndClaims:
	default:
		return corrupt(PublicAt, h.id.SeqNo, "entry type %d", e.Type)
	}
	rest := e.Public[1+8:]
	need := 8
	if e.Type.HasClaims() {
		need += 32
	}
	if e.Type.HasEvidence() {
		need += 32
	}
	if len(rest) < need {
		return corrupt(LengthAt, h.id.SeqNo, "public domain of %d bytes is too short for type %d", len(e.Public), e.Type)
	}
	if e.Type.HasClaims() {
		rest = rest[copy(e.Claims[:], rest):]
	}
	if e.Type.HasEvidence() {
		rest = rest[copy(e.Evidence[:], rest):]
	}
	e.MaxConflict = binary.LittleEndian.Uint64(rest)
	e.PublicMaps = rest[8:]
	if seqno := synod.SeqNo(binary.LittleEndian.Uint64(e.Public[1:])); seqno != h.id.SeqNo {
		return corrupt(PublicAt+1, h.id.SeqNo, "public domain says seqno %d", seqno)
	}
	return nil
}

// split sets the fields that transactions and snapshots have in common. It checks that the
// public domain has at least a type and a seqno. size is the size of the whole entry, and b at
// least its start.
func (e *Entry) split(b []byte, size uint64) error {
	e.Raw = b
	copy(e.Tag[:], b[TagAt:])
	copy(e.IV[:], b[IVAt:])
	public := binary.LittleEndian.Uint64(b[LengthAt:])
	if public < 1+8+8 || public > size-PublicAt {
		return corrupt(LengthAt, e.TxID.SeqNo, "public domain of %d bytes in an entry of %d", public, size)
	}
	public = min(public, uint64(len(b)-PublicAt)) //nolint:gosec // a size is not negative
	e.Public = b[PublicAt : PublicAt+public : PublicAt+public]
	e.Cipher = b[PublicAt+public:]
	e.Type = EntryType(e.Public[0])
	return nil
}

func corrupt(offset int64, seqno synod.SeqNo, format string, args ...any) *CorruptError {
	return &CorruptError{Offset: offset, SeqNo: seqno, Reason: fmt.Sprintf(format, args...)}
}

// WriteSetDigest returns the SHA-256 of the whole entry, with its header.
func (e *Entry) WriteSetDigest() [32]byte { return sha256.Sum256(e.Raw) }

// Leaf returns the entry's leaf in the Merkle tree (CCF: src/node/rpc/claims.h,
// src/kv/store.h).
func (e *Entry) Leaf() [32]byte { return e.leaf(e.WriteSetDigest()) }

// Digests returns WriteSetDigest and Leaf, for the cost of one.
func (e *Entry) Digests() (writeSet, leaf [32]byte) {
	writeSet = e.WriteSetDigest()
	return writeSet, e.leaf(writeSet)
}

func (e *Entry) leaf(digest [32]byte) [32]byte {
	if e.Pruned {
		return e.StubLeaf
	}
	var b [96]byte
	leaf := append(b[:0], digest[:]...)
	switch e.Type {
	case TypeWriteSetWithClaims:
		leaf = append(leaf, e.Claims[:]...)
	case TypeWriteSetWithCommitEvidence:
		leaf = append(leaf, e.Evidence[:]...)
	case TypeWriteSetWithCommitEvidenceAndClaims:
		leaf = append(leaf, e.Evidence[:]...)
		leaf = append(leaf, e.Claims[:]...)
	default:
		return digest
	}
	return sha256.Sum256(leaf)
}

// The tables that only signature transactions write. One of them is the first map in such
// an entry, because maps are sorted by name.
const (
	tableCOSESignatures = "public:ccf.internal.cose_signatures"
	tableSignatures     = "public:ccf.internal.signatures"
)

// IsSignature reports whether the entry is a signature transaction. It checks only the name
// of the first map.
func (e *Entry) IsSignature() bool {
	name := e.firstMap()
	return name == tableCOSESignatures || name == tableSignatures
}

// firstMap returns the name of the first map that the entry writes, or "" if there is none.
func (e *Entry) firstMap() string {
	if len(e.PublicMaps) < 8 {
		return ""
	}
	n := binary.LittleEndian.Uint64(e.PublicMaps)
	if n > uint64(len(e.PublicMaps)-8) { //nolint:gosec // a size is not negative
		return ""
	}
	return string(e.PublicMaps[8 : 8+n])
}
