package model

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"
)

// Right is a permission that roles contain.
type Right string

// The rights.
const (
	Read    Right = "read"    // see a network, its logs, its operations
	Govern  Right = "govern"  // send signed governance messages to a network's nodes, and read its ledger files and backups
	Operate Right = "operate" // change, back up, upgrade, pause, replace nodes, cancel operations
	Write   Right = "write"   // create and restore networks and groups
	Delete  Right = "delete"
	Grant   Right = "grant" // assign and remove roles

	// Anywhere is the right Read for the scope, or for any resource below it. It is used for lists,
	// which then contain only what the caller may read.
	Anywhere Right = "anywhere"
)

// Roles has the rights of each role. No role affects the votes of members, because members vote
// with their keys.
var Roles = map[string][]Right{
	"reader":   {Read},
	"member":   {Read, Govern},
	"operator": {Read, Operate, Write},
	"owner":    {Read, Govern, Operate, Write, Delete, Grant},
}

// RoleAssignment gives a role to a principal for a scope, and for all resources below it.
type RoleAssignment struct {
	Principal string    `json:"principal"` // one of the names in azure.Principal
	Role      string    `json:"role" enum:"reader,member,operator,owner"`
	Scope     string    `json:"scope"` // "/", or the resource ID of a subscription, group or network
	AddedAt   time.Time `json:"addedAt,omitzero"`
	AddedBy   string    `json:"addedBy,omitempty"`
}

var scopeForm = regexp.MustCompile(`(?i)^(/|/subscriptions/[^/]+(/resourceGroups/[^/]+(/providers/Microsoft\.ConfidentialLedger/managedCCFs/[^/]+)?)?)$`)

var ledgerScope = regexp.MustCompile(`(?i)/providers/Microsoft\.ConfidentialLedger/ledgers/`)

// ScopeOf returns the scope for a resource ID that a user has given. A ledger has the scope of its network.
func ScopeOf(id string) string {
	return ledgerScope.ReplaceAllString(id, "/providers/"+NetworkType+"/")
}

var principalForm = regexp.MustCompile(`^((oidc|email|group|cert|key):\S{1,250}|(oidc|group):\S[\S ]{1,248}\S)$`)

// scopeMax bounds the scope of a role, in bytes.
const scopeMax = 600

// Check returns an error if the assignment is invalid.
func (a RoleAssignment) Check() error {
	if err := checkRole(a.Role, a.Scope); err != nil {
		return err
	}
	if !principalForm.MatchString(a.Principal) {
		return fmt.Errorf("invalid principal: %.300q. Use oidc:ISSUER#SUBJECT, email:ADDRESS, group:NAME, cert:NAME or key:MEMBER-ID. The details of an error with status 403 have the name of its caller", a.Principal)
	}
	return nil
}

func checkRole(role, scope string) error {
	if Roles[role] == nil {
		return fmt.Errorf("unknown role: %.40q. Use owner, operator, member or reader", role)
	}
	if len(scope) > scopeMax || !scopeForm.MatchString(scope) || strings.ContainsFunc(scope, unicode.IsControl) {
		return fmt.Errorf("invalid scope: %.300q. Use / or /subscriptions/ID[/resourceGroups/NAME[/providers/%s/NAME]]", scope, NetworkType)
	}
	return nil
}

// AddRole stores an assignment. It does not change an existing one.
func (s *Store) AddRole(ctx context.Context, a RoleAssignment) error {
	if err := a.Check(); err != nil {
		return err
	}
	return s.exec(ctx, `INSERT OR IGNORE INTO role_assignments (principal, role, scope, added_at, added_by) VALUES (?,?,?,?,?)`,
		a.Principal, a.Role, a.Scope, formatTime(s.now()), a.AddedBy)
}

// RemoveRole removes an assignment, or returns ErrNotFound.
func (s *Store) RemoveRole(ctx context.Context, a RoleAssignment) error {
	return s.revoke(ctx, func(tx *sql.Tx) error { return s.removeRole(ctx, tx, a) })
}

func (s *Store) removeRole(ctx context.Context, tx *sql.Tx, a RoleAssignment) error {
	if err := requireRow(tx.ExecContext(ctx, `DELETE FROM role_assignments WHERE principal = ? AND role = ? AND scope = ?`, a.Principal, a.Role, a.Scope)); err != nil {
		return err
	}
	return s.endOrphans(ctx, tx)
}

// ErrOwnRole refuses a change after which its caller would no longer be an owner.
var ErrOwnRole error = errorf(CodeOperationNotAllowed, "", "You would no longer be an owner. Ask another owner to make this change: that way, one who can sign in always remains.")

// RemoveRoleAs is RemoveRole for a caller with these names, who must still be an owner of the scope
// afterwards: otherwise it returns ErrOwnRole. So not even two owners who remove each other at the
// same moment leave a scope without one.
func (s *Store) RemoveRoleAs(ctx context.Context, a RoleAssignment, names []string) error {
	return s.revoke(ctx, func(tx *sql.Tx) error {
		if err := s.removeRole(ctx, tx, a); err != nil {
			return err
		}
		rows, err := tx.QueryContext(ctx, `SELECT principal, scope FROM role_assignments WHERE role = 'owner'`)
		if err != nil {
			return err
		}
		defer rows.Close()
		for rows.Next() {
			var principal, scope string
			if err := rows.Scan(&principal, &scope); err != nil {
				return err
			}
			if slices.Contains(names, principal) && within(a.Scope, scope) {
				return nil
			}
		}
		return cmp.Or(rows.Err(), ErrOwnRole)
	})
}

const roleColumns = `SELECT principal, role, scope, added_at, added_by FROM role_assignments`

// RoleAssignments returns the assignments of the given principals, or all assignments if none is
// given.
func (s *Store) RoleAssignments(ctx context.Context, principals ...string) ([]RoleAssignment, error) {
	query, args := roleColumns, []any{}
	if len(principals) > 0 {
		query += ` WHERE principal IN (?` + strings.Repeat(",?", len(principals)-1) + `)`
		for _, p := range principals {
			args = append(args, p)
		}
	}
	return list(ctx, s, "list roles", scanRole, query+` ORDER BY principal, scope, role`, args...)
}

func scanRole(row Scanner) (RoleAssignment, error) {
	var a RoleAssignment
	var added string
	err := row.Scan(&a.Principal, &a.Role, &a.Scope, &added, &a.AddedBy)
	if err == nil {
		a.AddedAt, err = parseTime(added)
	}
	return a, err
}

// within reports whether the resource ID id is scope or below it. It ignores case.
func within(id, scope string) bool {
	id, scope = strings.ToLower(id), strings.ToLower(scope)
	return scope == "/" || id == scope || strings.HasPrefix(id, scope+"/")
}

// Holds reports whether one of the assignments gives a right at a scope.
func Holds(roles []RoleAssignment, right Right, scope string) bool {
	return slices.ContainsFunc(roles, func(r RoleAssignment) bool {
		if right == Anywhere {
			return within(scope, r.Scope) || scope == "/" || within(r.Scope, scope)
		}
		return slices.Contains(Roles[r.Role], right) && within(scope, r.Scope)
	})
}
