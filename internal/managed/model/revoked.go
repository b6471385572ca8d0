package model

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"synod/internal/base/sha256hex"
	"synod/internal/store/wholefile"
)

// A backup of the store has credentials that were revoked later. So each revocation also leaves an empty file in a
// directory beside the store, and OpenStore ends each credential that has such a file. These files also stay if a
// backup of the whole data directory is unpacked over it. Later releases must give them the same names.

// revokedDir must not begin like the store's name, or a pattern for the store's files would replace it too.
const revokedDir = "revoked"

// credentialKind has two statements. list returns the row and the name of each valid credential. end takes a row and the time.
type credentialKind struct{ list, end string }

const withdrawInvitation = `UPDATE invitations SET withdrawn_at = ?2 WHERE rowid = ?1`

var credentialKinds = []credentialKind{
	{`SELECT rowid, json_array('token', id) FROM access_tokens`, `DELETE FROM access_tokens WHERE rowid = ?1`},
	{`SELECT rowid, json_array('session', id) FROM sessions`, `DELETE FROM sessions WHERE rowid = ?1`},
	// With its time, a role that is given again is another credential.
	{`SELECT rowid, json_array('role', principal, role, scope, added_at) FROM role_assignments`, `DELETE FROM role_assignments WHERE rowid = ?1`},
	{`SELECT rowid, json_array('invitation', id) FROM invitations WHERE withdrawn_at = ''`, withdrawInvitation},
	// A link is for one use.
	{`SELECT rowid, json_array('link', id) FROM invitations WHERE withdrawn_at = '' AND accepted_at = ''`, withdrawInvitation},
}

// credential is a row, with the statement that ends it.
type credential struct {
	end string
	row int64
}

// credentials returns the valid ones, by the file that would say that they are revoked.
func (s *Store) credentials(ctx context.Context, tx *sql.Tx) (map[string]credential, error) {
	all := map[string]credential{}
	for _, kind := range credentialKinds {
		_, err := RowsOf(ctx, tx, func(row Scanner) (credential, error) {
			c := credential{end: kind.end}
			var name []byte
			err := row.Scan(&c.row, &name)
			all[filepath.Join(s.revoked, sha256hex.Sum(name))] = c
			return c, err
		}, kind.list)
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// revoke is change for a function that may end credentials. Their files are on disk before the commit.
func (s *Store) revoke(ctx context.Context, fn func(tx *sql.Tx) error, changes ...Change) error {
	return s.change(ctx, func(tx *sql.Tx) error {
		before, err := s.credentials(ctx, tx)
		if err != nil {
			return err
		}
		err = fn(tx)
		if err != nil {
			return err
		}
		after, err := s.credentials(ctx, tx)
		if err != nil {
			return err
		}
		for file := range before {
			_, isValid := after[file]
			if isValid {
				continue
			}
			err = wholefile.Write(file, nil, 0o600)
			if err != nil {
				return fmt.Errorf("record a revocation: %w", err)
			}
		}
		return nil
	}, changes...)
}

// revokeAgain ends the credentials that a restore has brought back, and says so in the audit log.
func (s *Store) revokeAgain(ctx context.Context) error {
	err := wholefile.MkdirAll(s.revoked, 0o700)
	if err != nil {
		return err
	}
	return s.change(ctx, func(tx *sql.Tx) error {
		all, err := s.credentials(ctx, tx)
		if err != nil {
			return err
		}
		ended := map[credential]bool{}
		for file, c := range all {
			_, err = os.Lstat(file)
			if errors.Is(err, fs.ErrNotExist) {
				continue
			}
			if err != nil {
				return err
			}
			_, err = tx.ExecContext(ctx, c.end, c.row, formatTime(s.now()))
			if err != nil {
				return err
			}
			ended[c] = true
		}
		if len(ended) == 0 {
			return nil
		}
		err = s.endOrphans(ctx, tx)
		if err != nil {
			return err
		}
		return s.appendAudit(ctx, tx, AuditEntry{Principal: "server", Action: "revocations/repeat", Target: "/", Result: fmt.Sprintf("%d ended", len(ended))})
	})
}
