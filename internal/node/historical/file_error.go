package historical

import (
	"errors"
	"fmt"
	"io/fs"

	"synod"
	"synod/app"
	"synod/internal/store/ledger"
)

// entryError says at which entry a read has failed. That need not be the entry that was asked for: its signature, or its
// ledger secret, can be in another file.
type entryError struct {
	seqno synod.SeqNo
	error
}

func (e *entryError) Unwrap() error { return e.error }

// atEntry returns nil for nil.
func atEntry(seqno synod.SeqNo, err error) error {
	if err == nil {
		return nil
	}
	return &entryError{seqno, err}
}

// FileError is the error for a read that needs a ledger file which is missing or damaged. Clients may see its text,
// which names the file without its directory.
type FileError struct {
	file   ledger.Name
	text   string
	causes []error
	lasts  bool
}

// Error names the file, and says what an operator can do.
func (e *FileError) Error() string { return e.text }

// Unwrap returns app.ErrNotYet for a missing file, because an operator can add it at any time.
func (e *FileError) Unwrap() []error { return e.causes }

// Transactions returns the range of the file, or of several missing ones.
func (e *FileError) Transactions() (first, last synod.SeqNo) { return e.file.Start, e.file.End }

// NeedsOperator reports whether waiting does not help. Otherwise the node is fetching the file.
func (e *FileError) NeedsOperator() bool { return e.lasts }

// explain returns a *FileError if a ledger file is the cause of err, and otherwise err.
func (h *History) explain(err error) error {
	at, isOfEntry := errors.AsType[*entryError](err)
	corrupt, isCorrupt := errors.AsType[*ledger.CorruptError](err)
	if isCorrupt && corrupt.File != "" && corrupt.SeqNo != 0 { // also in the search for a signature
		at, isOfEntry = &entryError{corrupt.SeqNo, err}, true
	}
	if !isOfEntry || h.cfg.Files == nil || errors.As(err, new(*FileError)) {
		return err
	}
	file, isListed := h.cfg.Files.CommittedChunk(at.seqno)
	switch {
	case isPruned(err) && isListed: // callers deal with the entries that may be gone
		text := fmt.Sprintf("the ledger file %s on this node lacks transaction %d, which the service has kept. %s", file, at.seqno, copyAdvice)
		return &FileError{file: file, text: text, causes: []error{app.ErrNotYet, err}, lasts: true}
	case errors.Is(err, ledger.ErrNotFound):
		return h.explainGap(at.seqno, err)
	case !isListed:
		return err
	case errors.Is(err, fs.ErrNotExist):
		text := fmt.Sprintf("the ledger file %s is missing on this node. %s", file, copyAdvice)
		return &FileError{file: file, text: text, causes: []error{app.ErrNotYet, err}, lasts: true}
	case errors.Is(err, ErrNotBelieved), errors.Is(err, ledger.ErrMalformed):
		text := fmt.Sprintf("the ledger file %s is damaged on this node, at transaction %d. Replace it by the copy of another node or a backup", file, at.seqno)
		return &FileError{file: file, text: text, causes: []error{err}, lasts: true}
	}
	return err
}

const copyAdvice = "Put back a copy from another node or a backup: see \"A missing or damaged file\" in the manual"

// explainGap is explain for an entry that is in none of the files that the node knows.
func (h *History) explainGap(seqno synod.SeqNo, err error) error {
	gap := h.cfg.Files.GapAround(seqno)
	e := &FileError{file: ledger.Name{Start: gap.First, End: gap.Last, Committed: true}, causes: []error{app.ErrNotYet, err}}
	lost, fetching := h.stillFetching(seqno)
	if fetching != nil && !lost {
		e.text = fetching.Error()
		return e
	}
	e.text = fmt.Sprintf("this node lacks the ledger file %s, or the files with the transactions %d to %d. %s", e.file, gap.First, gap.Last, copyAdvice)
	e.lasts = true
	return e
}
