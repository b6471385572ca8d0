package model

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"encoding/json"
	"slices"
	"strings"
	"time"
	"unicode"
)

// Limits of access tokens.
const (
	// TokenDays is how long an access token is valid by default, in days.
	TokenDays = 30
	// TokenDaysMax is the longest validity of an access token, in days.
	TokenDaysMax = 366
	// tokensMax is the number of access tokens that one user can have.
	tokensMax = 50
	// tokenKept is how long an expired token is still listed, and can be renewed.
	tokenKept = 30 * 24 * time.Hour
)

// AccessToken lets a script act for a user, with at most one role at one scope.
type AccessToken struct {
	ID        string    `json:"id"`
	Name      string    `json:"name"`  // what it is for
	Owner     string    `json:"owner"` // the principal that created it
	Role      string    `json:"role" enum:"reader,member,operator,owner"`
	Scope     string    `json:"scope"`
	CreatedAt time.Time `json:"createdAt"`
	ExpiresAt time.Time `json:"expiresAt"`
	UsedAt    time.Time `json:"usedAt,omitzero"`
	RenewedAt time.Time `json:"renewedAt,omitzero"`

	// Others are further names of the owner whose roles count.
	Others []string `json:"others,omitempty"`
	// Parent is a digest of the server's static token, if that is the owner.
	Parent []byte `json:"parent,omitempty"`
}

// ValidSince returns when the token has got its present end.
func (t AccessToken) ValidSince() time.Time {
	if t.RenewedAt.IsZero() {
		return t.CreatedAt
	}
	return t.RenewedAt
}

// Check returns an *Error if the name, the role or the scope is invalid.
func (t AccessToken) Check() error {
	if t.Name == "" || len(t.Name) > nameMax || strings.ContainsFunc(t.Name, unicode.IsControl) {
		return errorf(CodeInvalidContent, "name", "Invalid name of the token. Use 1 to %d bytes of text in one line.", nameMax)
	}
	if err := checkRole(t.Role, t.Scope); err != nil {
		return errorf(CodeInvalidContent, "", "Cannot create the token: %s.", err)
	}
	return nil
}

// Limit returns what the token leaves of its owner's roles: the rights that both have, where both
// apply.
func (t AccessToken) Limit(roles []RoleAssignment) []RoleAssignment {
	var left []RoleAssignment
	for _, r := range roles {
		if within(t.Scope, r.Scope) {
			r.Scope = t.Scope
		} else if !within(r.Scope, t.Scope) {
			continue
		}
		if includes(r.Role, t.Role) {
			r.Role = t.Role
		} else if !includes(t.Role, r.Role) {
			r.Role = "reader" // all that a member and an operator share
		}
		left = append(left, r)
	}
	return left
}

// includes reports whether a role has all rights of another one.
func includes(role, other string) bool {
	return !slices.ContainsFunc(Roles[other], func(r Right) bool { return !slices.Contains(Roles[role], r) })
}

// AddToken stores a token that has passed Check. digest is the SHA-256 of its secret.
func (s *Store) AddToken(ctx context.Context, t AccessToken, digest [sha256.Size]byte) error {
	content, err := json.Marshal(t)
	if err != nil {
		return err
	}
	return s.change(ctx, func(tx *sql.Tx) error {
		var have int
		if err := tx.QueryRowContext(ctx, `SELECT count(*) FROM access_tokens WHERE owner = ?`, t.Owner).Scan(&have); err != nil {
			return err
		}
		if have >= tokensMax {
			return errorf(CodeQuotaExceeded, "", "You already have %d access tokens. Revoke those that you no longer need.", have)
		}
		_, err := tx.ExecContext(ctx, `INSERT INTO access_tokens (id, secret, owner, expires_at, used_at, content) VALUES (?,?,?,?,'',?)`,
			t.ID, digest[:], t.Owner, formatTime(t.ExpiresAt), string(content))
		return err
	})
}

// Tokens returns the tokens of an owner, or of everybody if owner is "", newest first.
func (s *Store) Tokens(ctx context.Context, owner string) ([]AccessToken, error) {
	return list(ctx, s, "list access tokens", scanToken, `SELECT used_at, content FROM access_tokens WHERE ? IN ('', owner) ORDER BY rowid DESC`, owner)
}

// TokenWith returns the token whose secret has a digest, even an expired one, or ErrNotFound.
func (s *Store) TokenWith(ctx context.Context, digest [sha256.Size]byte) (AccessToken, error) {
	return orNotFound(scanToken(s.read.QueryRowContext(ctx, `SELECT used_at, content FROM access_tokens WHERE secret = ?`, digest[:])))
}

// MarkTokenUsed sets UsedAt of a token to the present time.
func (s *Store) MarkTokenUsed(ctx context.Context, id string) error {
	return s.changeUnsynced(ctx, func(tx *sql.Tx) error {
		_, err := tx.ExecContext(ctx, `UPDATE access_tokens SET used_at = ? WHERE id = ?`, formatTime(s.now()), id)
		return err
	})
}

// RenewToken stores a token's new end, or returns ErrNotFound.
func (s *Store) RenewToken(ctx context.Context, t AccessToken) error {
	content, err := json.Marshal(t)
	if err != nil {
		return err
	}
	return s.change(ctx, func(tx *sql.Tx) error {
		return requireRow(tx.ExecContext(ctx, `UPDATE access_tokens SET expires_at = ?, content = ? WHERE id = ?`, formatTime(t.ExpiresAt), string(content), t.ID))
	})
}

// RevokeToken removes a token, or returns ErrNotFound.
func (s *Store) RevokeToken(ctx context.Context, id string) error {
	return s.revoke(ctx, func(tx *sql.Tx) error {
		if err := requireRow(tx.ExecContext(ctx, `DELETE FROM access_tokens WHERE id = ?`, id)); err != nil {
			return err
		}
		return s.endOrphans(ctx, tx)
	}, Change{Kind: ChangeSession})
}

func scanToken(row Scanner) (AccessToken, error) {
	var t AccessToken
	var used string
	var content []byte
	err := row.Scan(&used, &content)
	if err == nil {
		err = json.Unmarshal(content, &t)
	}
	if err == nil {
		t.UsedAt, err = parseTime(used)
	}
	return t, err
}
