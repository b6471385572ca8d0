package takeover

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"synod"
	"synod/internal/store/hostfile"
	"synod/internal/store/ledger"
	"synod/internal/store/wholefile"
)

// A new node writes to its open file, so it gets a copy. That file can have over 100 MB. On a disk without room for
// the copy, the stopped node's file is completed where it is, and the new node shares it under a committed name. The
// stopped node loses only what follows its last signature, which no service has committed. The file keeps its old
// name there, because this node may not be the one whose ledger the service continues.

// copyReserve is what copies must leave free, for the snapshot and the first entries of the new nodes.
var copyReserve = ledger.Reserve{Divisor: 20, BytesMax: 1 << 30}

// HasRoom reports whether the disk of a directory can spare this many bytes for copies.
func HasRoom(dir string, size int64) bool { return copyReserve.Allows(ledger.Space, dir, size) }

// ShareOpen prepares Ledger or Chunks. If the disk has no room for copies of the stopped node's open files, it shares
// these files. A recovery then refuses a last signature that does not verify, where it would drop it from a copy.
func ShareOpen(ctx context.Context, to, from string) error {
	open := openFiles(from)
	var size int64
	for _, c := range open {
		size += c.SizeBytes
	}
	if HasRoom(from, 2*size) { // the state, and so the next snapshot, may have grown by as much
		return nil
	}
	return share(ctx, to, open)
}

// openFiles returns the files after the last committed one, without those of an unfinished recovery.
func openFiles(dir string) (open []ledger.Chunk) {
	chunks, _, _ := ledger.List(dir) // Ledger and Chunks report a directory that cannot be read
	var committed synod.SeqNo
	for _, c := range chunks {
		switch {
		case c.Recovery:
		case c.Committed:
			open, committed = nil, c.Last
		case c.First > committed:
			open = append(open, c)
		}
	}
	return open
}

func share(ctx context.Context, to string, open []ledger.Chunk) error {
	var files []wholefile.Source
	for i, c := range open {
		part := signedPartOf(c)
		isContinued := i == len(open)-1 || open[i+1].First == part.last+1
		if part.last == 0 || !isContinued {
			break // a committed file must not follow an open one
		}
		err := part.complete(part.layout.Header(), bytes.NewReader(part.layout.Table()))
		if err != nil {
			return err
		}
		name := ledger.Name{Start: c.First, End: part.last, Committed: true}
		files = append(files, wholefile.Source{Path: c.File, As: name.String(), Immutable: true})
	}
	return wholefile.Gather(ctx, to, files)
}

// CompleteLike makes the open file of a stopped node equal to a committed file, if that begins with all its signed
// entries. So a joining node need not fetch that file. The result says whether the files are equal now.
func CompleteLike(open, committed string) bool {
	c, errOpen := chunkAt(open)
	model, errModel := chunkAt(committed)
	if errOpen != nil || errModel != nil {
		return false
	}
	part := signedPartOf(c)
	if part.last == 0 || part.last > model.Last || part.isComplete && part.last != model.Last {
		return false
	}
	return reads(model, func(f io.ReaderAt) bool {
		header, end := make([]byte, ledger.ChunkHeaderSize), part.layout.End()
		_, err := f.ReadAt(header, 0)
		same := err == nil && reads(c, func(own io.ReaderAt) bool { return sameEntries(own, f, end) })
		return same && part.complete(header, io.NewSectionReader(f, end, model.SizeBytes-end)) == nil
	})
}

func chunkAt(path string) (ledger.Chunk, error) {
	info, err := os.Lstat(path)
	if err != nil {
		return ledger.Chunk{}, err
	}
	name, _ := ledger.ParseName(info.Name())
	return ledger.Chunk{File: path, First: name.Start, Last: name.End, SizeBytes: info.Size()}, nil
}

// sameEntries reports whether two files have the same bytes between their headers and a position.
func sameEntries(a, b io.ReaderAt, end int64) bool {
	x, y := sha256.New(), sha256.New()
	_, errA := io.Copy(x, io.NewSectionReader(a, ledger.ChunkHeaderSize, end-ledger.ChunkHeaderSize))
	_, errB := io.Copy(y, io.NewSectionReader(b, ledger.ChunkHeaderSize, end-ledger.ChunkHeaderSize))
	return errA == nil && errB == nil && slices.Equal(x.Sum(nil), y.Sum(nil))
}

// signedPart describes an open file up to its last signature.
type signedPart struct {
	path       string
	last       synod.SeqNo   // of that signature; 0 if the file has none, or must stay as it is
	layout     ledger.Layout // of the entries up to it
	isComplete bool          // the file has this layout already
}

func signedPartOf(c ledger.Chunk) signedPart {
	part := signedPart{path: c.File}
	usable := reads(c, func(f io.ReaderAt) bool {
		s, err := ledger.NewScanner(f, c.SizeBytes, c.First)
		if err != nil || IsDamaged(f, c.SizeBytes, c.Name()) { // signatures may follow the damage
			return false
		}
		var read ledger.Layout
		var e ledger.Entry
		for err == nil {
			_, err = s.NextInto(&e)
			if err == nil {
				err = read.Add(e.Raw)
			}
			if err == nil && e.IsSignature() {
				part.last, part.layout = e.TxID.SeqNo, read
			}
		}
		part.isComplete = s.Complete()
		isAllRead := errors.Is(err, io.EOF) || errors.Is(err, ledger.ErrMalformed)
		return isAllRead && (!part.isComplete || part.layout.End() == s.Offset())
	})
	if !usable {
		return signedPart{}
	}
	return part
}

// complete replaces what follows the signed part by rest, which ends with the table that header points to. As in a node, the
// header points to the table only when that is on disk. So an interruption leaves a file that a crash can leave too.
func (p signedPart) complete(header []byte, rest io.Reader) error {
	if p.isComplete {
		return nil
	}
	f, err := hostfile.Open(p.path, os.O_RDWR)
	if err != nil {
		return err
	}
	err = f.Truncate(p.layout.End())
	if err == nil {
		_, err = io.Copy(io.NewOffsetWriter(f, p.layout.End()), rest)
	}
	if err == nil {
		err = f.Sync()
	}
	if err == nil {
		_, err = f.WriteAt(header, 0)
	}
	err = errors.Join(err, f.Sync(), f.Close())
	if err != nil {
		return fmt.Errorf("complete the open ledger file, for whose copy the disk has no room: %w", err)
	}
	return nil
}

// sharedIn returns the first entries of the files that ShareOpen has put into a directory.
func sharedIn(dir string) map[synod.SeqNo]bool {
	shared := map[synod.SeqNo]bool{}
	chunks, _, _ := ledger.List(dir) // the directory may not exist yet
	for _, c := range chunks {
		shared[c.First] = true
	}
	return shared
}
