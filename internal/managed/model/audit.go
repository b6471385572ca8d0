package model

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"time"
)

// AuditEntry is one entry of the audit log: the caller of a request, its action and its result. It
// has no content of the request.
type AuditEntry struct {
	Seq       int64     `json:"seq"` // from 1, without gaps
	At        time.Time `json:"at"`
	Principal string    `json:"principal"`
	Action    string    `json:"action"` // such as Microsoft.ConfidentialLedger/managedCCFs/write
	Target    string    `json:"target"` // resource ID
	Result    string    `json:"result"` // accepted, perhaps with details after a colon, or the response's status and error code
	RequestID string    `json:"requestId"`
	// Hash is the SHA-256 of the previous entry's hash and this entry. So a changed or removed
	// entry invalidates all later ones.
	Hash []byte `json:"hash"`
}

// ErrAuditBroken means that the audit log was changed after it was written.
var ErrAuditBroken = errors.New("the audit log was changed")

// hashAfter returns the hash that e must have after an entry with hash prev.
func (e AuditEntry) hashAfter(prev []byte) []byte {
	// JSON marks the end of each field, so no text can move from one field to the next.
	b, err := json.Marshal([]any{e.Seq, formatTime(e.At), e.Principal, e.Action, e.Target, e.Result, e.RequestID})
	if err != nil {
		panic(err) // numbers and texts
	}
	sum := sha256.Sum256(append(prev[:len(prev):len(prev)], b...))
	return sum[:]
}

// AppendAudit adds e to the audit log, and sets its Seq, At and Hash.
func (s *Store) AppendAudit(ctx context.Context, e AuditEntry) error {
	return s.change(ctx, func(tx *sql.Tx) error { return s.appendAudit(ctx, tx, e) }, Change{Kind: ChangeAudit})
}

func (s *Store) appendAudit(ctx context.Context, tx *sql.Tx, e AuditEntry) error {
	var prev []byte
	err := tx.QueryRowContext(ctx, `SELECT seq, hash FROM audit ORDER BY seq DESC LIMIT 1`).Scan(&e.Seq, &prev)
	if err != nil && !errors.Is(err, sql.ErrNoRows) {
		return err
	}
	e.Seq++
	e.At = s.now().UTC()
	_, err = tx.ExecContext(ctx, `INSERT INTO audit (seq, at, principal, action, target, result, request_id, hash) VALUES (?,?,?,?,?,?,?,?)`,
		e.Seq, formatTime(e.At), e.Principal, e.Action, e.Target, e.Result, e.RequestID, e.hashAfter(prev))
	return err
}

type auditKey struct{}

// PendingAudit is the audit entry of a request that is being served. The first transaction of the
// request also writes the entry, so that both are stored or neither.
type PendingAudit struct {
	Entry   AuditEntry
	Written bool
}

// WithAudit returns a context whose first successful transaction also writes e.
// PendingAudit.Written reports whether this has happened.
func WithAudit(ctx context.Context, e AuditEntry) (context.Context, *PendingAudit) {
	p := &PendingAudit{Entry: e}
	return context.WithValue(ctx, auditKey{}, p), p
}

// WithoutAudit returns a context whose transactions do not write the audit entry of a request.
func WithoutAudit(ctx context.Context) context.Context {
	return context.WithValue(ctx, auditKey{}, nil)
}

// Audited writes the audit entry of a request, and then calls change, which changes another store. So no
// change lacks its entry. If change fails, the result of the request gets an entry too.
func (s *Store) Audited(ctx context.Context, change func() error) error {
	pending, ok := ctx.Value(auditKey{}).(*PendingAudit)
	if !ok || pending == nil || pending.Written {
		return change()
	}
	if err := s.change(ctx, func(*sql.Tx) error { return nil }); err != nil {
		return err
	}
	err := change()
	pending.Written = err == nil
	return err
}

// AuditFilter selects entries of the audit log. Fields with the value zero select all.
type AuditFilter struct {
	Before int64  // only entries with a lower Seq
	Target string // only entries of this resource and those below it
	Limit  int    // maximum number of entries; 0 is auditMax
}

// auditMax bounds the entries of the audit log that are read at once.
const auditMax = 1000

// Audit returns entries of the audit log, newest first.
func (s *Store) Audit(ctx context.Context, f AuditFilter) ([]AuditEntry, error) {
	query, args := `WHERE true`, []any{}
	if f.Before > 0 {
		query += ` AND seq < ?`
		args = append(args, f.Before)
	}
	if f.Target != "" {
		query += ` AND (target = ? COLLATE NOCASE OR substr(target, 1, ?) = ? COLLATE NOCASE)`
		args = append(args, f.Target, len(f.Target)+1, f.Target+"/")
	}
	if f.Limit <= 0 || f.Limit > auditMax {
		f.Limit = auditMax
	}
	return s.audit(ctx, query+` ORDER BY seq DESC LIMIT ?`, append(args, f.Limit)...)
}

func (s *Store) audit(ctx context.Context, where string, args ...any) ([]AuditEntry, error) {
	return list(ctx, s, "read audit log", scanAudit, `SELECT seq, at, principal, action, target, result, request_id, hash FROM audit `+where, args...)
}

func scanAudit(row Scanner) (AuditEntry, error) {
	var e AuditEntry
	var at string
	err := row.Scan(&e.Seq, &at, &e.Principal, &e.Action, &e.Target, &e.Result, &e.RequestID, &e.Hash)
	if err == nil {
		e.At, err = parseTime(at)
	}
	return e, err
}

// CheckAudit checks the hash chain of the whole audit log, and returns the Seq of the last entry that fits. It calls
// visit, unless that is nil, for each such entry in order. The error wraps ErrAuditBroken and names the first wrong entry.
//
// The chain has no key, so whoever can write the database can compute a new one. Only a hash that was kept elsewhere
// proves the entries up to it.
func (s *Store) CheckAudit(ctx context.Context, visit func(AuditEntry)) (int64, error) {
	var last AuditEntry
	// Not from 0: Audit would also return an entry that somebody has put before the first.
	for from := int64(math.MinInt64); ; from = last.Seq + 1 {
		page, err := s.audit(ctx, `WHERE seq >= ? ORDER BY seq LIMIT ?`, from, auditMax)
		if err != nil || len(page) == 0 {
			return last.Seq, err
		}
		for _, e := range page {
			if e.Seq > last.Seq+1 {
				return last.Seq, fmt.Errorf("%w: entry %d is missing", ErrAuditBroken, last.Seq+1)
			}
			if e.Seq <= last.Seq || string(e.hashAfter(last.Hash)) != string(e.Hash) {
				return last.Seq, fmt.Errorf("%w: entry %d", ErrAuditBroken, e.Seq)
			}
			if visit != nil {
				visit(e)
			}
			last = e
		}
	}
}
