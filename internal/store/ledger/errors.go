package ledger

import (
	"errors"
	"fmt"

	"synod"
)

var (
	// ErrNotFound is returned for a seqno that the log does not hold.
	ErrNotFound = errors.New("ledger entry not found")
	// ErrCommitted is returned for an attempt to remove or rewrite committed entries.
	ErrCommitted = errors.New("ledger entry is committed")
	// ErrGap is returned by Append if entries before the new ones are missing.
	ErrGap = errors.New("ledger entries are missing in between")
	// ErrMalformed is wrapped by every error for bytes that are not in the format.
	ErrMalformed = errors.New("malformed")
	// ErrChunkFull is returned when a chunk would exceed 4 GiB, which its
	// positions cannot express.
	ErrChunkFull = errors.New("ledger chunk is full")
	// ErrClosed is returned by a closed Log.
	ErrClosed = errors.New("ledger is closed")
	// ErrInUse is returned by Open for a directory that is already open in another Log,
	// also in another process.
	ErrInUse = errors.New("the ledger directory is in use by another node: use a copy of it")
)

// CorruptError is the error for bytes that are not in the format. It wraps ErrMalformed.
type CorruptError struct {
	File   string      // path; empty if only an entry was parsed
	Offset int64       // bytes from the start of the file, or of the entry
	SeqNo  synod.SeqNo // the affected entry; 0 if unknown
	Reason string
	Tail   bool   // the open chunk ends here with an incomplete entry, which Open removes
	Pruned bool   // the file is a pruned one, but was opened as a whole one
	Hint   string // advice for the operator; can be empty
}

// Error returns "file: offset o: seqno s: reason", without unknown parts.
func (e *CorruptError) Error() string {
	s := fmt.Sprintf("offset %d: %s", e.Offset, e.Reason)
	if e.SeqNo != 0 {
		s = fmt.Sprintf("seqno %d: %s", e.SeqNo, s)
	}
	if e.File != "" {
		s = e.File + ": " + s
	}
	return s
}

// Unwrap makes errors.Is(err, ErrMalformed) true.
func (e *CorruptError) Unwrap() error { return ErrMalformed }

// in returns e with the file name and the entry's offset.
func (e *CorruptError) in(file string, offset int64) *CorruptError {
	c := *e
	c.File = file
	c.Offset += offset
	return &c
}

// PrunedError is the error for an entry that was dropped from its file. It wraps ErrNotFound.
type PrunedError struct {
	SeqNo synod.SeqNo
	Next  synod.SeqNo // the next entry that the log has
}

// Error names both entries.
func (e *PrunedError) Error() string {
	return fmt.Sprintf("entry %d was pruned; the next entry in the ledger is %d", e.SeqNo, e.Next)
}

// Unwrap makes errors.Is(err, ErrNotFound) true.
func (e *PrunedError) Unwrap() error { return ErrNotFound }

// IOError is a disk error. Entries that were acknowledged before it are safe.
type IOError struct {
	Op   string // "write", "sync", "rename", …
	File string // path
	Err  error  // cause; errors.Is finds syscall.ENOSPC, EIO and so on
}

// Error returns "op file: cause".
func (e *IOError) Error() string { return e.Op + " " + e.File + ": " + e.Err.Error() }

// Unwrap returns the cause.
func (e *IOError) Unwrap() error { return e.Err }

func ioError(op, file string, err error) error {
	var known *IOError
	if err == nil || errors.As(err, &known) {
		return err
	}
	return &IOError{Op: op, File: file, Err: err}
}
