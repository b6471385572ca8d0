package backup

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"synod/internal/base/printable"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
)

// A damaged backup has a mark beside its manifest. The mark is in the store, because a check may run on any
// machine. It is not authenticated: whoever can forge or remove it can also remove the backup. A mark never
// keeps a backup from being restored, because a restore verifies everything itself.

const (
	markName = "damaged.json"
	// markLimit bounds a mark, in bytes, and reasonMax the characters that are shown of its reason.
	markLimit = 16 << 10
	reasonMax = 500
)

// Finding is the kind of damage that a check has found. Only a check that would find it again removes its mark.
type Finding string

// The kinds of damage.
const (
	BadFile     Finding = "file"     // a file is missing, or does not match the manifest
	BadLedger   Finding = "ledger"   // the files match, but the ledger does not verify
	BadOrigin   Finding = "origin"   // the ledger is consistent, but not the one that the server expects
	BadRecovery Finding = "recovery" // the ledger verifies, but a node could not recover from the backup
)

// mark is the content of markName. It is empty after a repair, because a store may refuse to delete it.
type mark struct {
	Finding Finding `json:"finding,omitempty"`
	Reason  string  `json:"reason,omitempty"`
}

// fileError says which file of a backup is damaged. For a list, file has only the path.
type fileError struct {
	error
	file File
}

func (e *fileError) Unwrap() error { return e.error }

// damagedFile returns the error for a file of the backup. It wraps ErrDamaged and cause.
func (m *Manifest) damagedFile(f File, cause error) error {
	return &fileError{damageError(m.Name, cause), f}
}

// RecordCheck records the result of Fetch, Verify or WriteTar in the store. Damage marks the backup, and all
// that share the damaged file. Success removes a mark of the kinds in cleared. Any other error, such as that of
// an unreachable store, says nothing about the backup.
func RecordCheck(ctx context.Context, st backupstore.Store, name string, result error, cleared ...Finding) error {
	if result == nil {
		return unmark(ctx, st, name, cleared)
	}
	_, err := markDamage(ctx, st, name, result)
	return err
}

// markDamage marks the backups that the error of a check affects. It reports whether name is one of them, even if
// the store refuses the mark.
func markDamage(ctx context.Context, st backupstore.Store, name string, cause error) (damaged bool, err error) {
	if !errors.Is(cause, ErrDamaged) {
		return false, nil
	}
	m, err := Read(ctx, st, name)
	if errors.Is(err, backupstore.ErrNotFound) || errors.Is(err, ErrDamaged) {
		return false, nil // the backup was deleted during the check, or its manifest shows the damage to each reader
	}
	if err != nil {
		return false, err
	}
	if errors.Is(cause, ErrUnexpected) {
		return true, m.Mark(ctx, st, BadOrigin, cause)
	}
	bad, ok := errors.AsType[*fileError](cause)
	if !ok {
		return true, m.Mark(ctx, st, BadLedger, cause)
	}
	// A continuous backup may have replaced its snapshot during the check.
	if needs, err := m.needs(ctx, st, bad.file); err != nil || !needs {
		return false, err
	}
	return true, errors.Join(m.markSharers(ctx, st, bad), m.Mark(ctx, st, BadFile, bad))
}

// markSharers marks the other backups of a series that need a damaged file.
func (m *Manifest) markSharers(ctx context.Context, st backupstore.Store, bad *fileError) error {
	if m.Series == "" {
		return nil
	}
	others, err := claims(ctx, st, func(c claim) bool { return c.series == m.Series && c.backup != m.Name && CheckName(c.backup) == nil })
	if err != nil {
		return err
	}
	for _, c := range others {
		other, err := Read(ctx, st, c.backup)
		if errors.Is(err, backupstore.ErrNotFound) || errors.Is(err, ErrDamaged) || (err == nil && other.Series != m.Series) {
			continue
		}
		if err != nil {
			return err
		}
		needs, err := other.needs(ctx, st, bad.file)
		if needs {
			err = putMark(ctx, st, other.Name, mark{BadFile, reasonOf(m.Name, bad)})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// needs reports whether the backup has a damaged file, or has a damaged list on the way to it. The digest counts
// too: if only one manifest was changed, the file is still good for the other backups.
func (m *Manifest) needs(ctx context.Context, st backupstore.Store, f File) (bool, error) {
	if isSnapshot(f) {
		return slices.Contains(m.Files, f), nil
	}
	chunk, _ := nodefiles.CommittedChunk(path.Base(f.Path)) // zero for a list, so that all lists are read
	files, _, err := m.contents(ctx, st, chunk.Start)
	if errors.Is(err, ErrDamaged) {
		return true, nil
	}
	return slices.Contains(files, f), err
}

// Mark marks the backup as damaged, and keeps later backups from sharing its files.
func (m *Manifest) Mark(ctx context.Context, st backupstore.Store, finding Finding, cause error) error {
	// In this order, because the mark makes the server begin the next backup.
	err := errors.Join(Unshare(ctx, st, m.Name), putMark(ctx, st, m.Name, mark{finding, reasonOf(m.Name, cause)}))
	if err != nil {
		return fmt.Errorf("cannot mark backup %s as damaged: %w", m.Name, err)
	}
	return nil
}

func unmark(ctx context.Context, st backupstore.Store, name string, cleared []Finding) error {
	found, err := readMark(ctx, st, name)
	if err == nil && slices.Contains(cleared, found.Finding) {
		err = putMark(ctx, st, name, mark{})
	}
	if err != nil {
		return fmt.Errorf("backup %s is intact, but may still be listed as damaged: %w", name, err)
	}
	return nil
}

func putMark(ctx context.Context, st backupstore.Store, name string, m mark) error {
	text, err := json.Marshal(m)
	if err != nil {
		return err
	}
	return st.Put(ctx, name+"/"+markName, bytes.NewReader(text), int64(len(text)))
}

// readMark returns the mark of a backup, which is zero if there is none.
func readMark(ctx context.Context, st backupstore.Store, name string) (mark, error) {
	r, err := st.Get(ctx, name+"/"+markName)
	if errors.Is(err, backupstore.ErrNotFound) {
		return mark{}, nil
	}
	if err != nil {
		return mark{}, err
	}
	text, err := io.ReadAll(io.LimitReader(r, markLimit))
	if err := errors.Join(err, r.Close()); err != nil {
		return mark{}, err
	}
	var m mark
	if json.Unmarshal(text, &m) != nil {
		m = mark{BadFile, markName + " cannot be read"}
	}
	m.Reason = shortLine(m.Reason)
	return m, nil
}

// reasonOf returns the text of an error about a damaged backup, without the words that all of them begin with.
func reasonOf(name string, err error) string {
	return shortLine(strings.TrimPrefix(err.Error(), fmt.Sprintf("backup %s: %v: ", name, ErrDamaged)))
}

// shortLine makes a text from the store short, and safe for one line of a terminal.
func shortLine(text string) string { return printable.OneLine(fmt.Sprintf("%.*s", reasonMax, text)) }
