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
	own := slices.DeleteFunc(roles, func(r RoleAssignment) bool { return !slices.Contains(by.Names, r.Principal) })
	if err != nil || Holds(own, Govern, n.ID.ResourceID()) {
		return false, err
	}
	result := "accepted: backups go to the default store, because " + by.Names[0] + " has chosen " + Redact(n.Desired.Backup.Target) + ", and may no longer read them"
	n.Desired.Backup.Target = ""
	n.Desired.Backup.ChosenBy = nil
	return true, s.appendAudit(ctx, tx, AuditEntry{
		Principal: "the server", Action: NetworkType + "/write", Target: n.ID.ResourceID(), Result: result, RequestID: NewGUID(),
	})
}
