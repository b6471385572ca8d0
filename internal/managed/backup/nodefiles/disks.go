package nodefiles

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"synod"
	"synod/internal/base/ctxtime"
	"synod/internal/base/progress"
	"synod/internal/store/ledger"
)

// Disks is a Source with the ledger that a recovery would take from the disks of a network's nodes. It needs no
// node, and so no quorum.
type Disks struct {
	// Furthest is the ledger directory with the last signature, and Last is that signature.
	Furthest string
	Last     synod.TxID

	all Dirs
	end Dirs // has the copies of CompleteIn
}

// ErrEmptyDisks means that no disk has a ledger with a signature.
var ErrEmptyDisks = errors.New("no disk has a ledger")

// ReadDisks chooses among the disks. It fails if the ledger of a node is damaged, because that may have commits that
// the others lack.
func ReadDisks(ctx context.Context, all Dirs) (*Disks, error) {
	best, suspect, tips := Furthest(ctx, all.Ledgers)
	if best < 0 && slices.Contains(suspect, true) {
		return nil, errors.New("no node's ledger can be read: check the server's disk")
	}
	// The saved files come after those of the nodes. They have no snapshots, so pruned ones would count as damaged.
	for i, dir := range all.Ledgers[:len(all.Snapshots)] {
		if suspect[i] && Damaged(ctx, dir) { // a running node may have renamed a file during the first look
			return nil, fmt.Errorf("the ledger of node %s is damaged, and may have transactions that the other disks lack", filepath.Base(filepath.Dir(dir)))
		}
	}
	if best < 0 {
		return nil, ErrEmptyDisks
	}
	return &Disks{Furthest: all.Ledgers[best], Last: tips[best], all: all}, nil
}

// Ledger implements Source. The other disks fill the gaps of the furthest, which may have joined from a snapshot.
func (d *Disks) Ledger(ctx context.Context, from synod.SeqNo) ([]File, error) {
	files, err := Dirs{Ledgers: slices.Concat([]string{d.Furthest}, d.end.Ledgers, d.all.Ledgers)}.Ledger(ctx, from)
	return slices.DeleteFunc(files, func(f File) bool {
		n, _ := CommittedChunk(f.Name)
		return n.End > d.Last.SeqNo
	}), err
}

// Snapshot implements Source. It leaves out snapshots that the ledger is too short to record.
func (d *Disks) Snapshot(context.Context) (newest *File, err error) {
	err = eachFile(d.all.Snapshots, func(path string, info fs.FileInfo) {
		n, ok := ledger.ParseSnapshotName(info.Name())
		if ok && n.Committed && n.Evidence <= d.Last.SeqNo && n.SeqNo > newest.SnapshotAt() && info.Size() > 0 {
			newest = new(FileAt(path, info))
		}
	})
	return newest, err
}

// CompleteIn adds the entries up to Last whose files the node had not completed. It writes them to dir as committed
// files. The node must have stopped.
func (d *Disks) CompleteIn(ctx context.Context, dir string) error {
	for _, n := range newestFirst(d.Furthest) {
		if n.Committed || n.Start > d.Last.SeqNo {
			continue
		}
		err := d.complete(ctx, n, dir)
		if err != nil {
			return fmt.Errorf("copy the end of the ledger from %s: %w", n, err)
		}
	}
	d.end = Dirs{Ledgers: []string{dir}}
	return nil
}

func (d *Disks) complete(ctx context.Context, name ledger.Name, dir string) error {
	from, err := os.Open(filepath.Clean(filepath.Join(d.Furthest, name.String())))
	if err != nil {
		return err
	}
	defer from.Close() //nolint:errcheck // only read
	info, err := from.Stat()
	if err != nil {
		return err
	}
	s, err := ledger.NewScanner(progress.Begin(ctx, "reading the open ledger file", info.Size()).ReaderAt(from), info.Size(), name.Start)
	if err != nil {
		return err
	}
	whole := ledger.Name{Start: name.Start, Committed: true}
	var layout ledger.Layout
	for whole.End < d.Last.SeqNo {
		e, err := s.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err == nil {
			err = layout.Add(e.Raw)
		}
		if err != nil {
			return err
		}
		whole.End = e.TxID.SeqNo
	}
	if whole.End == 0 {
		return nil
	}
	to, err := os.Create(filepath.Clean(filepath.Join(dir, whole.String())))
	if err != nil {
		return err
	}
	entries := ctxtime.Reader(ctx, io.NewSectionReader(from, ledger.ChunkHeaderSize, layout.End()-ledger.ChunkHeaderSize))
	_, err = io.Copy(to, io.MultiReader(bytes.NewReader(layout.Header()), entries, bytes.NewReader(layout.Table())))
	return errors.Join(err, to.Close())
}
