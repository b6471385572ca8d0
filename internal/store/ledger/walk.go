package ledger

import (
	"errors"
	"io"
	"path/filepath"
	"slices"

	"synod"
)

// WalkOptions selects the files for Walk. The zero value selects the committed
// chunks of one directory on the machine's disk.
type WalkOptions struct {
	Uncommitted bool // also chunks without a committed name
	Pruned      bool // also pruned files, with a stub for each dropped entry; otherwise such a file is an error
	FS          FS   // nil means Disk()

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

// files returns the chunks that Walk reads. As in CCF, a file with another name is an error (CCF: python/src/ccf/ledger.py).
func (opts WalkOptions) files(dir string) ([]Chunk, error) {
	names, err := opts.FS.ReadDir(dir)
	if err != nil {
		return nil, ioError("read directory", dir, err)
	}
	var paths []string
	for _, name := range names {
		path := filepath.Join(dir, name)
		_, chunk := ParseName(name)
		_, prefix := ParsePrefixName(name)
		_, snapshot := ParseSnapshotName(name)
		if !chunk && !prefix && !snapshot {
			return nil, &CorruptError{File: path, Reason: "not the name of a ledger chunk", Hint: "move it out of the ledger directory"}
		}
		paths = append(paths, path)
	}
	chunks, _ := chunksAmong(paths)
	return slices.DeleteFunc(chunks, func(c Chunk) bool { return c.Recovery || (!c.Committed && !opts.Uncommitted) }), nil
}

// Walk is for tests and measurements; what a user sees comes from package ledgercheck.
// It calls fn with every entry of a ledger directory in order. It stops at the first
// error of fn and returns this error. Walk changes nothing on disk and needs no key. It
// checks the structure of the chunks, and that no entry is missing between them. Every such
// fault is a *CorruptError. If its Tail is set, the open chunk ends with an incomplete
// entry after a crash, and fn has received all entries before it.
func Walk(dir string, opts WalkOptions, fn func(Place, *Entry) error) error {
	if opts.FS == nil {
		opts.FS = Disk()
	}
	files, err := opts.files(dir)
	if err != nil {
		return err
	}
	w := walker{opts: opts, fn: fn}
	for i, f := range files {
		after := f.Last
		if after == 0 && i+1 < len(files) {
			after = files[i+1].First - 1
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
	opts   WalkOptions
	fn     func(Place, *Entry) error
	before Chunk // the previous one, with its last entry
	view   synod.View
}

func (w *walker) chunk(file Chunk) error {
	if w.before.File != "" {
		if err := file.Follows(w.before); err != nil {
			return err
		}
	}
	f, err := w.opts.FS.Open(file.File, false)
	if err != nil {
		return ioError("open", file.File, err)
	}
	err = w.entries(file, f)
	return errors.Join(err, ioError("close", file.File, f.Close()))
}

func (w *walker) entries(file Chunk, f File) error {
	fault := func(e *CorruptError) error {
		e = e.in(file.File, 0)
		if file.Committed {
			e.Hint, e.Tail = hintRestore, false
		}
		return e
	}
	size, err := f.Size()
	if err != nil {
		return ioError("stat", file.File, err)
	}
	name := file.Name()
	if !w.opts.Pruned {
		name = name.Whole()
	}
	s, err := NewScannerByName(f, size, name)
	var bad *CorruptError
	if errors.As(err, &bad) {
		bad.Tail = size < chunkHeader // the node stopped while it created the chunk
		return fault(bad)
	}
	if err != nil {
		return ioError("read", file.File, err)
	}
	if file.Committed && !s.Complete() {
		return fault(corrupt(0, file.First, "committed chunk without a positions table"))
	}
	s.view = max(s.view, w.view)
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
			return ioError("read", file.File, err)
		}
		if e.TxID.SeqNo < w.opts.Start {
			continue
		}
		if err := w.fn(Place{File: file.File, Offset: at}, e); err != nil {
			return err
		}
	}
	w.before, w.view = file, s.view
	w.before.Last = s.next - 1
	if file.Committed && s.next != file.Last+1 {
		return fault(corrupt(s.Offset(), s.next, "chunk ends at %d, but its name says %d", s.next-1, file.Last))
	}
	return nil
}
