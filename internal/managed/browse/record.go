package browse

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"math"

	"synod"
)

// The first byte of a record's key says what the record is.
const (
	// kindName says that a table was written. The rest of the key is the table's name.
	kindName = 1
	// kindWrite is a write to a row, or its removal. The rest of the key is the table and the row's key.
	kindWrite = 2
	// kindChanges lists entries that wrote to a table. The rest of the key is the table, and the last of the
	// entries. The value has the distance of each from the one before it.
	kindChanges = 3
)

// record is an element of a run. Records are sorted by key, and then by descending ID.
type record struct {
	key     []byte
	id      int64 // of a write: its number in the ledger, from 1. Of a name: see nameID
	seqno   synod.SeqNo
	removed bool
	size    int // of the value, in bytes
}

func (r *record) compare(other *record) int {
	if order := bytes.Compare(r.key, other.key); order != 0 {
		return order
	}
	return cmp.Compare(other.id, r.id)
}

// nameID is the ID of a record of kindName. It puts the earliest use of a name first.
func nameID(firstWrite int64) int64 { return math.MaxInt64 - firstWrite }

// shortNameMax is the size of a table's name up to which keys have all of it, in bytes.
const shortNameMax = 128

// shortName returns what stands for a table in keys. An entry has the name once, but an index has it for each
// write, so a digest replaces the end of a long one. The result is then longer than any name that stays whole.
func shortName(table string) string {
	if len(table) <= shortNameMax {
		return table
	}
	digest := sha256.Sum256([]byte(table))
	return table[:shortNameMax] + string(digest[:])
}

// tablePrefix returns the beginning of the keys of a table's records of one kind.
func tablePrefix(kind byte, table string) []byte {
	return appendShortName(nil, kind, shortName(table))
}

func appendShortName(dst []byte, kind byte, short string) []byte {
	dst = binary.AppendUvarint(append(dst, kind), uint64(len(short)))
	return append(dst, short...)
}

// splitKey returns the shortName of the table in the key of a write or of changes, and what follows it.
func splitKey(key []byte) (table, rest []byte) {
	size, n := binary.Uvarint(key[1:])
	key = key[1+max(n, 0):]
	size = min(size, uint64(len(key)))
	return key[:size], key[size:]
}

// In a file, a record is a header, the key and the value. The header has four variable-length integers.
const headerMax = 4 * binary.MaxVarintLen64

var errDamaged = errors.New("a file of the index is damaged: check the disk of the managed service, and restart it")

//nolint:gosec // sizes and IDs are not negative
func (r *record) appendHeader(dst []byte) []byte {
	size := uint64(r.size) << 1
	if r.removed {
		size |= 1
	}
	dst = binary.AppendUvarint(dst, uint64(len(r.key)))
	dst = binary.AppendUvarint(dst, size)
	dst = binary.AppendUvarint(dst, uint64(r.id))
	return binary.AppendUvarint(dst, uint64(r.seqno))
}

// parseHeader sets all fields but the key. It returns the sizes of the header and of the key. left is the number
// of bytes from the header to the end of the file.
//
//nolint:gosec // the sizes are compared with left, and appendHeader has written the ID
func (r *record) parseHeader(b []byte, left int64) (headerSize, keySize int, err error) {
	var fields [4]uint64
	for i := range fields {
		value, n := binary.Uvarint(b[headerSize:])
		if n <= 0 {
			return 0, 0, errDamaged
		}
		fields[i] = value
		headerSize += n
	}
	room := uint64(left) - uint64(headerSize)
	if fields[0] == 0 || fields[0] > room || fields[1]>>1 > room-fields[0] {
		return 0, 0, errDamaged
	}
	r.size = int(fields[1] >> 1)
	r.removed = fields[1]&1 != 0
	r.id = int64(fields[2])
	r.seqno = synod.SeqNo(fields[3])
	return headerSize, int(fields[0]), nil
}
