package backup

import (
	"context"
	"fmt"
	"path"
	"slices"
	"time"

	"synod"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/store/ledger"
)

// A continuous backup must have each write within a minute, but the nodes may write to one ledger file for months. So
// the backup has the committed end of that file in pieces. A piece has the format and the name of a committed ledger
// file, and the manifest lists it as one. So whatever reads a backup reads the pieces too, even an earlier release.
//
// Pieces do not pile up. A new one takes in earlier ones if there are too many, and the complete file replaces them all.

const (
	// piecesMax bounds the pieces in a manifest.
	piecesMax = 32
	// ReplacedGrace is how long a replaced piece or snapshot stays at least. A restore may begin with an earlier
	// manifest: that of a pod is renewed each hour.
	ReplacedGrace = 2 * time.Hour
)

// Replaced is a piece that the backup no longer needs, and that may still be in the store.
type Replaced struct {
	Path string    `json:"path"`
	At   time.Time `json:"at"`
}

// chunkOf returns the name of a ledger file of a backup. It is zero for any other file.
func chunkOf(f File) ledger.Name {
	n, _ := nodefiles.CommittedChunk(path.Base(f.Path))
	return n
}

func (m *Manifest) isPiece(f File) bool { return m.Open != 0 && chunkOf(f).Start >= m.Open }

// pieces returns the pieces of the backup, in order.
func (m *Manifest) pieces() []File {
	return slices.DeleteFunc(slices.Clone(m.Files), func(f File) bool { return !m.isPiece(f) })
}

// checkPieces checks the part of a manifest that is about pieces.
func (m *Manifest) checkPieces() error {
	pieces := m.pieces()
	if m.Open != 0 && (m.Series != "" || len(pieces) == 0 || chunkOf(pieces[0]).Start != m.Open) {
		return fmt.Errorf("its manifest names transaction %d as the first of the open ledger file, but no file of its own begins there", m.Open)
	}
	for _, r := range m.Replaced {
		_, ok := nodefiles.CommittedChunk(path.Base(r.Path))
		if !ok || r.Path != ledgerDir+"/"+path.Base(r.Path) || m.Series != "" {
			return fmt.Errorf("its manifest names %.100q as replaced, which is no ledger file of its own", r.Path)
		}
	}
	return nil
}

// planPiece returns the piece with which the backup reaches a committed signature, or nil if the source has none. It
// changes m as if the backup had the piece, but does not list it.
func (m *Manifest) planPiece(ctx context.Context, src nodefiles.Source, committed synod.SeqNo, now time.Time) (*nodefiles.File, error) {
	nodes, ok := src.(nodefiles.PieceSource)
	if !ok || committed <= m.Last {
		return nil, nil //nolint:nilnil // there is none
	}
	start := m.nextPieceStart()
	f, err := nodes.Piece(ctx, start, committed)
	if f == nil || err != nil {
		return nil, err
	}
	m.replacePieces(start, []nodefiles.File{*f}, now)
	if m.Open == 0 {
		m.Open = start
	}
	m.Last = committed
	return f, nil
}

// nextPieceStart returns the first entry of the next piece. If the backup has too many pieces, that one takes in the
// last ones, up to one that is more than twice as large as these together. So an entry is copied again only a few times.
func (m *Manifest) nextPieceStart() synod.SeqNo {
	pieces := m.pieces()
	if len(pieces) < piecesMax {
		return m.Last + 1
	}
	first := len(pieces) - 1
	size := pieces[first].SizeBytes
	for first > 0 && pieces[first-1].SizeBytes <= 2*size {
		first--
		size += pieces[first].SizeBytes
	}
	return chunkOf(pieces[first]).Start
}

// replacePieces removes the pieces from an entry on from the manifest. by are the files that take their place.
func (m *Manifest) replacePieces(from synod.SeqNo, by []nodefiles.File, now time.Time) {
	var kept []File
	for _, f := range m.Files {
		isSame := func(other nodefiles.File) bool { return other.Name == path.Base(f.Path) }
		switch {
		case !m.isPiece(f) || chunkOf(f).Start < from:
			kept = append(kept, f)
		case !slices.ContainsFunc(by, isSame): // a complete file may be the same as its only piece
			m.Replaced = append(m.Replaced, Replaced{f.Path, now.UTC()})
		}
	}
	m.Files = kept
	if from <= m.Open {
		m.Open = 0
	}
}

// expired reports whether no restore needs a replaced piece any more.
func (m *Manifest) expired(r Replaced) bool { return m.UpdatedAt.Sub(r.At) >= ReplacedGrace }

// DropPieces removes the pieces that were replaced ReplacedGrace before the manifest was written. The next Append forgets
// them, so a piece that cannot be removed stays until the backup is deleted.
//
// It ignores Object Lock, or it would have to remember each piece for the whole retention period. The bucket then only
// hides the piece. A restore as of an earlier time still finds it.
func DropPieces(ctx context.Context, st backupstore.Store, m *Manifest) error {
	var objects []backupstore.Object
	for _, r := range m.Replaced {
		isListed := slices.ContainsFunc(m.Files, func(f File) bool { return f.Path == r.Path })
		if m.expired(r) && !isListed {
			objects = append(objects, backupstore.Object{Key: m.key(r.Path)})
		}
	}
	return deleteAll(ctx, st, objects)
}

// forgetPieces removes the records of the pieces that DropPieces has removed. If the clock was set back, the others
// would wait for too long, so their time begins again.
func (m *Manifest) forgetPieces(now time.Time) {
	m.Replaced = slices.DeleteFunc(m.Replaced, m.expired)
	for i, r := range m.Replaced {
		if r.At.After(now) {
			m.Replaced[i].At = now.UTC()
		}
	}
}

// lastPieceIsIn reports whether a source has the backup's last piece in the file that it is still writing. The error
// is ErrCut if the source has committed other entries there.
func (m *Manifest) lastPieceIsIn(ctx context.Context, src nodefiles.Source) (bool, error) {
	pieces := m.pieces()
	last := pieces[len(pieces)-1]
	switch src := src.(type) {
	case nodefiles.PieceSource:
		f, err := src.Piece(ctx, chunkOf(last).Start, m.Last)
		if f == nil || err != nil {
			return false, err
		}
		return true, last.compareWith(ctx, *f)
	case nodefiles.Dirs: // an open file may end with entries that were never committed, so only a match counts
		for _, dir := range src.Ledgers {
			files, err := nodefiles.Dirs{Ledgers: []string{dir}, Unfinished: true}.Ledger(ctx, m.Last)
			if err != nil {
				return false, err
			}
			if slices.ContainsFunc(files, func(f nodefiles.File) bool { return last.compareWithPart(ctx, f) == nil }) {
				return true, nil
			}
		}
	}
	return false, nil
}
