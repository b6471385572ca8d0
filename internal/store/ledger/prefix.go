package ledger

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"strings"

	"synod"
)

// PrefixName names a committed prefix: some committed entries of one chunk, in the format of a
// complete chunk. Clients download it when they cannot wait for the end of the chunk. It is no
// file of the ledger (CCF: src/host/ledger.h).
type PrefixName struct{ Start, End synod.SeqNo }

const suffixPrefix = ".committed_prefix"

// ParsePrefixName accepts only names that String returns.
func ParsePrefixName(s string) (PrefixName, bool) {
	n, ok := ParseName(strings.TrimSuffix(s, suffixPrefix))
	p := PrefixName{n.Start, n.End}
	return p, ok && n.End != 0 && p.String() == s
}

// String returns ledger_<start>-<end>.committed_prefix.
func (p PrefixName) String() string { return Name{Start: p.Start, End: p.End}.String() + suffixPrefix }

// PrefixFrom returns the longest prefix that begins at start. committed is the last committed
// entry. The error wraps ErrNotFound if start is not in the log, is after committed, or belongs to
// an unfinished recovery, which can start again with other entries.
func (l *Log) PrefixFrom(start, committed synod.SeqNo) (PrefixName, error) {
	p := PrefixName{Start: start}
	err := l.at(start, start, func(s span) error {
		if p.End = min(s.last, committed); p.End < start || strings.HasSuffix(s.path, suffixRecovery) {
			return fmt.Errorf("committed entry %d: %w", start, ErrNotFound)
		}
		return nil
	})
	return p, err
}

// Prefix reads a committed prefix. It holds no file and no entries, and does not stop the writer.
// It is safe for concurrent use.
type Prefix struct {
	log           *Log
	name          PrefixName
	size          int64 // of the entries, in bytes
	header, table []byte
}

// OpenPrefix returns a prefix, also after its chunk is complete. The error wraps ErrNotFound if
// the prefix is longer than PrefixFrom allows.
func (l *Log) OpenPrefix(name PrefixName, committed synod.SeqNo) (*Prefix, error) {
	longest, err := l.PrefixFrom(name.Start, committed)
	if err != nil {
		return nil, err
	}
	if name.End > longest.End {
		return nil, fmt.Errorf("%s: %w", name, ErrNotFound)
	}
	p := &Prefix{log: l, name: name}
	return p, l.at(name.Start, name.End, func(s span) error {
		if err := p.isIn(s); err != nil {
			return err
		}
		from := s.offset(name.Start)
		p.size = s.offset(name.End+1) - from
		p.header, p.table = binary.LittleEndian.AppendUint64(nil, uint64(chunkHeader+p.size)), nil //nolint:gosec // a size is not negative
		for seqno := name.Start; seqno <= name.End; seqno++ {
			p.table = binary.LittleEndian.AppendUint32(p.table, uint32(chunkHeader+s.offset(seqno)-from)) //nolint:gosec // at most the position in the whole file
		}
		return nil
	})
}

// isIn returns ErrNotFound if a Prune has dropped some of the entries. It can also have moved them within the file.
func (p *Prefix) isIn(s span) error {
	if s.last < p.name.End {
		return fmt.Errorf("%s: %w", p.name, ErrNotFound)
	}
	return nil
}

// Size returns the size in bytes.
func (p *Prefix) Size() int64 { return chunkHeader + p.size + int64(len(p.table)) }

// ReadAt implements io.ReaderAt.
func (p *Prefix) ReadAt(b []byte, off int64) (n int, err error) {
	err = p.log.at(p.name.Start, p.name.Start, func(s span) error {
		if err := p.isIn(s); err != nil {
			return err
		}
		skipped := min(max(off-chunkHeader, 0), p.size)
		n, err = io.ReadFull(io.MultiReader(
			bytes.NewReader(p.header[min(off, chunkHeader):]),
			io.NewSectionReader(s.h.file, s.offset(p.name.Start)+skipped, p.size-skipped),
			io.NewSectionReader(bytes.NewReader(p.table), max(off-chunkHeader-p.size, 0), int64(len(p.table))),
		), b[:max(min(int64(len(b)), p.Size()-off), 0)])
		return ioError("read", s.path, err)
	})
	if err == nil && n < len(b) {
		err = io.EOF
	}
	return n, err
}

// Close does nothing. It lets a Prefix take the place of a file.
func (p *Prefix) Close() error { return nil }
