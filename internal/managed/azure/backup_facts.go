package azure

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"synod/internal/managed/model"
)

// describeBackups adds to backups what only the server's records of networks tell.
func (s *Server) describeBackups(ctx context.Context, backups []model.BackupRecord) error {
	if len(backups) == 0 {
		return nil
	}
	networks, err := s.Store.Networks(ctx, model.Filter{})
	if err != nil {
		return err
	}
	known := map[[2]string]lineage{}
	for i := range backups {
		b := &backups[i]
		key := [2]string{b.Network, b.Service}
		l, found := known[key]
		if !found {
			l, err = s.lineageOf(ctx, networks, *b)
			known[key] = l
		}
		if err != nil {
			return err
		}
		b.NetworkDeleted = l.deleted != nil
		for _, status := range l.existing {
			b.BlocksErasure = b.BlocksErasure || status.BlocksErasure(*b)
			b.RestoreWarning = cmp.Or(b.RestoreWarning, status.RestoreWarning(*b))
		}
		if l.deleted != nil {
			b.RestoreWarning = cmp.Or(b.RestoreWarning, l.deleted.RestoreWarning(*b))
		}
	}
	return nil
}

// lineage has the networks whose retention concerns a backup.
type lineage struct {
	// existing has the backup's own network. If that is gone, it has those that were restored from it.
	existing []model.Status
	deleted  *model.Status // of the last deleted network with the backup's resource ID; nil while the backup's own exists
}

func (s *Server) lineageOf(ctx context.Context, networks []model.Network, b model.BackupRecord) (lineage, error) {
	var l lineage
	id, managed := networkOf(b.Network)
	for _, n := range networks {
		hasNoKey := b.Service == "" && n.ID.Key() == id.Key() && !b.At.Before(n.CreatedAt)
		if hasNoKey || slices.Contains(n.Status.OwnServices(), b.Service) {
			return lineage{existing: []model.Status{n.Status}}, nil
		}
		if n.Status.HasHad(b.Service) {
			l.existing = append(l.existing, n.Status)
		}
	}
	if !managed {
		return l, nil
	}
	n, _, err := s.Store.DeletedNetwork(ctx, id)
	if errors.Is(err, model.ErrNotFound) {
		return l, nil
	}
	l.deleted = &n.Status
	return l, err
}
