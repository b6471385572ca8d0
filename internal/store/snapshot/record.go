package snapshot

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"

	"synod"
	"synod/internal/store/founding"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
	"synod/receipt"
)

// Record returns the write set of the transaction that records a snapshot. The transaction
// must write nothing else, and its claims digest must be e.Digest.
func (e Entry) Record() (*kv.WriteSet, error) {
	row, err := json.Marshal(tables.SnapshotEvidence{Hash: hex.EncodeToString(e.Digest[:]), Version: e.SeqNo})
	if err != nil {
		return nil, fmt.Errorf("record of the snapshot at %d: %w", e.SeqNo, err)
	}
	return &kv.WriteSet{Maps: []kv.MapWrites{{
		Name: tables.Snapshots, Writes: []kv.Write{{Key: tables.UnitKey(), Value: row}},
	}}}, nil
}

// IsRecord reports whether a write of the entry at seqno records the snapshot. Usually that entry is the evidence. But a
// recovery can begin from a snapshot although its ledger ends before the evidence. The recovery's own entries then take
// the place of the evidence, and its founding statement is the only record.
//
// The host can make either entry. A record counts only if a signature covers it that the ledger secret has authenticated.
func (p *Proof) IsRecord(seqno synod.SeqNo, w kv.MapWrites) bool {
	if len(w.Writes) != 1 || seqno <= p.SeqNo || seqno > p.Evidence.SeqNo {
		return false
	}
	digest := hex.EncodeToString(p.Digest[:])
	switch w.Name {
	case tables.Snapshots:
		var row tables.SnapshotEvidence
		err := json.Unmarshal(w.Writes[0].Value, &row)
		return err == nil && seqno == p.Evidence.SeqNo && row.Hash == digest
	case tables.Foundings:
		return recoveredFrom(w.Writes[0].Value) == digest
	}
	return false
}

// recoveredFrom returns the digest of the snapshot that a row of tables.Foundings names, or "".
func recoveredFrom(value []byte) string {
	var row tables.Founding
	err := json.Unmarshal(value, &row)
	if err != nil {
		return ""
	}
	statement, err := founding.Parse(row.Statement)
	if err != nil || statement.Previous == nil {
		return ""
	}
	return statement.Previous.Snapshot
}

// statementIn returns the write of a founding statement in an entry. It is empty if the entry has none.
func statementIn(e *ledger.Entry) kv.MapWrites {
	maps, _ := kv.DecodeDomain(e.PublicMaps, true) // an entry that cannot be read records nothing
	for _, m := range maps {
		if m.Name == tables.Foundings {
			return m
		}
	}
	return kv.MapWrites{}
}

// rebuilt checks, without the ledger, that the transaction of a receipt records a snapshot.
// The claims alone do not prove this, because an application may let its users choose
// claims. But with the ledger secrets, the whole entry of such a transaction can be
// computed again, except for its flags. rebuilt compares its digest.
func rebuilt(chain *secrets.Chain, proved receipt.Result, e Entry) error {
	secret, err := chain.At(proved.TxID.SeqNo)
	if err != nil {
		return err
	}
	ws, err := e.Record()
	if err != nil {
		return err
	}
	commitEvidence := sha256.Sum256(secret.CommitEvidence(nil, proved.TxID))
	public := ledger.AppendPublicHeader(nil, proved.TxID.SeqNo, e.Digest, commitEvidence)
	public = kv.AppendDomain(public, ws, true)
	iv := ledger.IV(proved.TxID)
	tag := secret.SealInPlace(iv, make([]byte, 0, secrets.TagSize), public)
	for flags := range byte(ledger.FlagForceChunkAfter|ledger.FlagForceChunkBefore) + 1 {
		if sha256.Sum256(ledger.Build(flags, tag, iv, public, nil)) == proved.WriteSetDigest {
			return nil
		}
	}
	return fmt.Errorf("transaction %s does more than record the snapshot", proved.TxID)
}

// sameSecret replaces rebuilt for snapshots of CCF 7. Their evidence also records the time, so
// its entry cannot be computed again. sameSecret reports whether the ledger secret of the
// snapshot at seqno was still in use at the receipt's transaction. Then the snapshot's tag proves
// that its writer knew this secret: a user who chooses claims cannot make the tag, not even with a
// secret that was replaced earlier. Holders of enough recovery shares can.
func sameSecret(chain *secrets.Chain, seqno synod.SeqNo, id synod.TxID, commitEvidence string) bool {
	secret, err := chain.At(seqno)
	return err == nil && string(secret.CommitEvidence(nil, id)) == commitEvidence
}

// evident checks that the entry of a receipt records the snapshot at seqno.
func evident(raw []byte, proved receipt.Result, seqno synod.SeqNo) error {
	if sha256.Sum256(raw) != proved.WriteSetDigest {
		return errors.New("the ledger's entry does not match the receipt")
	}
	e, err := ledger.ParseEntry(raw)
	if err != nil {
		return err
	}
	maps, err := kv.DecodeDomain(e.PublicMaps, true)
	if err != nil {
		return err
	}
	for _, m := range maps {
		if m.Name != tables.Snapshots || len(m.Writes) != 1 {
			continue
		}
		var row tables.SnapshotEvidence
		if err := json.Unmarshal(m.Writes[0].Value, &row); err != nil {
			return fmt.Errorf("record of transaction %s: %w", e.TxID, err)
		}
		if row.Hash != hex.EncodeToString(proved.ClaimsDigest[:]) || row.Version != seqno {
			return fmt.Errorf("transaction %s records the snapshot at %d", e.TxID, row.Version)
		}
		return nil
	}
	return fmt.Errorf("transaction %s does not record a snapshot", e.TxID)
}
