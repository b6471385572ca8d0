package model

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"
	"unicode/utf8"
)

// Limits of invitations.
const (
	// InvitationLife is how long an invitation is valid by default.
	InvitationLife = 7 * 24 * time.Hour
	// InvitationLifeMax is the longest validity of an invitation.
	InvitationLifeMax = 30 * 24 * time.Hour
	// invitationsMax is the number of invitations of a network that can wait.
	invitationsMax = 100
	// invitationKept is how long an invitation that nobody has accepted is kept after its end.
	invitationKept = 90 * 24 * time.Hour
	nameMax        = 100
	purposeMax     = 2000
)

// States of an invitation.
const (
	InvitationOpen      = "Open"
	InvitationAccepted  = "Accepted"
	InvitationExpired   = "Expired"
	InvitationWithdrawn = "Withdrawn"
)

// Invitation lets an organisation take one role on one network. Whoever has the secret of its link
// can accept it, once, with a key.
type Invitation struct {
	ID        string    `json:"id"`
	Network   string    `json:"network"`                   // resource ID
	Name      string    `json:"name"`                      // of the organisation
	Role      string    `json:"role" enum:"member,reader"` // member or reader
	Recovery  bool      `json:"recovery,omitempty"`
	Purpose   string    `json:"purpose,omitempty"` // of the network, in the inviter's words
	CreatedAt time.Time `json:"createdAt"`
	CreatedBy string    `json:"createdBy"`
	ExpiresAt time.Time `json:"expiresAt"`
	State     string    `json:"state" enum:"Open,Accepted,Expired,Withdrawn"` // see InvitationOpen; not stored
	Inviter   Inviter   `json:"inviter,omitzero"`                             // not for clients
	// Instance tells its network from others that had the same ID. Releases up to 0.4.0 stored none.
	Instance string `json:"instance,omitempty"`
	// Orphaned: the invitation was withdrawn because its inviter lost the role or the token.
	Orphaned bool `json:"orphaned,omitempty"`
	// Replaces is the ID of the member whose key the new one shall replace, or "".
	Replaces string `json:"replaces,omitempty"`

	// The following are of accepted invitations.
	AcceptedAt    time.Time `json:"acceptedAt,omitzero"`
	InvitedAs     string    `json:"invitedAs,omitempty"` // the inviter's name for the organisation, if that has chosen another one
	MemberID      string    `json:"memberId,omitempty"`
	Certificate   string    `json:"certificate,omitempty"`   // PEM
	EncryptionKey string    `json:"encryptionKey,omitempty"` // PEM, of a recovery member
}

// Label names the organisation to those who give roles. The invitee chooses Name, and could choose somebody else's.
func (i Invitation) Label() string {
	if i.InvitedAs == "" {
		return i.Name
	}
	return fmt.Sprintf("%s, who goes by %s", i.InvitedAs, i.Name)
}

// rename gives an invitation the name that its invitee has chosen. "" keeps the name, and so does a replacement of a key.
func (i *Invitation) rename(name string) error {
	name = strings.TrimSpace(name)
	if name == "" || name == i.Name || i.Replaces != "" {
		return nil
	}
	i.Name, i.InvitedAs = name, i.Name
	return i.Check()
}

// IsFor reports whether the invitation is to this network, and not to a deleted one with its ID. Times decide
// only for old invitations, because the clock may have been wrong.
func (i Invitation) IsFor(n Network) bool {
	if i.Instance != "" {
		return i.Instance == n.Instance()
	}
	return strings.EqualFold(n.ID.ResourceID(), i.Network) && !n.CreatedAt.After(i.CreatedAt)
}

var memberIDForm = regexp.MustCompile(`^[0-9a-f]{64}$`)

// Check returns an error if the invitation cannot be made.
func (i Invitation) Check() error {
	switch {
	case strings.TrimSpace(i.Name) == "" || len(i.Name) > nameMax || !utf8.ValidString(i.Name):
		return errorf(CodeInvalidContent, "name", "Invalid name of the organisation. Use 1 to %d bytes of text.", nameMax)
	case len(i.Purpose) > purposeMax:
		return errorf(CodeInvalidContent, "purpose", "The purpose is too long: %d bytes. Use up to %d.", len(i.Purpose), purposeMax)
	case i.Role != "member" && i.Role != "reader":
		return errorf(CodeInvalidContent, "role", "Invalid role of an invitation: %.40q. Use member or reader. Only an owner can assign other roles.", i.Role)
	case i.Recovery && i.Role != "member":
		return errorf(CodeInvalidContent, "recovery", "Only members can hold a recovery share.")
	case i.Replaces != "" && (i.Role != "member" || !memberIDForm.MatchString(i.Replaces)):
		return errorf(CodeInvalidContent, "replaces", "Cannot replace the key of %.70q. Use a member ID of 64 hex digits, and the role member.", i.Replaces)
	case !i.ExpiresAt.After(i.CreatedAt) || i.ExpiresAt.Sub(i.CreatedAt) > InvitationLifeMax:
		return errorf(CodeInvalidContent, "days", "Invalid validity of the invitation. Use 1 to %d days.", InvitationLifeMax/(24*time.Hour))
	}
	return nil
}

// byInvitation begins RoleAssignment.AddedBy of the roles that invitations give.
const byInvitation = "invitation of "

// KeyPrincipal returns the principal that signs in with the key of a certificate with a member ID.
func KeyPrincipal(memberID string) string { return "key:" + memberID }

// AddInvitation stores an invitation. digest is the SHA-256 of its secret.
func (s *Store) AddInvitation(ctx context.Context, i Invitation, digest [sha256.Size]byte) error {
	if err := i.Check(); err != nil {
		return err
	}
	content, err := json.Marshal(i)
	if err != nil {
		return err
	}
	return s.change(ctx, func(tx *sql.Tx) error {
		var waiting int
		err := tx.QueryRowContext(ctx, `SELECT count(*) FROM invitations WHERE network = ? AND accepted_at = '' AND withdrawn_at = '' AND expires_at > ?`, i.Network, formatTime(s.now())).Scan(&waiting)
		if err != nil {
			return err
		}
		if waiting >= invitationsMax {
			return errorf(CodeQuotaExceeded, "", "The network already has %d open invitations. Withdraw those that are no longer needed.", waiting)
		}
		_, err = tx.ExecContext(ctx, `INSERT INTO invitations (id, secret, network, created_at, expires_at, withdrawn_at, accepted_at, member, content) VALUES (?,?,?,?,?,'','','',?)`,
			i.ID, digest[:], i.Network, formatTime(i.CreatedAt), formatTime(i.ExpiresAt), string(content))
		if err != nil {
			return err
		}
		return s.endOrphans(ctx, tx) // the role may have ended since it was checked
	})
}

const invitationColumns = `SELECT withdrawn_at, content FROM invitations `

func (s *Store) scanInvitation(row Scanner) (Invitation, error) {
	var i Invitation
	var withdrawn string
	var content []byte
	if err := row.Scan(&withdrawn, &content); err != nil {
		return i, err
	}
	err := json.Unmarshal(content, &i)
	switch {
	case withdrawn != "":
		i.State = InvitationWithdrawn
	case !i.AcceptedAt.IsZero():
		i.State = InvitationAccepted
	case !i.ExpiresAt.After(s.now()):
		i.State = InvitationExpired
	default:
		i.State = InvitationOpen
	}
	return i, err
}

// Invitations returns the invitations to a network, newest first.
func (s *Store) Invitations(ctx context.Context, network string) ([]Invitation, error) {
	return list(ctx, s, "list invitations", s.scanInvitation, invitationColumns+`WHERE network = ? ORDER BY rowid DESC`, network)
}

// InvitationWith returns the invitation whose secret has a digest, or ErrNotFound.
func (s *Store) InvitationWith(ctx context.Context, digest [sha256.Size]byte) (Invitation, error) {
	return s.invitation(ctx, s.read, `WHERE secret = ?`, digest[:])
}

// InvitationOf returns the newest invitation that a key has accepted, or ErrNotFound.
func (s *Store) InvitationOf(ctx context.Context, memberID string) (Invitation, error) {
	return s.invitation(ctx, s.read, `WHERE member = ? AND member != '' ORDER BY rowid DESC LIMIT 1`, memberID)
}

func (s *Store) invitation(ctx context.Context, q Querier, where string, args ...any) (Invitation, error) {
	return orNotFound(s.scanInvitation(q.QueryRowContext(ctx, invitationColumns+where, args...)))
}

// ErrInvitationSpent means that an invitation was accepted or withdrawn, or has expired.
var ErrInvitationSpent = errors.New("the invitation is no longer open")

// AcceptInvitation accepts the invitation whose secret has a digest, and gives its role to the
// key. Of several calls, one succeeds; the others return ErrInvitationSpent.
func (s *Store) AcceptInvitation(ctx context.Context, digest [sha256.Size]byte, name, memberID, certificate, encryptionKey string) (Invitation, error) {
	var i Invitation
	err := s.revoke(ctx, func(tx *sql.Tx) error {
		var err error
		if i, err = s.invitation(ctx, tx, `WHERE secret = ?`, digest[:]); err != nil {
			return err
		}
		if i.State != InvitationOpen {
			return ErrInvitationSpent
		}
		err = i.rename(name)
		if err != nil {
			return err
		}
		i.State, i.AcceptedAt = InvitationAccepted, s.now().UTC()
		i.MemberID, i.Certificate, i.EncryptionKey = memberID, certificate, encryptionKey
		content, err := json.Marshal(i)
		if err != nil {
			return err
		}
		if _, err := tx.ExecContext(ctx, `UPDATE invitations SET accepted_at = ?, member = ?, content = ? WHERE id = ?`, formatTime(i.AcceptedAt), memberID, string(content), i.ID); err != nil {
			return err
		}
		_, err = tx.ExecContext(ctx, `INSERT OR REPLACE INTO role_assignments (principal, role, scope, added_at, added_by) VALUES (?,?,?,?,?)`,
			KeyPrincipal(memberID), i.Role, i.Network, formatTime(i.AcceptedAt), byInvitation+i.CreatedBy)
		return err
	}, Change{Kind: ChangeSession})
	if err != nil && !errors.Is(err, ErrNotFound) && !errors.Is(err, ErrInvitationSpent) {
		err = fmt.Errorf("accept an invitation: %w", err)
	}
	return i, err
}

// WithdrawInvitation ends an invitation to a network, or returns ErrNotFound. If a key has accepted
// it, the key loses its role on the network, and its sessions end.
func (s *Store) WithdrawInvitation(ctx context.Context, network, id string) error {
	return s.revoke(ctx, func(tx *sql.Tx) error {
		i, err := s.invitation(ctx, tx, `WHERE id = ? AND network = ? AND withdrawn_at = ''`, id, network)
		if err != nil {
			return err
		}
		if _, err := tx.ExecContext(ctx, `UPDATE invitations SET withdrawn_at = ? WHERE id = ?`, formatTime(s.now()), id); err != nil || i.MemberID == "" {
			return err
		}
		by := KeyPrincipal(i.MemberID)
		if _, err := tx.ExecContext(ctx, `DELETE FROM role_assignments WHERE principal = ? AND scope = ?`, by, network); err != nil {
			return err
		}
		if _, err := tx.ExecContext(ctx, `DELETE FROM sessions WHERE principal = ?`, by); err != nil {
			return err
		}
		return s.endOrphans(ctx, tx)
	}, Change{Kind: ChangeSession})
}

// ForgetInvitations removes the invitations to deleted networks whose ID one of these networks has now,
// and the roles that they gave. A restored network keeps them: its members must submit their shares.
func (s *Store) ForgetInvitations(ctx context.Context, networks []Network) error {
	for _, n := range networks {
		if !n.EverServed() || n.Desired.RestoreFrom != nil || n.Status.RestoredBy != "" {
			continue // before it serves, it may not be known yet that it is restored
		}
		const isFor = `coalesce(json_extract(content, '$.instance') = ?3, created_at >= ?2)` // as Invitation.IsFor
		const invitations = `FROM invitations WHERE network = ?1 AND NOT ` + isFor
		// A role goes by its key's invitations. It has none if a restore under a new name has copied it.
		const roles = `FROM role_assignments WHERE scope = ?1 AND added_by LIKE '` + byInvitation + `%' AND NOT coalesce(
			(SELECT max(` + isFor + `) FROM invitations WHERE network = ?1 AND 'key:' || member = principal), added_at >= ?2)`
		args := []any{n.ID.ResourceID(), formatTime(n.CreatedAt), n.Instance()}
		var found bool
		err := s.read.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 `+invitations+`) OR EXISTS (SELECT 1 `+roles+`)`, args...).Scan(&found)
		if found {
			err = s.change(ctx, func(tx *sql.Tx) error {
				_, err := tx.ExecContext(ctx, `DELETE `+roles, args...)
				if err != nil {
					return err
				}
				_, err = tx.ExecContext(ctx, `DELETE `+invitations, args...)
				return err
			}, Change{Kind: ChangeSession})
		}
		if err != nil {
			return fmt.Errorf("remove earlier invitations to %s: %w", n.ID.Name, err)
		}
	}
	return nil
}
