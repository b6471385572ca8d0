package historical

import (
	"errors"
	"fmt"

	"synod"
	"synod/internal/store/ledger"
)

// Explain words the error for clients, who see only the text of a *synod.Error.
func (h source) Explain(next synod.SeqNo, err error) error {
	fault, isOfFile := errors.AsType[*FileError](h.explain(err))
	if isOfFile {
		next = max(next, fault.file.Start)
	}
	switch {
	case errors.Is(err, ledger.ErrNotFound) && !isPruned(err):
		return h.missing(next)
	case isOfFile:
		text := fmt.Sprintf("The feed cannot continue with transaction %d: %s.", next, fault)
		return &synod.Error{Status: 500, Code: synod.CodeInternalError, Message: text, Cause: err}
	}
	return err
}

// missing returns the error for a transaction that the node's ledger does not have.
func (h *History) missing(seqno synod.SeqNo) error {
	lost, why := h.stillFetching(seqno)
	if lost {
		return synod.Errorf(404, synod.CodeResourceNotFound, "The feed cannot continue with transaction %d: %s. Or begin the feed after that file.", seqno, why)
	}
	if why != nil {
		return synod.Errorf(503, synod.CodeHistoryNotReady,
			"The feed cannot continue with transaction %d yet: %s. Retry later, or use another node.", seqno, why)
	}
	chunk := "the chunk"
	if h.cfg.Files != nil {
		gap := h.cfg.Files.GapAround(seqno)
		chunk = fmt.Sprintf("the files with the transactions %d to %d", gap.First, gap.Last)
	}
	return synod.Errorf(404, synod.CodeResourceNotFound,
		"The feed cannot continue with transaction %s: this node's ledger does not have it. Use another node, or copy %s into one of the directories in ledger.read_only_directories.", h.upTo(seqno), chunk)
}

// stillFetching returns how far the node is, if it has yet to fetch the file of a transaction. Otherwise it returns nil.
// lost means that waiting does not help.
func (h *History) stillFetching(seqno synod.SeqNo) (lost bool, err error) {
	if h.cfg.Fetched == nil {
		return false, nil
	}
	oldest := h.cfg.Fetched()
	if seqno >= oldest {
		return false, nil
	}
	if h.cfg.Stuck != nil {
		if why, lost := h.cfg.Stuck(); why != "" {
			return lost, fmt.Errorf("this node cannot fetch the ledger file with transaction %d (%s). "+
				"An operator can copy it from a backup into one of ledger.read_only_directories", oldest-1, why)
		}
	}
	return false, fmt.Errorf("this node is fetching earlier ledger files, and has those from transaction %d on", oldest)
}

// Resumable returns an error if a feed cannot resume after a transaction, or begin with the
// first one if id is zero. The transaction must be committed, and the ledger must have the
// transactions after it. See app.History.
func (h *History) Resumable(id synod.TxID) error {
	if id.IsZero() {
		return h.checkHeld(1)
	}
	switch status := h.cfg.Status(id); status {
	case synod.TxCommitted:
		return h.checkHeld(id.SeqNo + 1)
	case synod.TxInvalid:
		return synod.Errorf(404, synod.CodeTransactionInvalid,
			"The feed cannot resume after transaction %s: it was never committed. Resume after a committed transaction.", id)
	default:
		return synod.Errorf(404, synod.CodeTransactionPendingOrUnknown,
			"The feed cannot resume after transaction %s: this node has committed up to %s. Retry later.", id, h.cfg.Committed())
	}
}

// checkHeld returns nil if the ledger has the file of an entry, or if the entry does not exist yet.
func (h *History) checkHeld(seqno synod.SeqNo) error {
	if seqno > h.cfg.Committed().SeqNo {
		return nil
	}
	_, err := h.cfg.Entries(seqno, seqno, 1)
	if errors.Is(err, ledger.ErrNotFound) && !isPruned(err) {
		return h.missing(seqno)
	}
	return nil
}
