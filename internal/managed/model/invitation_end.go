package model

import (
	"context"
	"database/sql"
	"encoding/json"
	"slices"
)

// Inviter is what an open invitation depends on.
type Inviter struct {
	// Names are the principals whose roles count. There are none for the server's static token.
	Names   []string `json:"names,omitempty"`
	TokenID string   `json:"tokenId,omitempty"` // of the access token that was used, or ""
}

// endOrphans ends what callers have set up with a right that they have lost. Each change that
// removes a role or a token calls it, in its own transaction.
func (s *Store) endOrphans(ctx context.Context, tx *sql.Tx) error {
	err := s.endOrphanedTargets(ctx, tx)
	if err != nil {
		return err
	}
	return s.endOrphanedInvitations(ctx, tx)
}

// endOrphanedInvitations withdraws the open invitations whose inviter could no longer make them.
func (s *Store) endOrphanedInvitations(ctx context.Context, tx *sql.Tx) error {
	open, err := RowsOf(ctx, tx, s.scanInvitation, invitationColumns+`WHERE accepted_at = '' AND withdrawn_at = '' AND expires_at > ?`, formatTime(s.now()))
	if err != nil || len(open) == 0 {
		return err
	}
	roles, err := RowsOf(ctx, tx, scanRole, roleColumns)
	if err != nil {
		return err
	}
	tokens, err := RowsOf(ctx, tx, scanToken, `SELECT used_at, content FROM access_tokens`)
	if err != nil {
		return err
	}
	for _, i := range open {
		by := i.Inviter
		own := slices.DeleteFunc(slices.Clone(roles), func(r RoleAssignment) bool { return !slices.Contains(by.Names, r.Principal) })
		hasToken := by.TokenID == "" || slices.ContainsFunc(tokens, func(t AccessToken) bool { return t.ID == by.TokenID })
		if hasToken && (len(by.Names) == 0 || Holds(own, Govern, i.Network)) {
			continue
		}
		i.Orphaned = true
		content, err := json.Marshal(i)
		if err != nil {
			return err
		}
		if _, err := tx.ExecContext(ctx, `UPDATE invitations SET withdrawn_at = ?, content = ? WHERE id = ?`, formatTime(s.now()), string(content), i.ID); err != nil {
			return err
		}
	}
	return nil
}
