package ledgercheck

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"synod"
	"synod/internal/store/hostfile"
	"synod/internal/store/ledger"
)

// refuseLinks returns an error for a link or a directory in the place of a ledger file. Nodes do not read these, and
// without the error, the ledger would seem to end early.
func refuseLinks(chunks []ledger.Chunk, skipped []string) error {
	begins := map[synod.SeqNo]bool{}
	for _, c := range chunks {
		begins[c.First] = true
	}
	for _, path := range skipped {
		name, ok := ledger.ParseName(filepath.Base(path))
		if ok && !name.Ignored && !begins[name.Start] {
			return &ledger.CorruptError{File: path, Reason: "not a regular file", Hint: "copy the file, or link its directory"}
		}
	}
	return nil
}

// sameCopies checks the copies of a committed file in other directories. Whoever has verified these directories
// may later read any of them.
func sameCopies(c ledger.Chunk) error {
	if len(c.Copies) == 0 {
		return nil
	}
	want, err := digestOf(c.File)
	if err != nil {
		return err
	}
	for _, path := range c.Copies {
		got, err := digestOf(path)
		if err != nil {
			return err
		}
		if !bytes.Equal(got, want) {
			return &ledger.CorruptError{
				File: path, Reason: "differs from " + c.File,
				Hint: "committed files are the same on all nodes: verify each copy on its own",
			}
		}
	}
	return nil
}

func digestOf(path string) ([]byte, error) {
	f, err := hostfile.Open(path, os.O_RDONLY)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	h := sha256.New()
	_, err = io.Copy(h, f)
	return h.Sum(nil), err
}

// openChunk opens a file, and updates its size and path: a running node may have committed it since it was listed.
func openChunk(c *ledger.Chunk) (*os.File, *ledger.Scanner, error) {
	f, err := hostfile.Open(c.File, os.O_RDONLY)
	if errors.Is(err, os.ErrNotExist) && !c.Committed {
		c.File = committedName(*c)
		f, err = hostfile.Open(c.File, os.O_RDONLY)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("open chunk: %w", err)
	}
	info, err := f.Stat()
	if err != nil {
		return nil, nil, errors.Join(err, f.Close())
	}
	c.SizeBytes = info.Size()
	s, err := ledger.NewScannerByName(f, c.SizeBytes, c.Name())
	if err != nil {
		return nil, nil, errors.Join(inFile(err, c.File), f.Close())
	}
	return f, s, nil
}

// committedName returns the path that an open file has after its node has committed it, or else its old path.
func committedName(open ledger.Chunk) string {
	dir := filepath.Dir(open.File)
	files, _ := os.ReadDir(dir) // after a failure, the caller reports the old path as missing
	for _, f := range files {
		if name, ok := ledger.ParseName(f.Name()); ok && name.Start == open.First && name.Committed && !name.Ignored {
			return filepath.Join(dir, f.Name())
		}
	}
	return open.File
}

// tailMax is the size of the part of a file, in bytes, that is searched for entries after
// an unreadable one.
const tailMax = 16 << 20

// entryAfter reports whether a whole entry follows after offset. In this case the file was
// changed at offset, not written in part.
func entryAfter(f io.ReaderAt, offset, size int64, last synod.SeqNo) bool {
	b := make([]byte, min(size-offset, tailMax))
	n, err := f.ReadAt(b, offset)
	if err != nil && !errors.Is(err, io.EOF) {
		return false
	}
	b = b[:n]
	for i := 1; i+ledger.HeaderSize < len(b); i++ {
		const version = 1
		if b[i] != version {
			continue
		}
		size := int64(0)
		for j := ledger.HeaderSize - 1; j >= 2; j-- {
			size = size<<8 | int64(b[i+j])
		}
		if size > int64(len(b)-i-ledger.HeaderSize) {
			continue
		}
		e, err := ledger.ParseEntry(b[i : int64(i)+ledger.HeaderSize+size])
		if err == nil && e.TxID.SeqNo > last {
			return true
		}
	}
	return false
}

// inFile adds the file name to an error of a Scanner.
func inFile(err error, file string) error {
	var bad *ledger.CorruptError
	if !errors.As(err, &bad) {
		return fmt.Errorf("read %s: %w", file, err)
	}
	bad.File = cmp.Or(bad.File, file)
	advice := "this is not a ledger file: restore it from a backup or another node"
	name, _ := ledger.ParseName(filepath.Base(file))
	switch {
	case name.Pruned > 0:
		advice = "this is not the pruned file that its name says, so it was renamed, swapped or changed: restore it from a backup or another node"
	case bad.Pruned:
		advice = "this pruned file has the name of a whole one: give it back its name, which ends in .pruned_ and a number, or restore it from a backup or another node"
	}
	bad.Hint = cmp.Or(bad.Hint, advice)
	return bad
}
