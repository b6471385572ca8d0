package ledger

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"slices"
	"sort"

	"synod"
	"synod/internal/crypto/merkle"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// The format of a pruned file, which CCF does not have:
//
//	0      prunedMagic
//	8      view of the first entry of the name, which may be a dropped one (4)
//	12     the entries that remain, unchanged
//	table  for each of them its offset (4), and its seqno less the first of the name (4)
//	end-4  their number (4)
const (
	prunedMagic  = "SYNODPR1" // as the offset of a positions table, it is beyond the end of any chunk
	prunedHeader = chunkHeader + 4
	rowSize      = 8
	countSize    = 4
)

// Kept reports whether the entry stays in a pruned file, because it writes to a map for which tables.IsKept is true.
// An entry whose public domain cannot be decoded stays too. A stub is not kept.
func (e *Entry) Kept() bool {
	maps, err := kv.DecodeDomain(e.PublicMaps, true)
	if err != nil {
		return true
	}
	return AreKept(maps)
}

// AreKept is Entry.Kept for a caller that has already decoded the entry's public domain.
func AreKept(public []kv.MapWrites) bool {
	return slices.ContainsFunc(public, func(m kv.MapWrites) bool { return tables.IsKept(m.Name) })
}

// Tree returns the Merkle tree in a signature transaction, unverified.
func (e *Entry) Tree() (*merkle.Tree, error) {
	maps, err := kv.DecodeDomain(e.PublicMaps, true)
	if err != nil {
		return nil, fmt.Errorf("public domain: %w", err)
	}
	for _, m := range maps {
		if m.Name != tables.Tree || len(m.Writes) != 1 {
			continue
		}
		tree, err := merkle.Deserialise(m.Writes[0].Value)
		if err != nil {
			return nil, fmt.Errorf("serialised tree in %s: %w", e.TxID, err)
		}
		return tree, nil
	}
	return nil, fmt.Errorf("signature %s has no serialised tree", e.TxID)
}

// prunedTable says which entries a pruned file has, and where. It never changes.
type prunedTable struct {
	name      Name
	view      synod.View // from the header
	positions []uint32
	numbers   []uint32 // seqnos less name.Start; the last one is that of name.End
	end       int64    // end of the entries
}

// readPrunedTable reads the header and the table of a pruned file, and checks them against its name.
func readPrunedTable(r io.ReaderAt, size int64, name Name) (*prunedTable, error) {
	if size < prunedHeader+countSize {
		return nil, corrupt(0, name.Start, "%d bytes are too few for a pruned file", size)
	}
	var header [prunedHeader]byte
	if err := readFull(r, header[:], 0); err != nil {
		return nil, err
	}
	if string(header[:chunkHeader]) != prunedMagic {
		return nil, corrupt(0, name.Start, "the file has the name of a pruned file, but not the format")
	}
	t := &prunedTable{name: name, view: synod.View(binary.LittleEndian.Uint32(header[chunkHeader:]))}
	if t.view == 0 || t.view > viewMax {
		return nil, corrupt(chunkHeader, name.Start, "view %#x out of range", t.view)
	}
	var last [countSize]byte
	if err := readFull(r, last[:], size-countSize); err != nil {
		return nil, err
	}
	count := int64(binary.LittleEndian.Uint32(last[:]))
	t.end = size - countSize - count*rowSize
	if count == 0 || t.end < prunedHeader+count*entryMin {
		return nil, corrupt(size-countSize, name.Start, "%d entries in a pruned file of %d bytes", count, size)
	}
	if err := t.readRows(r, count); err != nil {
		return nil, err
	}
	// A signature ends the file, and has the last leaves. So the last entry is there even if all may be dropped.
	from := min(name.Pruned+1, name.End)
	i, found := t.find(from)
	if !found || t.runEnd(i) != name.End || t.seqno(len(t.numbers)-1) != name.End {
		return nil, corrupt(t.end, from, "the file does not end with the entries %d to %d, as its name says", from, name.End)
	}
	return t, nil
}

// readRows checks that positions and seqnos ascend. The slices grow with the valid rows, not with the claimed count.
func (t *prunedTable) readRows(r io.ReaderAt, count int64) error {
	rows := bufio.NewReaderSize(io.NewSectionReader(r, t.end, count*rowSize), int(min(count*rowSize, scanBuffer)))
	var row [rowSize]byte
	low := int64(prunedHeader)
	for i := range count {
		if _, err := io.ReadFull(rows, row[:]); err != nil {
			return err
		}
		position, number := binary.LittleEndian.Uint32(row[:]), binary.LittleEndian.Uint32(row[positionSize:])
		at := int64(position)
		if at < low || at+entryMin > t.end || i == 0 && at != prunedHeader {
			return corrupt(t.end+i*rowSize, 0, "position %d of entry %d", at, i)
		}
		if synod.SeqNo(number) > t.name.End-t.name.Start || i > 0 && number <= t.numbers[i-1] {
			return corrupt(t.end+i*rowSize, 0, "seqno %d is out of order, or not within the file's name", t.name.Start+synod.SeqNo(number))
		}
		t.positions = append(t.positions, position)
		t.numbers = append(t.numbers, number)
		low = at + entryMin
	}
	return nil
}

func (t *prunedTable) seqno(i int) synod.SeqNo { return t.name.Start + synod.SeqNo(t.numbers[i]) }

// offset returns the position of a row's entry, or the end of the entries.
func (t *prunedTable) offset(i int) int64 {
	if i < len(t.positions) {
		return int64(t.positions[i])
	}
	return t.end
}

// find returns the row of an entry, or else that of the next entry in the file.
func (t *prunedTable) find(seqno synod.SeqNo) (i int, found bool) {
	i = sort.Search(len(t.numbers), func(i int) bool { return t.seqno(i) >= seqno })
	return i, i < len(t.numbers) && t.seqno(i) == seqno
}

// runEnd returns the last entry up to which none is dropped after that of a row.
func (t *prunedTable) runEnd(i int) synod.SeqNo {
	length := sort.Search(len(t.numbers)-i, func(k int) bool { return int(t.numbers[i+k]-t.numbers[i]) > k })
	return t.seqno(i + length - 1)
}

// signatureFrom returns the first signature from a row on. It reads only the start of the entries before it.
func (t *prunedTable) signatureFrom(r io.ReaderAt, i int) (*Entry, error) {
	for ; i < len(t.numbers); i++ {
		e, _, err := signatureAt(r, t.offset(i), t.end, t.seqno(i))
		if err != nil || e != nil {
			return e, err
		}
	}
	return nil, corrupt(t.end, t.name.End, "no signature follows the dropped entries")
}

// stubs finds the leaves of a pruned file's dropped entries.
type stubs struct {
	*prunedTable
	file   io.ReaderAt
	tree   *merkle.Tree // in the signature signed
	signed synod.SeqNo
}

// leaf returns the leaf of a dropped entry. row is that of the next entry in the file. Seqnos must ascend from call to call.
func (p *stubs) leaf(seqno synod.SeqNo, row int) (merkle.Hash, error) {
	if p.signed < seqno {
		signature, err := p.signatureFrom(p.file, row)
		if err != nil {
			return merkle.Hash{}, err
		}
		p.tree, err = signature.Tree()
		if err != nil {
			return merkle.Hash{}, corrupt(p.offset(row), seqno, "%s", err)
		}
		p.signed = signature.TxID.SeqNo
	}
	leaf, err := p.tree.Leaf(uint64(seqno))
	if err != nil {
		return leaf, corrupt(p.offset(row), seqno, "the entry is dropped, but the signature at %d does not have its leaf", p.signed)
	}
	return leaf, nil
}

// NewScannerByName is NewScanner for a reader that only verifies, and so can read pruned files too. For each dropped
// entry, it yields a stub: see Entry.Pruned. Code that replays a ledger must use NewScanner, which refuses such files.
//
// A stub can also stand for a vote that somebody has left out. Only the number of kept entries shows that: see
// tables.KeptCounts.
func NewScannerByName(r io.ReaderAt, size int64, name Name) (*Scanner, error) {
	if name.Pruned == 0 {
		return NewScanner(r, size, name.Start)
	}
	t, err := readPrunedTable(r, size, name)
	if err != nil {
		return nil, err
	}
	s := scannerAt(r, prunedHeader, t.end, name.Start)
	s.positions, s.view = t.positions, t.view
	s.pruned = &stubs{prunedTable: t, file: r}
	return s, nil
}

// nextPruned is NextInto for a pruned file.
func (s *Scanner) nextPruned(e *Entry) (*Entry, error) {
	p := s.pruned
	if s.read < len(p.numbers) && s.next < p.seqno(s.read) {
		return s.nextStub(e)
	}
	at := s.off
	e, err := s.nextInFile(e)
	if err != nil {
		return nil, err
	}
	if e.TxID.SeqNo == p.name.Start && e.TxID.View != p.view {
		return nil, corrupt(at, e.TxID.SeqNo, "the entry has view %d, but the file's header says %d", e.TxID.View, p.view)
	}
	if e.TxID.SeqNo <= p.name.Pruned && !e.Kept() {
		return nil, corrupt(at, e.TxID.SeqNo, "the file has an application's entry, although its name says that it is pruned up to %d", p.name.Pruned)
	}
	return e, nil
}

func (s *Scanner) nextStub(e *Entry) (*Entry, error) {
	leaf, err := s.pruned.leaf(s.next, s.read)
	if err != nil {
		return nil, err
	}
	*e = Entry{TxID: synod.TxID{View: s.view, SeqNo: s.next}, Pruned: true, StubLeaf: leaf, Raw: e.Raw[:0]}
	s.next++
	return e, nil
}
