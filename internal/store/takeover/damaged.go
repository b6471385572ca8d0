package takeover

import (
	"encoding/binary"
	"errors"
	"io"
	"math"

	"synod"
	"synod/internal/store/check"
	"synod/internal/store/ledger"
)

// searchedMax is the number of bytes after a malformed entry in which further entries are searched.
const searchedMax = 64 << 20

// IsDamaged reports whether a ledger file is not in the format, or differs from its signatures. A last entry that
// a crash has cut off is no damage.
func IsDamaged(f io.ReaderAt, size int64, n ledger.Name) bool {
	s, err := ledger.NewScannerByName(f, size, n)
	if err != nil {
		return n.Committed || size >= ledger.ChunkHeaderSize // else the node ended while it created the file
	}
	if n.Committed && !s.Complete() {
		return true
	}
	var leaves check.Leaves
	for err == nil {
		var e *ledger.Entry
		if e, err = s.Next(); err == nil {
			err = leaves.Add(e)
		}
	}
	bad, malformed := errors.AsType[*ledger.CorruptError](err)
	if !malformed {
		return !errors.Is(err, io.EOF)
	}
	if s.Complete() {
		return true
	}
	rest, err := io.ReadAll(io.NewSectionReader(f, s.Offset(), searchedMax))
	return err != nil || hasEntry(rest, bad.SeqNo)
}

// IsEndDamaged is IsDamaged for about the last bytes of a committed file.
func IsEndDamaged(f io.ReaderAt, size int64, n ledger.Name, bytes int64) bool {
	entries := float64(n.End - n.Start + 1)
	end := ledger.Excerpt{Count: int(math.Ceil(entries * float64(bytes) / float64(size)))}
	var leaves check.Leaves
	var last synod.SeqNo
	for e, err := range end.ReadByName(f, size, n) {
		if err != nil || leaves.Add(e.Entry) != nil {
			return true
		}
		last = e.TxID.SeqNo
	}
	return last != n.End
}

// hasEntry reports whether a whole entry begins anywhere in b, with a sequence number of at least from.
func hasEntry(b []byte, from synod.SeqNo) bool {
	var e ledger.Entry
	for ; len(b) > ledger.HeaderSize; b = b[1:] {
		size := binary.LittleEndian.Uint64(b)>>16 + ledger.HeaderSize
		if size > ledger.HeaderSize && size <= uint64(len(b)) && e.Parse(b[:size]) == nil && e.TxID.SeqNo >= from {
			return true
		}
	}
	return false
}
