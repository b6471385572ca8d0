package backup

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"

	"synod/internal/base/progress"
	"synod/internal/crypto/identity"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
)

// A recovery or a sealed resume may drop committed entries, and write others under the same numbers, even in a file
// of the same name and size. But a ledger file ends with a signature over all entries before it. So if the nodes have
// the last file of a backup, byte for byte, the whole backup is part of their history. A piece ends with a signature too.

var (
	// ErrCut means that the nodes have other files than a backup.
	ErrCut = errors.New("the nodes' ledger does not continue the previous backup")
	// ErrPruned means that the nodes no longer have the entries with which a backup could be compared. It is an ErrCut.
	ErrPruned error = prunedError{}
	// ErrBehind means that the ledger was cut, or that a node lags. Its next file shows which.
	ErrBehind = errors.New("the nodes' committed ledger files end before the previous backup")
)

type prunedError struct{}

func (prunedError) Error() string {
	return "the nodes have pruned the last ledger file of the previous backup"
}
func (prunedError) Is(target error) bool { return target == ErrCut } //nolint:errorlint // the very one

// ContinuesIn returns ErrCut or ErrBehind, unless a source has the backup's last ledger file. service is the certificate
// of the source. If it is the backup's, a source with only later files passes too: its nodes have joined from a snapshot.
func (m *Manifest) ContinuesIn(ctx context.Context, st backupstore.Store, src nodefiles.Source, service string) error {
	if m.Open != 0 {
		found, err := m.lastPieceIsIn(ctx, src)
		if found || err != nil {
			return err
		}
	}
	files, err := src.Ledger(ctx, m.Last)
	if err == nil && len(files) == 0 && m.Open > 1 {
		files, err = src.Ledger(ctx, m.Open-1)
	}
	if err == nil && len(files) == 0 {
		files, err = src.Ledger(ctx, 1)
	}
	if err != nil {
		return fmt.Errorf("list the nodes' ledger files: %w", err)
	}
	for _, f := range slices.Backward(files) {
		n, ok := nodefiles.CommittedChunk(f.Name)
		if !ok || n.Start > m.Last {
			continue
		}
		if m.Open != 0 && n.End >= m.Last && n.Pruned > 0 {
			return ErrPruned
		}
		if m.Open != 0 && n.End >= m.Last {
			pieces := m.pieces()
			return pieces[len(pieces)-1].compareWithPart(ctx, f)
		}
		own, _, err := m.contents(ctx, st, n.Start)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(own, func(o File) bool { return path.Base(o.Path) == f.Name && o.SizeBytes == f.SizeBytes })
		if i < 0 && n.Pruned > 0 {
			return ErrPruned
		}
		if i < 0 {
			return ErrCut
		}
		if n.End < m.Last {
			return ErrBehind
		}
		return own[i].compareWith(ctx, f)
	}
	if len(files) == 0 {
		return ErrBehind
	}
	if !identity.SameKey(m.Service, service) {
		return fmt.Errorf("cannot tell whether the recovered service continues backup %s: give a node the ledger file with transaction %d", m.Name, m.Last)
	}
	return nil
}

// compareWith returns ErrCut unless a file of the nodes has the digest of f.
func (f File) compareWith(ctx context.Context, other nodefiles.File) error {
	seen := metered{progress.Begin(ctx, "comparing the previous backup with the ledger", 0)}
	r, err := other.OpenCounted(ctx, seen)
	if err != nil {
		return err
	}
	defer r.Close()
	same, err := f.matches(ctx, r, seen)
	if err == nil && !same {
		return ErrCut
	}
	return err
}

// laterOnesContinueIn is ContinuesIn for the backups of m's series that go further than m. A base is older than
// these if the server has failed to record the next one. New files must not replace theirs. objects are those of the series.
func (m *Manifest) laterOnesContinueIn(ctx context.Context, st backupstore.Store, src nodefiles.Source, service string, objects []backupstore.Object) error {
	isLater := func(o backupstore.Object) bool {
		n, ok := nodefiles.CommittedChunk(path.Base(o.Key))
		return ok && n.End > m.Last
	}
	if !slices.ContainsFunc(objects, isLater) {
		return nil
	}
	users, err := claims(ctx, st, func(c claim) bool { return c.series == m.Series && CheckName(c.backup) == nil })
	if err != nil {
		return err
	}
	for _, c := range users {
		other, err := Read(ctx, st, c.backup)
		if errors.Is(err, backupstore.ErrNotFound) {
			continue
		}
		if err == nil && other.Series == m.Series && other.Last > m.Last {
			err = other.ContinuesIn(ctx, st, src, service)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
