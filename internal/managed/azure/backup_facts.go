package azure

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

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
	deleted, err := s.DeletedNetworks(ctx)
	if err != nil {
		return err
	}
	known := map[[2]string]lineage{}
	for i := range backups {
		b := &backups[i]
		key := [2]string{b.Network, b.Service}
		l, found := known[key]
		if !found {
			l, err = s.lineageOf(ctx, networks, deleted, *b)
			known[key] = l
		}
		if err != nil {
			return err
		}
		b.NetworkDeleted = l.deleted != nil
		b.NetworkAttached = l.attached
		for _, status := range l.existing {
			b.BlocksErasure = b.BlocksErasure || status.BlocksErasure(*b, deleted)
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
	deleted  *model.Status // of the deleted network with the backup's resource ID; nil while the backup's own exists
	attached bool          // that deleted network was attached
}

func (s *Server) lineageOf(ctx context.Context, networks []model.Network, deleted []model.Deleted, b model.BackupRecord) (lineage, error) {
	var l lineage
	id, managed := networkOf(b.Network)
	for _, n := range networks {
		hasNoKey := b.Service == "" && n.ID.Key() == id.Key() && !b.At.Before(n.CreatedAt)
		if hasNoKey || slices.Contains(n.Status.OwnServices(), b.Service) {
			return lineage{existing: []model.Status{n.Status}}, nil
		}
		_, related := n.Status.SharedWith(b.Service, deleted)
		if related && (b.Service != "" || n.ID.Key() == id.Key()) {
			l.existing = append(l.existing, n.Status)
		}
	}
	if !managed {
		return l, nil
	}
	n, _, err := s.deletedWith(ctx, id, b.Service)
	if errors.Is(err, model.ErrNotFound) {
		return l, nil
	}
	l.deleted, l.attached = &n.Status, n.IsAttached() && n.Status.HasHad(b.Service)
	return l, err
}

// DeletedNetworks returns the deleted networks of which the server keeps backups.
func (s *Server) DeletedNetworks(ctx context.Context) ([]model.Deleted, error) {
	if s.Deleted == nil {
		return nil, nil
	}
	return s.Deleted(ctx)
}

// deletedWith is Store.DeletedNetwork for a backup. If the name was deleted several times, it prefers the network that ran
// the backup's service.
func (s *Server) deletedWith(ctx context.Context, id model.NetworkID, service string) (model.Network, time.Time, error) {
	deleted, err := s.DeletedNetworks(ctx)
	if err != nil {
		return model.Network{}, time.Time{}, err
	}
	for _, d := range deleted {
		if d.ID.Key() == id.Key() && slices.Contains(d.Status.OwnServices(), service) {
			d.ID = id
			return d.Network, d.At, nil
		}
	}
	return s.Store.DeletedNetwork(ctx, id)
}
