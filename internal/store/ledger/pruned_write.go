package ledger

import (
	"bufio"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"

	"synod"
)

// WritePruned writes the pruned file for a committed one, which may itself be pruned. Its name is name.PrunedTo(upTo).
// The bytes depend only on that name and on the ledger, so all nodes write the same.
//
// Whether an entry is kept follows from bytes that a disk can change. So WritePruned compares the entries with the
// leaves in the next signature, and returns a *CorruptError if one differs, or if the leaf of a dropped one would be
// lost. It verifies no signature. After an error, the bytes in w have no meaning.
func WritePruned(ctx context.Context, w io.Writer, r io.ReaderAt, size int64, name Name, upTo synod.SeqNo) error {
	pruned := name.PrunedTo(upTo)
	if !name.Committed || name.Recovery || pruned.Pruned == 0 {
		return fmt.Errorf("cannot prune %s up to %d: it is not a committed ledger file with such entries", name, upTo)
	}
	s, err := NewScannerByName(r, size, name)
	if err != nil {
		return err
	}
	if !s.Complete() {
		return corrupt(0, name.Start, "committed chunk without a positions table")
	}
	p := &prunedWriter{w: bufio.NewWriterSize(w, scanBuffer), name: pruned, at: prunedHeader}
	var e Entry
	for {
		if err := ctx.Err(); err != nil {
			return err
		}
		at := s.Offset()
		_, err := s.NextInto(&e)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		if err := p.add(&e, at); err != nil {
			return err
		}
	}
	if s.next != name.End+1 {
		return corrupt(s.Offset(), s.next, "chunk ends at %d, but its name says %d", s.next-1, name.End)
	}
	return p.finish()
}

// prunedWriter writes one pruned file. w keeps its first error, and Flush returns it.
type prunedWriter struct {
	w        *bufio.Writer
	name     Name
	at       int64 // position of the next entry
	table    []byte
	unsigned []seenLeaf // the last signature and the entries after it
}

type seenLeaf struct {
	seqno   synod.SeqNo
	offset  int64 // in the file that is read
	hash    [32]byte
	dropped bool
}

func (p *prunedWriter) add(e *Entry, offset int64) error {
	seqno := e.TxID.SeqNo
	if seqno == p.name.Start {
		_, _ = p.w.Write(binary.LittleEndian.AppendUint32([]byte(prunedMagic), uint32(e.TxID.View))) //nolint:gosec // as in the IV, a view has 32 bits
	}
	if e.IsSignature() {
		if err := p.compareWith(e, offset); err != nil {
			return err
		}
	}
	if len(p.unsigned) > SignatureMax/sha256.Size {
		return corrupt(offset, seqno, "%d entries without a signature", len(p.unsigned))
	}
	dropped := seqno <= p.name.Pruned && !e.Kept()
	p.unsigned = append(p.unsigned, seenLeaf{seqno, offset, e.Leaf(), dropped})
	if dropped {
		return nil
	}
	if p.at > offsetMax || seqno-p.name.Start > math.MaxUint32 {
		return fmt.Errorf("write %s: %w", p.name, ErrChunkFull)
	}
	p.table = binary.LittleEndian.AppendUint32(p.table, uint32(p.at))               //nolint:gosec // checked above
	p.table = binary.LittleEndian.AppendUint32(p.table, uint32(seqno-p.name.Start)) //nolint:gosec // checked above
	p.at += int64(len(e.Raw))
	_, err := p.w.Write(e.Raw)
	return err
}

// compareWith checks the entries since the previous signature.
func (p *prunedWriter) compareWith(signature *Entry, offset int64) error {
	if len(signature.Raw) > SignatureMax { // no reader would take leaves from it
		return corrupt(offset, signature.TxID.SeqNo, "signature transaction of %d bytes", len(signature.Raw))
	}
	tree, err := signature.Tree()
	if err != nil {
		return corrupt(offset, signature.TxID.SeqNo, "%s", err)
	}
	for _, seen := range p.unsigned {
		signed, err := tree.Leaf(uint64(seen.seqno))
		if err != nil && seen.dropped {
			return corrupt(seen.offset, seen.seqno, "the entry cannot be dropped, because the signature at %s does not have its leaf", signature.TxID)
		}
		if err == nil && signed != seen.hash {
			return corrupt(seen.offset, seen.seqno, "the entry does not match the signature at %s", signature.TxID)
		}
	}
	p.unsigned = p.unsigned[:0]
	return nil
}

func (p *prunedWriter) finish() error {
	for _, seen := range p.unsigned {
		if seen.dropped {
			return corrupt(seen.offset, seen.seqno, "the entry cannot be dropped, because no signature follows it in its file")
		}
	}
	_, _ = p.w.Write(binary.LittleEndian.AppendUint32(p.table, uint32(len(p.table)/rowSize))) //nolint:gosec // fewer rows than positions
	return p.w.Flush()
}
