package ledger

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"

	"synod"
)

// WalkOptions selects the files for Walk and List. The zero value selects the committed
// chunks of one directory on the machine's disk.
type WalkOptions struct {
	ReadOnlyDirs []string // further directories
	Uncommitted  bool     // also chunks without a committed name
	Recovery     bool     // also chunks of an unfinished recovery
	FS           FS       // nil means Disk()

	// Start is the first entry to report; 0 means the first one. Earlier chunks are not
	// read. Walk reads the chunk with Start from its beginning, but does not report the
	// entries before Start.
	Start synod.SeqNo
}

// Place is the position of an entry.
type Place struct {
	File   string // path
	Offset int64  // position of the entry's header, in bytes from the start of the file
}

// ChunkFile is a file with a chunk.
type ChunkFile struct {
	Path string
	Name Name
}

// List returns the chunks that Walk would read from dir and the options' directories, in
// order. A chunk that is in several directories is listed once. List does not read the
// files. It returns a *CorruptError if a file name is not the name of a chunk, if committed
// chunks are missing in between, or if a committed chunk follows an uncommitted one (CCF:
// python/src/ccf/ledger.py).
func List(dir string, opts WalkOptions) ([]ChunkFile, error) {
	disk := opts.FS
	if disk == nil {
		disk = Disk()
	}
	var files []ChunkFile
	for _, dir := range append([]string{dir}, opts.ReadOnlyDirs...) {
		names, err := disk.ReadDir(dir)
		if err != nil {
			return nil, ioError("read directory", dir, err)
		}
		for _, s := range names {
			_, prefix := ParsePrefixName(s)
			if _, snapshot := ParseSnapshotName(s); prefix || snapshot {
				continue // downloads and backups have them beside the chunks
			}
			n, ok := ParseName(s)
			path := filepath.Join(dir, s)
			if !ok {
				return nil, &CorruptError{File: path, Reason: "not the name of a ledger chunk", Hint: "move it out of the ledger directory"}
			}
			if n.Ignored || n.Recovery && !opts.Recovery || !n.Committed && !opts.Uncommitted {
				continue
			}
			files = append(files, ChunkFile{Path: path, Name: n})
		}
	}
	slices.SortStableFunc(files, func(a, b ChunkFile) int {
		switch {
		case a.Name.Start != b.Name.Start:
			return cmp.Compare(a.Name.Start, b.Name.Start)
		case a.Name.Committed != b.Name.Committed && a.Name.Committed:
			return -1
		case a.Name.Committed != b.Name.Committed:
			return 1
		default:
			return 0
		}
	})
	// If there is a committed copy, it comes before other files with the same start.
	files = slices.CompactFunc(files, func(a, b ChunkFile) bool {
		return a.Name.Start == b.Name.Start && (a.Name.End == b.Name.End || !b.Name.Committed)
	})
	for i := 1; i < len(files); i++ {
		a, b := files[i-1], files[i]
		switch {
		case b.Name.Committed && !a.Name.Committed:
			return nil, &CorruptError{File: b.Path, SeqNo: b.Name.Start, Reason: "committed chunk after " + a.Path + ", which is not committed"}
		case a.Name.Committed && a.Name.End+1 != b.Name.Start:
			return nil, &CorruptError{
				File: b.Path, SeqNo: b.Name.Start, Hint: hintRestore,
				Reason: fmt.Sprintf("chunk starts at %d, the one before ends at %d", b.Name.Start, a.Name.End),
			}
		}
	}
	return files, nil
}

// Walk calls fn with every entry of a ledger directory in order. It stops at the first
// error of fn and returns this error. Walk changes nothing on disk and needs no key. It
// checks the structure of the chunks, and that no entry is missing between them. Every such
// fault is a *CorruptError. If its Tail is set, the open chunk ends with an incomplete
// entry after a crash, and fn has received all entries before it.
func Walk(dir string, opts WalkOptions, fn func(Place, *Entry) error) error {
	files, err := List(dir, opts)
	if err != nil {
		return err
	}
	if opts.FS == nil {
		opts.FS = Disk()
	}
	w := walker{opts: opts, fn: fn}
	for i, f := range files {
		after := f.Name.End
		if after == 0 && i+1 < len(files) {
			after = files[i+1].Name.Start - 1
		}
		if after != 0 && after < opts.Start {
			continue
		}
		if err := w.chunk(f); err != nil {
			var bad *CorruptError
			if errors.As(err, &bad) && bad.Tail && i < len(files)-1 {
				bad.Tail = false // a crash cannot leave another chunk after an incomplete entry
			}
			return err
		}
	}
	return nil
}

type walker struct {
	opts WalkOptions
	fn   func(Place, *Entry) error
	next synod.SeqNo // 0 before the first chunk
	view synod.View
}

func (w *walker) chunk(file ChunkFile) error {
	if w.next != 0 && file.Name.Start != w.next {
		return &CorruptError{File: file.Path, SeqNo: w.next, Reason: fmt.Sprintf("chunk starts at %d, the one before ends at %d", file.Name.Start, w.next-1)}
	}
	f, err := w.opts.FS.Open(file.Path, false)
	if err != nil {
		return ioError("open", file.Path, err)
	}
	err = w.entries(file, f)
	return errors.Join(err, ioError("close", file.Path, f.Close()))
}

func (w *walker) entries(file ChunkFile, f File) error {
	fault := func(e *CorruptError) error {
		e = e.in(file.Path, 0)
		if file.Name.Committed {
			e.Hint, e.Tail = hintRestore, false
		}
		return e
	}
	size, err := f.Size()
	if err != nil {
		return ioError("stat", file.Path, err)
	}
	s, err := NewScanner(f, size, file.Name.Start)
	var bad *CorruptError
	if errors.As(err, &bad) {
		bad.Tail = size < chunkHeader // the node stopped while it created the chunk
		return fault(bad)
	}
	if err != nil {
		return ioError("read", file.Path, err)
	}
	if file.Name.Committed && !s.Complete() {
		return fault(corrupt(0, file.Name.Start, "committed chunk without a positions table"))
	}
	s.view = w.view
	for {
		at := s.Offset()
		e, err := s.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if errors.As(err, &bad) {
			return fault(bad)
		}
		if err != nil {
			return ioError("read", file.Path, err)
		}
		if e.TxID.SeqNo < w.opts.Start {
			continue
		}
		if err := w.fn(Place{File: file.Path, Offset: at}, e); err != nil {
			return err
		}
	}
	w.next, w.view = s.next, s.view
	if file.Name.Committed && w.next != file.Name.End+1 {
		return fault(corrupt(s.Offset(), w.next, "chunk ends at %d, but its name says %d", w.next-1, file.Name.End))
	}
	return nil
}
