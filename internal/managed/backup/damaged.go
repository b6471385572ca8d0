package backup

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"synod"
	"synod/internal/base/progress"
	"synod/internal/store/check"
	"synod/internal/store/ledger"
)

// inspectMax is the number of bytes at the end of a ledger in which damage is searched. Each recovery and
// each resume waits for the search, and the other disks have the older entries too.
const inspectMax = 64 << 20

// Damaged reports whether a ledger directory may have entries that cannot be read: a file does not open, or
// one of the newest is missing, is not in the format, or differs from its signatures. A recovery would end
// there, and drop all later entries. A last entry that a crash has cut off is no damage. Nor is a
// missing directory, because a node may end before it makes one. A link to nothing may be a disk that is
// not mounted.
func Damaged(ctx context.Context, dir string) bool {
	if _, err := os.Lstat(dir); errors.Is(err, fs.ErrNotExist) {
		return false
	}
	if _, err := os.ReadDir(dir); err != nil {
		return true
	}
	left, meter := int64(inspectMax), progress.Begin(ctx, "looking for damage", 0)
	gapless := First(dir)
	for _, n := range newestFirst(dir) {
		if left > 0 && n.Start < gapless {
			return true
		}
		f, err := os.Open(filepath.Clean(filepath.Join(dir, n.String())))
		if err != nil {
			return true
		}
		info, err := f.Stat()
		bad := err != nil || left > 0 && damagedFile(f, info.Size(), n)
		if f.Close() != nil || bad {
			return true
		}
		left -= info.Size()
		meter.Add(info.Size())
	}
	return false
}

func damagedFile(f io.ReaderAt, size int64, n ledger.Name) bool {
	const header = 8 // bytes
	s, err := ledger.NewScanner(f, size, n.Start)
	if err != nil {
		return n.Committed || size >= header // else the node ended while it created the file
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
	rest, err := io.ReadAll(io.NewSectionReader(f, s.Offset(), inspectMax))
	return err != nil || hasEntry(rest, bad.SeqNo)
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
