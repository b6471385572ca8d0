package custody

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"synod"
	"synod/internal/store/kv"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
)

// RequestRekey makes a transaction replace the ledger secret. Amend does that when the transaction
// is ordered, for the members and nodes as they are at its end.
func (g *Gate) RequestRekey(tx *kv.Tx) error {
	if !isOpen(tx) {
		return errors.New("Cannot rekey ledger while the service is not open") //nolint:staticcheck // CCF's text, shown to members
	}
	if err := g.proven(); err != nil {
		return err
	}
	if _, err := shareholdersOf(tx); err != nil {
		return err
	}
	tx.SetFlag(kv.FlagRekey)
	return nil
}

// SetSealedResume records whether nodes may seal the keys. The host may have kept a copy of the sealed files, so the
// end of sealing replaces the ledger secret, also on virtual nodes. If that is not possible yet, the rekey becomes due.
func (g *Gate) SetSealedResume(tx *kv.Tx, allowed bool) error {
	earlier, _, _ := tables.GetJSON[tables.SealedResumePolicy](tx, tables.SealedResume, tables.UnitKey()) // an unreadable row allows nothing
	err := tables.PutJSON(tx, tables.SealedResume, tables.UnitKey(), tables.SealedResumePolicy{Allowed: allowed})
	if err != nil || allowed || !earlier.Allowed || g.OnHardware() { // there, Amend sees a change of the rules
		return err
	}
	if canRekey(tx) {
		return g.RequestRekey(tx)
	}
	tx.Put(tables.RekeyDue, tables.UnitKey(), []byte("true"))
	return nil
}

func isOpen(tx tables.Reader) bool {
	info, _, err := tables.GetJSON[tables.ServiceInfo](tx, tables.Service, tables.UnitKey())
	return err == nil && info.Status == tables.ServiceOpen
}

// Amend adds a rekey to the transaction that becomes entry id, if it has asked for one. On hardware
// it also does so if the transaction changes the rules. So a ledger that is cut before such a change
// opens only the data from before it. If that is not possible, or if a node leaves, Amend records that
// a rekey is due. It returns nil if there is nothing to add. It runs on the replica's goroutine.
func (g *Gate) Amend(id synod.TxID, ws *kv.WriteSet, flags kv.Flag) (*kv.WriteSet, error) {
	asked := flags&kv.FlagRekey != 0
	if !asked && (!g.OnHardware() || !slices.ContainsFunc(ws.Maps, func(m kv.MapWrites) bool { return tables.MayRekey(m.Name) })) {
		return nil, nil
	}
	before, after := g.node.Store.Begin(), g.node.Store.Begin()
	defer before.Release()
	defer after.Release()
	after.Apply(ws)
	newRules := isOpen(before) && slices.ContainsFunc(ws.Maps, func(m kv.MapWrites) bool { return changesRule(before, m) })
	newRules = newRules || g.knownBeforeOpening(before, after, ws)
	if asked || (newRules && canRekey(after)) {
		return g.rekey(id, after)
	}
	if !newRules && !anyLeaves(before, after, ws) {
		return nil, nil
	}
	// A node leaves in a change of raft's configuration, which must be the entry's first map.
	after.Put(tables.RekeyDue, tables.UnitKey(), []byte("true"))
	return after.WriteSet(), nil
}

// knownBeforeOpening reports whether a transaction needs a rekey, although the service is not open before
// it. Earlier rules may be the host's. They can have issued shares that no ledger shows: in a proposal
// that failed, or in an entry that was undone. So a new service rekeys when it opens. A recovered one
// does after that, if it has other rules than those in its founding statement.
func (g *Gate) knownBeforeOpening(before, after *kv.Tx, ws *kv.WriteSet) bool {
	if isOpen(before) {
		return false
	}
	if g.origin == 1 {
		return isOpen(after)
	}
	return slices.ContainsFunc(ws.Maps, func(m kv.MapWrites) bool {
		// The opening itself counts the new share holders. Their activation has made the rekey due.
		byOpening := isOpen(after) && (m.Name == tables.ServiceConfiguration || m.Name == tables.NewShareHolders)
		return m.Name != tables.Service && !byOpening && changesRule(before, m)
	})
}

// changesRule reports whether m changes a table with the service's rules.
func changesRule(before *kv.Tx, m kv.MapWrites) bool {
	return tables.IsRule(m.Name) && changes(before, m)
}

// AwaitsRekey reports whether a recovered service is about to replace its secret. Its opening cannot do
// that, and members or nodes that have left during the recovery must not read what follows.
func (g *Gate) AwaitsRekey() bool {
	if g.origin == 1 || !g.OnHardware() {
		return false
	}
	tx := g.node.Store.BeginCompacted()
	defer tx.Release()
	return rekeyFollows(tx)
}

// rekeyFollows reports whether a rekey is due and possible.
func rekeyFollows(tx *kv.Tx) bool { return tx.Has(tables.RekeyDue, tables.UnitKey()) && canRekey(tx) }

func canRekey(tx *kv.Tx) bool {
	_, err := shareholdersOf(tx)
	return err == nil && isOpen(tx)
}

// RekeyIfDue makes an empty transaction replace the ledger secret, if that is due and possible.
func (g *Gate) RekeyIfDue(tx *kv.Tx) error {
	if !rekeyFollows(tx) {
		return nil
	}
	tx.Delete(tables.RekeyDue, tables.UnitKey())
	return g.RequestRekey(tx)
}

func changes(before *kv.Tx, m kv.MapWrites) bool {
	return slices.ContainsFunc(m.Removes, func(key []byte) bool { return before.Has(m.Name, key) }) ||
		slices.ContainsFunc(m.Writes, func(w kv.Write) bool {
			was, ok := before.Get(m.Name, w.Key)
			return !ok || !bytes.Equal(was, w.Value)
		})
}

// rekey adds to tx the shares of a new secret, the old secret encrypted with the new one, and the new
// secret encrypted for every node.
func (g *Gate) rekey(id synod.TxID, tx *kv.Tx) (*kv.WriteSet, error) {
	next, err := secrets.NewSecret()
	if err != nil {
		return nil, err
	}
	from, err := g.firstSeqno(tx)
	if err != nil {
		return nil, err
	}
	_, old := g.chain.Latest()
	wrapped, err := next.Wrap(old)
	if err != nil {
		return nil, err
	}
	link := tables.EncryptedPastSecret{
		PreviousLedgerSecret: &tables.PreviousSecret{EncryptedData: wrapped, PreviousSecretStoredVersion: newestLink(tx), Version: from},
	}
	if err := errors.Join(g.putShares(tx, next, nil), tables.PutJSON(tx, tables.HistoricalLedgerSecret, tables.UnitKey(), link)); err != nil {
		return nil, err
	}
	if tx.Has(tables.RekeyDue, tables.UnitKey()) {
		tx.Delete(tables.RekeyDue, tables.UnitKey())
	}
	err = g.broadcast(tx, []secrets.Entry{{Secret: next}}, g.history(id, tx.WriteSet()))
	if err != nil {
		return nil, err
	}
	return tx.WriteSet(), nil
}

// boundMark follows the PEM of a node's encryption key. Nodes of 0.6.0 take a key without the mark for that of a
// node of 0.1.0 or 0.2.0. They give such a node its secrets without a label, and accept messages without proofs.
const boundMark = "synod: bound rekeys\n"

// forOldNodes returns the label that a primary of 0.6.0 uses while a node without boundMark gets secrets too.
func forOldNodes(label []byte) []byte { return append(bytes.Clone(label), " and old nodes"...) }

// history returns the OAEP label of a new secret: a digest of the ledger before its entry, and of the
// entry's other writes. A removed node knows the old secret, and could otherwise feed forged entries
// to a node that it has cut off, followed by the true ciphertext. It could also respond to a join request, so
// the label covers what a joining node has to believe about the last recovery.
func (g *Gate) history(id synod.TxID, ws *kv.WriteSet) []byte {
	h := sha256.New()
	field := func(kind byte, b []byte) {
		h.Write(binary.BigEndian.AppendUint64([]byte{kind}, uint64(len(b))))
		h.Write(b)
	}
	root := g.node.Tree.Root()
	field('h', root[:])
	field('t', id.AppendTo(nil))
	field('o', binary.BigEndian.AppendUint64(nil, uint64(g.origin)))
	field('s', g.recoveredDigest())
	for _, m := range ws.Maps {
		if m.Name == tables.EncryptedLedgerSecrets || len(m.Writes)+len(m.Removes) == 0 {
			continue
		}
		field('m', []byte(m.Name))
		for _, w := range m.Writes {
			field('k', w.Key)
			field('v', w.Value)
		}
		for _, key := range m.Removes {
			field('r', key)
		}
	}
	return h.Sum([]byte("synod rekey\x00"))
}

// broadcast encrypts ledger secrets for every node that is trusted, or retired but still in
// consensus. A secret without a first seqno is valid from the next entry on.
func (g *Gate) broadcast(tx *kv.Tx, list []secrets.Entry, label []byte) error {
	row := tables.LedgerSecretsForNodes{}
	var failed error
	err := tables.EachJSON(tx, tables.Nodes, func(id string, node tables.NodeInfo) bool {
		if !GetsSecrets(&node) || g.checkCeiling(tx, synod.NodeID(id), node.QuoteInfo) != nil {
			return true
		}
		for _, e := range list {
			raw := e.Secret.Bytes()
			s := tables.EncryptedLedgerSecret{Version: seqnoOrNil(e.From), PreviousSecretStoredVersion: seqnoOrNil(e.StoredAt)}
			if s.EncryptedSecret, failed = secrets.EncryptLabelled([]byte(node.EncryptionPubKey), raw[:], label); failed != nil {
				return false
			}
			row[synod.NodeID(id)] = append(row[synod.NodeID(id)], s)
		}
		return true
	})
	if err := errors.Join(err, failed); err != nil {
		return fmt.Errorf("encrypt the ledger secret to the nodes: %w", err)
	}
	return tables.PutJSON(tx, tables.EncryptedLedgerSecrets, tables.UnitKey(), row)
}

// TakeRekey uses the new secret in the entry id for all later entries. The tree must end before this
// entry. It reports whether there was a secret for this node.
func (g *Gate) TakeRekey(id synod.TxID, ws *kv.WriteSet) (bool, error) {
	if uint64(id.SeqNo) < g.anchor.Load() {
		return false, nil // the response to the join request had this secret
	}
	i := slices.IndexFunc(ws.Maps, func(m kv.MapWrites) bool { return m.Name == tables.EncryptedLedgerSecrets })
	own, err := g.ownSecrets(ws.Maps[i])
	if err != nil || len(own) != 1 || own[0].Version != nil { // those of a recovery are taken at the commit
		return false, err
	}
	// The label covers the tree. Only the record ties the tables of a snapshot to that tree.
	if s := g.snapshot.Load(); s.lacksRecord() && (s.receivedAt == 0 || id.SeqNo <= s.receivedAt) {
		return false, s.unrecorded()
	}
	label := g.history(id, ws)
	secret, err := g.decrypt(own[0], label, forOldNodes(label))
	if err != nil {
		// With the old secret, this node would make entries that no other node can read.
		return false, fmt.Errorf("cannot decrypt the ledger secret made at %s: it is for another node or another ledger", id)
	}
	g.chain.Add(secrets.Entry{From: id.SeqNo + 1, Secret: secret, StoredAt: id.SeqNo})
	return true, nil
}

// ownSecrets returns this node's part of a write to the table of encrypted ledger secrets.
func (g *Gate) ownSecrets(w kv.MapWrites) ([]tables.EncryptedLedgerSecret, error) {
	if len(w.Writes) != 1 {
		return nil, nil
	}
	var row tables.LedgerSecretsForNodes
	if err := json.Unmarshal(w.Writes[0].Value, &row); err != nil {
		return nil, fmt.Errorf("encrypted ledger secrets: %w", err)
	}
	return row[g.id], nil
}

// decrypt opens a secret that has one of these labels.
func (g *Gate) decrypt(s tables.EncryptedLedgerSecret, labels ...[]byte) (*secrets.Secret, error) {
	for _, label := range labels {
		if raw, err := secrets.DecryptLabelled(g.decryptionKey, s.EncryptedSecret, label); err == nil && len(raw) == secrets.Size {
			return secrets.SecretFrom([secrets.Size]byte(raw)), nil
		}
	}
	return nil, errors.New("a ledger secret cannot be decrypted with this node's key")
}

// CheckEncryptionKey returns an error if secrets and shares cannot be encrypted with a key in PEM.
func CheckEncryptionKey(pem []byte) error {
	_, err := secrets.EncryptToMember(pem, make([]byte, secrets.ShareSize))
	return err
}
