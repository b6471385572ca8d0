package nodefiles

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"slices"

	"synod"
	"synod/internal/base/ctxtime"
	"synod/internal/store/ledger"
)

// Source lists and opens the files of a network's nodes. [Nodes] reads them from running nodes,
// [Dirs] from directories. Several goroutines may call the methods.
type Source interface {
	// Ledger returns the ledger files with entries from the sequence number from on, in order. A
	// file that several nodes have is listed once.
	Ledger(ctx context.Context, from synod.SeqNo) ([]File, error)
	// Snapshot returns the newest committed snapshot, or nil if there is none.
	Snapshot(ctx context.Context) (*File, error)
}

// File is a ledger file or a snapshot of a Source.
type File struct {
	Name      string // without a directory
	SizeBytes int64
	open      func(ctx context.Context, received io.Writer) (*os.File, error) // received gets what a node sends

	// These are nil for a file on this machine. A digest is a SHA-256 in hex.
	digest  func(ctx context.Context) (string, error)                               // as a node announces it
	fetch   func(ctx context.Context, received io.Writer) (*os.File, string, error) // open, with the digest of the copy
	excerpt func(ctx context.Context, x ledger.Excerpt) iter.Seq2[ledger.Placed, error]
}

// Open opens the file for reading. The caller closes it. The file of a running node is first copied
// to the scratch directory of its source. The copy disappears when it is closed.
func (f *File) Open(ctx context.Context) (*os.File, error) { return f.open(ctx, io.Discard) }

// OpenCounted is Open, and also writes to received what a node sends.
func (f *File) OpenCounted(ctx context.Context, received io.Writer) (*os.File, error) {
	return f.open(ctx, received)
}

// OpenWithDigest opens a file, and returns its SHA-256 in hex.
func (f *File) OpenWithDigest(ctx context.Context, received io.Writer) (*os.File, string, error) {
	if f.fetch != nil {
		return f.fetch(ctx, received)
	}
	file, err := f.open(ctx, received)
	if err != nil {
		return nil, "", err
	}
	h := sha256.New()
	_, err = io.Copy(h, ctxtime.Reader(ctx, io.NewSectionReader(file, 0, f.SizeBytes)))
	if err != nil {
		return nil, "", errors.Join(err, file.Close())
	}
	return file, hex.EncodeToString(h.Sum(nil)), nil
}

// AnnouncedDigest returns the SHA-256 in hex that a node announces for the file. A file on this machine has none.
func (f *File) AnnouncedDigest(ctx context.Context) (string, error) {
	if f.digest == nil {
		return "", errors.ErrUnsupported
	}
	return f.digest(ctx)
}

// SnapshotAt returns the sequence number of a snapshot, or 0 for nil and for any other file.
func (f *File) SnapshotAt() synod.SeqNo {
	if f == nil {
		return 0
	}
	n, _ := ledger.ParseSnapshotName(f.Name)
	return n.SeqNo
}

// Dirs reads files from directories. Several directories may contain the same file. A missing
// directory counts as empty.
type Dirs struct {
	Ledgers, Snapshots []string
	// Unfinished: Ledger also returns files that a node is still writing. Their last entries may not
	// be committed.
	Unfinished bool
}

// Ledger implements Source.
func (d Dirs) Ledger(_ context.Context, from synod.SeqNo) ([]File, error) {
	var found []File
	err := eachFile(d.Ledgers, func(path string, info fs.FileInfo) {
		n, ok := ledger.ParseName(info.Name())
		if !ok || n.Ignored || !d.Unfinished && (!n.Committed || n.Recovery) || n.End != 0 && n.End < from {
			return
		}
		found = append(found, FileAt(path, info))
	})
	return mergeLedgers(found), err
}

// Snapshot implements Source.
func (d Dirs) Snapshot(context.Context) (*File, error) {
	var best *File
	seqno := synod.SeqNo(0)
	err := eachFile(d.Snapshots, func(path string, info fs.FileInfo) {
		if n, ok := ledger.ParseSnapshotName(info.Name()); ok && n.Committed && n.SeqNo > seqno && info.Size() > 0 {
			best, seqno = new(FileAt(path, info)), n.SeqNo
		}
	})
	return best, err
}

// NewFile returns a file on this machine that a function opens.
func NewFile(name string, size int64, open func() (*os.File, error)) File {
	return File{Name: name, SizeBytes: size, open: func(context.Context, io.Writer) (*os.File, error) { return open() }}
}

// FileAt returns the file at a path.
func FileAt(path string, info fs.FileInfo) File {
	return NewFile(info.Name(), info.Size(), func() (*os.File, error) {
		f, err := os.Open(path) //nolint:gosec // the caller names its own files
		if errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("%w: %w", ErrChanged, err)
		}
		return f, err
	})
}

// eachFile calls visit for each regular file of the directories. It skips missing directories, and
// files that disappear.
func eachFile(dirs []string, visit func(path string, info fs.FileInfo)) error {
	for _, dir := range dirs {
		entries, err := os.ReadDir(dir)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		for _, e := range entries {
			info, err := e.Info()
			if errors.Is(err, fs.ErrNotExist) {
				continue
			}
			if err != nil {
				return err
			}
			if info.Mode().IsRegular() {
				visit(filepath.Join(dir, e.Name()), info)
			}
		}
	}
	return nil
}

// Join returns a source with the files of several sources. The first source that has a file wins.
func Join(sources ...Source) Source { return joined(sources) }

type joined []Source

// Ledger implements Source.
func (j joined) Ledger(ctx context.Context, from synod.SeqNo) ([]File, error) {
	var all []File
	for _, s := range j {
		found, err := s.Ledger(ctx, from)
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	return mergeLedgers(all), nil
}

// Snapshot implements Source.
func (j joined) Snapshot(ctx context.Context) (*File, error) {
	for _, s := range j {
		if f, err := s.Snapshot(ctx); f != nil || err != nil {
			return f, err
		}
	}
	return nil, nil //nolint:nilnil // no source has one
}

// mergeLedgers sorts ledger files by their first entry, and keeps one file for each first entry: a
// committed file if there is one, the most pruned of these, and else the first of the list.
func mergeLedgers(files []File) []File {
	nameOf := func(f File) ledger.Name {
		n, _ := ledger.ParseName(f.Name)
		return n
	}
	slices.SortStableFunc(files, func(a, b File) int {
		x, y := nameOf(a), nameOf(b)
		if x.Start == y.Start && x.Committed != y.Committed {
			if x.Committed {
				return -1
			}
			return 1
		}
		return cmp.Or(cmp.Compare(x.Start, y.Start), cmp.Compare(y.Pruned, x.Pruned))
	})
	return slices.CompactFunc(files, func(a, b File) bool { return nameOf(a).Start == nameOf(b).Start })
}

// Follow returns the committed files that continue a ledger from entry next on without a gap. missing
// is the first missing entry if there are later files, else 0.
func Follow(files []File, next synod.SeqNo) (found []File, missing synod.SeqNo) {
	highest := next - 1
	for _, f := range files {
		n, ok := CommittedChunk(f.Name)
		if !ok {
			continue
		}
		highest = max(highest, n.End)
		if n.Start == next {
			found, next = append(found, f), n.End+1
		}
	}
	if next <= highest {
		missing = next
	}
	return found, missing
}

// ErrChanged means that the nodes have replaced or added files since they were listed. Another attempt may succeed.
var ErrChanged = errors.New("the nodes' files have changed")

// PieceSource is a Source that has committed entries before their file is complete.
type PieceSource interface {
	// Piece returns the committed entries from start to end as one ledger file. It returns nil if no node has them
	// in one file, or if the nodes are of a release that cannot send them.
	Piece(ctx context.Context, start, end synod.SeqNo) (*File, error)
}

// CommittedChunk parses a file name. It returns false if this is not a committed ledger file.
func CommittedChunk(name string) (ledger.Name, bool) {
	n, ok := ledger.ParseName(name)
	return n, ok && n.Committed && !n.Recovery && !n.Ignored
}

// LedgerReaches reports whether a committed ledger file of a source has the entry seqno.
func LedgerReaches(ctx context.Context, src Source, seqno synod.SeqNo) (bool, error) {
	files, err := src.Ledger(ctx, seqno)
	return slices.ContainsFunc(files, func(f File) bool {
		n, ok := CommittedChunk(f.Name)
		return ok && n.End >= seqno
	}), err
}

// SnapshotReaches reports whether a source has a committed snapshot of the state after the entry
// seqno, or of a later one.
func SnapshotReaches(ctx context.Context, src Source, seqno synod.SeqNo) (bool, error) {
	f, err := src.Snapshot(ctx)
	return f.SnapshotAt() >= seqno, err
}
