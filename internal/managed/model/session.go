package model

import (
	"context"
	"database/sql"
	"encoding/json"
	"time"
)

// sessionsMax is the number of sessions that one principal can have. A further one ends the oldest.
const sessionsMax = 100

// Session is a browser's session. The browser has a cookie with its ID.
type Session struct {
	ID        string    `json:"id"`
	Principal string    `json:"principal"`
	Others    []string  `json:"others,omitempty"` // further names of the principal
	Kind      string    `json:"kind,omitempty"`
	Via       string    `json:"via,omitempty"`     // how the user signed in, for messages
	Name      string    `json:"name,omitempty"`    // the user's name, for people
	Browser   string    `json:"browser,omitempty"` // as the browser calls itself
	CreatedAt time.Time `json:"createdAt"`
	ExpiresAt time.Time `json:"expiresAt"`
}

// AddSession stores a session, and removes expired ones.
func (s *Store) AddSession(ctx context.Context, session Session) error {
	content, err := json.Marshal(session)
	if err != nil {
		return err
	}
	return s.change(ctx, func(tx *sql.Tx) error {
		if _, err := tx.ExecContext(ctx, `DELETE FROM sessions WHERE expires_at < ?`, formatTime(s.now())); err != nil {
			return err
		}
		if _, err := tx.ExecContext(ctx, `DELETE FROM sessions WHERE rowid IN (SELECT rowid FROM sessions WHERE principal = ? ORDER BY rowid DESC LIMIT -1 OFFSET ?)`, session.Principal, sessionsMax-1); err != nil {
			return err
		}
		_, err := tx.ExecContext(ctx, `INSERT INTO sessions (id, principal, content, expires_at) VALUES (?,?,?,?)`, session.ID, session.Principal, string(content), formatTime(session.ExpiresAt))
		return err
	})
}

// Session returns a session that has neither ended nor expired, or ErrNotFound.
func (s *Store) Session(ctx context.Context, id string) (Session, error) {
	return orNotFound(scanSession(s.read.QueryRowContext(ctx, `SELECT content FROM sessions WHERE id = ? AND expires_at > ?`, id, formatTime(s.now()))))
}

// Sessions returns the sessions of a principal, or of everybody if principal is "", newest first.
func (s *Store) Sessions(ctx context.Context, principal string) ([]Session, error) {
	return list(ctx, s, "list sessions", scanSession, `SELECT content FROM sessions WHERE (? = '' OR principal = ?) AND expires_at > ? ORDER BY rowid DESC`, principal, principal, formatTime(s.now()))
}

// EndSession ends a session, or returns ErrNotFound.
func (s *Store) EndSession(ctx context.Context, id string) error {
	return s.revoke(ctx, func(tx *sql.Tx) error {
		return requireRow(tx.ExecContext(ctx, `DELETE FROM sessions WHERE id = ?`, id))
	}, Change{Kind: ChangeSession})
}

func scanSession(row Scanner) (Session, error) {
	var session Session
	var content []byte
	if err := row.Scan(&content); err != nil {
		return session, err
	}
	return session, json.Unmarshal(content, &session)
}
