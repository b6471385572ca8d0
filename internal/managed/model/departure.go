package model

import (
	"context"
	"database/sql"
	"slices"
	"strings"
)

// Departure says that a key is no longer a member of a network.
type Departure struct {
	Network   string   // resource ID
	MemberID  string   // of the key
	Successor string   // the member that has replaced it, or ""
	Members   []string // the present ones
	// Unseen is set if the server has not seen the key as a member. The removal may be long ago, and an owner may
	// have chosen the key's roles since. Or it has never been a member. So only its role member ends.
	Unseen bool
}

// ends reports whether a role on the network ends with the departure.
func (d Departure) ends(r RoleAssignment) bool {
	key := KeyPrincipal(d.MemberID)
	if d.Unseen {
		return r.Principal == key && r.Role == "member"
	}
	// A thief could have invited a key of its own, also with an access token of the stolen key.
	isGuest := strings.HasPrefix(r.AddedBy, byInvitation+key) && !slices.Contains(d.Members, r.MemberID())
	return r.Principal == key || isGuest
}

// inheritedRole is no more than a member's invitation could give. A majority can replace any member's key
// by one of its own, and must not become an owner or an operator that way.
func inheritedRole(role string) string {
	if slices.Contains(Roles[role], Govern) {
		return "member"
	}
	return "reader"
}

// EndAccess takes from a former member's key its roles on the network, and lets its successor in. It also ends
// what the key has made with them: sessions, access tokens, and invitations of those who are not members.
//
// Roles with a wider scope stay. Anybody can add a stranger's certificate to a network of their own, and remove it.
func (s *Store) EndAccess(ctx context.Context, d Departure) error {
	key := KeyPrincipal(d.MemberID)
	return s.revoke(ctx, func(tx *sql.Tx) error {
		roles, err := RowsOf(ctx, tx, scanRole, roleColumns+` WHERE scope = ? COLLATE NOCASE`, d.Network)
		if err != nil {
			return err
		}
		for _, r := range roles {
			if r.Principal == key && d.Successor != "" {
				_, err := tx.ExecContext(ctx, `INSERT OR IGNORE INTO role_assignments (principal, role, scope, added_at, added_by) VALUES (?,?,?,?,?)`,
					KeyPrincipal(d.Successor), inheritedRole(r.Role), r.Scope, formatTime(s.now()), r.AddedBy)
				if err != nil {
					return err
				}
			}
			if !d.ends(r) {
				continue
			}
			if err := s.endKeyRole(ctx, tx, r); err != nil {
				return err
			}
		}
		// Further links for this key's replacement could lead to nothing.
		_, err = tx.ExecContext(ctx, `UPDATE invitations SET withdrawn_at = ? WHERE network = ? AND withdrawn_at = '' AND accepted_at = '' AND content ->> 'replaces' = ?`,
			formatTime(s.now()), d.Network, d.MemberID)
		if err != nil {
			return err
		}
		return s.endOrphans(ctx, tx)
	}, Change{Kind: ChangeSession})
}

// endKeyRole removes a key's role on a network, with its sessions and the tokens that have no other use.
func (s *Store) endKeyRole(ctx context.Context, tx *sql.Tx, r RoleAssignment) error {
	for _, step := range []struct {
		statement string
		args      []any
	}{
		{`DELETE FROM role_assignments WHERE principal = ? AND role = ? AND scope = ?`, []any{r.Principal, r.Role, r.Scope}},
		{`DELETE FROM sessions WHERE principal = ?`, []any{r.Principal}},
		{`DELETE FROM access_tokens WHERE owner = ?1 AND (lower(content ->> 'scope') = lower(?2)
			OR NOT EXISTS (SELECT 1 FROM role_assignments WHERE principal = ?1))`, []any{r.Principal, r.Scope}},
		{`UPDATE invitations SET withdrawn_at = ? WHERE network = ? AND member = ? AND withdrawn_at = ''`, []any{formatTime(s.now()), r.Scope, r.MemberID()}},
	} {
		if _, err := tx.ExecContext(ctx, step.statement, step.args...); err != nil {
			return err
		}
	}
	return nil
}

// MemberID returns the member ID of the key that has the role, or "" for another kind of principal.
func (a RoleAssignment) MemberID() string { return MemberIDOf(a.Principal) }

// MemberIDOf is the inverse of KeyPrincipal. It returns "" for another kind of principal.
func MemberIDOf(principal string) string {
	id, isKey := strings.CutPrefix(principal, KeyPrincipal(""))
	if !isKey {
		return ""
	}
	return id
}
