package model

import (
	"context"
	"database/sql"
	"slices"
)

// Chooser is the caller who has named an address for a network's backups. It can read whatever arrives there,
// so the address lasts only as long as the caller may download backups.
type Chooser struct {
	// Names are the principals whose roles count. The first one is the name for the audit log.
	Names []string `json:"names"`
}

// endOrphanedTargets applies dropOrphanedTarget to all networks.
func (s *Store) endOrphanedTargets(ctx context.Context, tx *sql.Tx) error {
	networks, err := RowsOf(ctx, tx, s.scanNetwork, `SELECT `+networkColumns+` FROM networks`)
	if err != nil {
		return err
	}
	for _, n := range networks {
		dropped, err := s.dropOrphanedTarget(ctx, tx, &n)
		if err == nil && dropped {
			n.ETag = newETag()
			n.Revision++
			n.ModifiedAt = s.now().UTC()
			err = s.writeNetwork(ctx, tx, n)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// dropOrphanedTarget gives n the default store if its Chooser has lost the right to its backups. The schedule stays, so
// that the network is not left without backups. The caller stores n.
func (s *Store) dropOrphanedTarget(ctx context.Context, tx *sql.Tx, n *Network) (dropped bool, _ error) {
	by := n.Desired.Backup.ChosenBy
	if by == nil {
		return false, nil
	}
	roles, err := RowsOf(ctx, tx, scanRole, roleColumns)
	if err != nil || by.mayRead(roles, n.ID) {
		return false, err
	}
	entry := endOfTarget(*n)
	n.Desired.Backup.Target = ""
	n.Desired.Backup.ChosenBy = nil
	return true, s.appendAudit(ctx, tx, entry)
}

// EndOrphanedTarget is dropOrphanedTarget for a network that another store keeps. drop gives it the default store there.
func (s *Store) EndOrphanedTarget(ctx context.Context, n Network, drop func() error) error {
	by := n.Desired.Backup.ChosenBy
	if by == nil {
		return nil
	}
	roles, err := s.RoleAssignments(ctx, by.Names...)
	if err != nil || by.mayRead(roles, n.ID) {
		return err
	}
	err = drop()
	if err != nil {
		return err
	}
	return s.AppendAudit(ctx, endOfTarget(n))
}

func (c *Chooser) mayRead(roles []RoleAssignment, id NetworkID) bool {
	own := slices.DeleteFunc(slices.Clone(roles), func(r RoleAssignment) bool { return !slices.Contains(c.Names, r.Principal) })
	return Holds(own, Govern, id.ResourceID())
}

// endOfTarget takes the network as it was before the change.
func endOfTarget(n Network) AuditEntry {
	policy := n.Desired.Backup
	result := "accepted: backups go to the default store, because " + policy.ChosenBy.Names[0] + " has chosen " + Redact(policy.Target) + ", and may no longer read them"
	return AuditEntry{Principal: "the server", Action: NetworkType + "/write", Target: n.ID.ResourceID(), Result: result, RequestID: NewGUID()}
}
