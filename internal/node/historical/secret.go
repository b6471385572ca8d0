package historical

import (
	"errors"
	"fmt"
	"sync"

	"synod"
	"synod/internal/consensus/apply"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
)

// olderSecrets has ledger secrets that are older than those that the node received.
type olderSecrets struct {
	chain *secrets.Chain
	mu    sync.Mutex // held during a search
}

// secretAt returns the secret that encrypts an entry. If the node does not know it,
// secretAt searches the ledger.
func (h *History) secretAt(seqno synod.SeqNo) (*secrets.Secret, error) {
	if s, err := h.cfg.Secrets.At(seqno); err == nil {
		return s, nil
	}
	if s := h.olderSecret(seqno); s != nil {
		return s, nil
	}
	h.older.mu.Lock()
	defer h.older.mu.Unlock()
	for {
		if s := h.olderSecret(seqno); s != nil {
			return s, nil
		}
		if err := h.findOlderSecret(); err != nil {
			return nil, fmt.Errorf("find the ledger secret for entry %d: %w", seqno, err)
		}
	}
}

// olderSecret returns a secret that an earlier search has found. Below the oldest secret
// that the node received, the newest found one is always valid.
func (h *History) olderSecret(seqno synod.SeqNo) *secrets.Secret {
	s, err := h.older.chain.At(seqno)
	if err != nil {
		return nil
	}
	return s
}

// findOlderSecret goes one step back. The transaction that introduced the oldest known
// secret has its predecessor, encrypted with it (CCF: src/node/historical_queries.h,
// handle_encrypted_past_ledger_secret).
func (h *History) findOlderSecret() error {
	oldest, err := h.oldestSecret()
	if err != nil {
		return err
	}
	entries, err := h.entries(oldest.StoredAt, oldest.StoredAt)
	if err != nil {
		return err
	}
	row, found, err := apply.StoredSecret(entries[0].PublicMaps)
	if err != nil {
		return h.notBelieved(oldest.StoredAt, err)
	}
	if !found {
		return h.notBelieved(oldest.StoredAt, errors.New("it does not write table "+tables.HistoricalLedgerSecret))
	}
	if row.PreviousLedgerSecret == nil || row.PreviousLedgerSecret.Version >= oldest.From {
		return h.notBelieved(oldest.StoredAt, errors.New("it has no older ledger secret"))
	}
	secret, err := oldest.Secret.Unwrap(row.PreviousLedgerSecret.EncryptedData)
	if err != nil {
		return h.notBelieved(oldest.StoredAt, fmt.Errorf("the older ledger secret: %w", err))
	}
	older := secrets.Entry{From: row.PreviousLedgerSecret.Version, Secret: secret}
	if at := row.PreviousLedgerSecret.PreviousSecretStoredVersion; at != nil {
		older.StoredAt = synod.SeqNo(*at)
	}
	// Either of the two secrets can encrypt the entry itself.
	with := secret
	if oldest.StoredAt >= oldest.From {
		with = oldest.Secret
	}
	if _, err := openWith(with, entries[0]); err != nil {
		return h.notBelieved(oldest.StoredAt, err)
	}
	h.older.chain.Add(older)
	return nil
}

// oldestSecret returns the oldest known secret, with the position of its predecessor.
func (h *History) oldestSecret() (secrets.Entry, error) {
	known := h.older.chain.All()
	if len(known) == 0 {
		known = h.cfg.Secrets.All()
	}
	if len(known) == 0 {
		return secrets.Entry{}, secrets.ErrNoSecret
	}
	oldest := known[0]
	if info, _, err := h.serviceNow(); err != nil || info.Status == tables.ServiceOpen {
		if err != nil {
			return secrets.Entry{}, err
		}
		if oldest.StoredAt == 0 && len(known) == 1 && !h.cfg.Hidden() {
			// This is the node's only secret. Its predecessor is in the last write of the
			// table. During a recovery this is not true yet, because the last write belongs
			// to the lost service.
			tx := h.cfg.Store.Begin()
			defer tx.Release()
			if at, ok := tx.VersionOfPreviousWrite(tables.HistoricalLedgerSecret, tables.UnitKey()); ok {
				oldest.StoredAt = at
			}
		}
	}
	if oldest.StoredAt == 0 {
		return secrets.Entry{}, fmt.Errorf("%w before seqno %d: no known transaction has an older one", secrets.ErrNoSecret, oldest.From)
	}
	return oldest, nil
}
