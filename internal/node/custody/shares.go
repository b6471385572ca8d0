package custody

import (
	"errors"
	"fmt"
	"slices"

	"synod"
	"synod/internal/crypto/identity"
	"synod/internal/store/kv"
	"synod/internal/store/sealing"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
)

// IssueShares gives recovery members their shares of the ledger secret when the service opens. It
// also adds the first link to the chain of ledger secrets. After a recovery, this link has
// the previous secret (CCF: src/node/share_manager.h, issue_recovery_shares).
func (g *Gate) IssueShares(tx *kv.Tx) error {
	all, err := g.secretsFor(tx)
	if err != nil {
		return err
	}
	latest := all[len(all)-1]
	if err := g.putShares(tx, latest.Secret, nil); err != nil {
		return err
	}
	from, err := g.firstSeqno(tx)
	if err != nil {
		return err
	}
	link := tables.EncryptedPastSecret{NextVersion: new(uint64(from))}
	if older := slices.DeleteFunc(all, func(e secrets.Entry) bool { return e.From >= from }); from > 1 && len(older) > 0 {
		before := older[len(older)-1]
		if lost, err := sealing.LatestSecret(tx); err == nil && lost < from {
			before.From = lost
		}
		wrapped, err := latest.Secret.Wrap(before.Secret)
		if err != nil {
			return err
		}
		link.PreviousLedgerSecret = &tables.PreviousSecret{EncryptedData: wrapped, PreviousSecretStoredVersion: newestLink(tx), Version: before.From}
	}
	return tables.PutJSON(tx, tables.HistoricalLedgerSecret, tables.UnitKey(), link)
}

// firstSeqno returns the first entry under the secret that follows the state of tx, for a link. The chain
// has it from a join response, which a former node can send. A false link would prevent later recoveries.
func (g *Gate) firstSeqno(tx *kv.Tx) (synod.SeqNo, error) {
	if !tx.Has(tables.HistoricalLedgerSecret, tables.UnitKey()) {
		return g.origin, nil
	}
	from, err := sealing.LatestSecret(tx)
	return max(from, g.origin), err // until a recovered service opens, the link is the lost one's
}

// RefreshShares issues new shares of the same secret, after a change of the members or of the
// threshold. It refuses this while the service is being recovered, because the current
// shares belong to the secret for the older ledger. CCF overwrites them.
func (g *Gate) RefreshShares(tx *kv.Tx) error {
	info, _, err := tables.GetJSON[tables.ServiceInfo](tx, tables.Service, tables.UnitKey())
	if err != nil {
		return err
	}
	if info.Status == tables.ServiceRecovering || info.Status == tables.ServiceWaitingForRecoveryShares {
		return fmt.Errorf("Cannot refresh recovery shares while the service is %s: they are needed to recover it", info.Status) //nolint:staticcheck // CCF's style of text, shown to members
	}
	// newestLink is a read, so the transaction runs again if a rekey comes between.
	link := newestLink(tx)
	known, err := g.secretsFor(tx)
	if err != nil {
		return err
	}
	return g.putShares(tx, known[len(known)-1].Secret, link)
}

// secretsFor returns the secrets up to the one that follows the state of tx. A constitution can read
// the shares that it causes, and can log them. So it must not get a later secret by running for long.
func (g *Gate) secretsFor(tx *kv.Tx) ([]secrets.Entry, error) {
	known := g.committedSecrets(tx.ReadVersion().SeqNo)
	if len(known) == 0 || g.replaced(tx) {
		return nil, kv.ErrConflict
	}
	return known, nil
}

// OnMemberActive gives a recovery member its share when it becomes active. If the threshold rises with
// that, the member gets only a share of a new secret: the earlier shares must open no new data.
func (g *Gate) OnMemberActive(tx *kv.Tx, id synod.MemberID) error {
	if !isOpen(tx) || !tx.Has(tables.MemberEncryptionKeys, []byte(id)) {
		return nil
	}
	raised, err := tables.CountNewHolders(tx)
	if err != nil {
		return err
	}
	if raised {
		return g.RequestRekey(tx)
	}
	// If all members were set again at the same time, the first active ones are too few for
	// new shares. The existing shares stay valid until there are enough members.
	if h, _ := shareholdersOf(tx); max(len(h.participants), 1) < h.threshold {
		return nil
	}
	return g.RefreshShares(tx)
}

// newestLink returns the position of the newest link in the chain of secrets.
func newestLink(tx *kv.Tx) *uint64 {
	at, _ := tx.VersionOfPreviousWrite(tables.HistoricalLedgerSecret, tables.UnitKey())
	return seqnoOrNil(at)
}

// shareholders are the active members with an encryption key, each list sorted.
type shareholders struct {
	participants, owners []synod.MemberID
	threshold            int
}

// shareholdersOf returns an error if shares cannot be issued in a state.
//
//nolint:staticcheck // CCF's style of text, shown to members
func shareholdersOf(tx *kv.Tx) (h shareholders, err error) {
	conf, ok, err := tables.GetJSON[tables.ServiceConfig](tx, tables.ServiceConfiguration, tables.UnitKey())
	if err != nil || !ok {
		return h, errors.Join(err, errors.New("the service has no configuration"))
	}
	h.threshold = int(min(conf.RecoveryThreshold, 1<<30))
	err = tables.EachJSON(tx, tables.Members, func(id string, m tables.MemberInfo) bool {
		if m.Status != tables.MemberActive || !tx.Has(tables.MemberEncryptionKeys, []byte(id)) {
			return true
		}
		switch m.RecoveryRole {
		case tables.RecoveryOwner:
			h.owners = append(h.owners, synod.MemberID(id))
		case "", tables.RecoveryParticipant:
			h.participants = append(h.participants, synod.MemberID(id))
		}
		return true
	})
	switch count := len(h.participants); {
	case err != nil:
	case count == 0 && len(h.owners) == 0:
		err = errors.New("There should be at least one active recovery member to issue recovery shares.")
	case h.threshold < 1:
		err = errors.New("Recovery threshold should be set to at least one.")
	case count == 0 && h.threshold != 1:
		err = errors.New("Recovery threshold should be one when there are only recovery owners.")
	case count > 0 && h.threshold > count:
		err = fmt.Errorf("Recovery threshold %d is greater than the number of active recovery participants %d.", h.threshold, count)
	}
	return h, err
}

// putShares encrypts a ledger secret and splits the wrapping key between the active recovery
// members (CCF: src/node/share_manager.h). Each owner gets the whole key. Each participant
// gets one share, in the order of their IDs.
func (g *Gate) putShares(tx *kv.Tx, secret *secrets.Secret, stored *uint64) error {
	if err := g.proven(); err != nil {
		return err
	}
	h, err := shareholdersOf(tx)
	if err != nil {
		return err
	}
	wrapping, err := secrets.NewWrappingKeyOn(g.OnHardware(), g.service.KID(), h.threshold, max(len(h.participants), 1))
	if err != nil {
		return err
	}
	row := tables.RecoveryShares{
		WrappedLatestLedgerSecret: wrapping.Wrap(secret), EncryptedShares: map[synod.MemberID]tables.Bytes{},
		PreviousSecretStoredVersion: stored,
	}
	for i, id := range h.participants {
		if row.EncryptedShares[id], err = g.encryptShare(tx, id, wrapping.Shares[i]); err != nil {
			return err
		}
	}
	for _, id := range h.owners {
		if row.EncryptedShares[id], err = g.encryptShare(tx, id, wrapping.Full); err != nil {
			return err
		}
	}
	return tables.PutJSON(tx, tables.Shares, tables.UnitKey(), row)
}

func (g *Gate) encryptShare(tx *kv.Tx, id synod.MemberID, share secrets.Share) ([]byte, error) {
	pem, _ := tx.Get(tables.MemberEncryptionKeys, []byte(id))
	var label []byte
	// A choice that cannot be read must neither stop the issue nor weaken it.
	if choice, _, err := tables.GetJSON[tables.ShareChoice](tx, tables.BoundShares, tables.UnitKey()); choice.Bound || err != nil {
		label = []byte(identity.BoundShareLabel)
	}
	encrypted, err := secrets.EncryptLabelled(pem, share.Bytes(), label)
	if err != nil {
		return nil, fmt.Errorf("encrypt the share of %s: %w", id, err)
	}
	return encrypted, nil
}
