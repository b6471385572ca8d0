package apply

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"synod"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
	"synod/internal/store/tree"
)

// Received is an entry that another node ordered, or that was read from disk. It is
// checked, decrypted and in the tree, but not in the store.
type Received struct {
	ID       synod.TxID
	WriteSet *kv.WriteSet
	Size     int // size of the entry in bytes
	// Signature is set for a signature transaction. Its root matches the tree. Its two
	// signatures are not verified yet.
	Signature *tree.Signature
}

// Receive adds the next entry of the log to the tree. It decrypts the entry with the ledger
// secret for its seqno, and checks the tag, the commit evidence and, for a signature, the
// root. The store does not change until Install, once the entry is committed. After an
// error nothing has changed.
func (m *Machine) Receive(raw []byte) (*Received, error) {
	o := &Opened{}
	m.Open(o, raw)
	return m.Take(o)
}

// Opened is an entry that is parsed, decrypted and hashed, but not added yet.
type Opened struct {
	Entry  *ledger.Entry // nil if the bytes are not an entry
	parsed ledger.Entry
	secret *secrets.Secret // the secret that decrypted it; nil if there was none
	rec    Received
	leaf   [32]byte
	err    error
}

// Err returns why Open has refused the entry, or nil.
func (o *Opened) Err() error { return o.err }

// Open does the part of Receive that does not depend on other entries, which is most of the
// work. It overwrites o, and with it what Take has returned for o. It is safe for concurrent use.
func (m *Machine) Open(o *Opened, raw []byte) {
	*o = Opened{}
	if o.err = o.parsed.Parse(raw); o.err != nil {
		return
	}
	o.Entry, o.rec = &o.parsed, Received{ID: o.parsed.TxID, Size: len(raw)}
	if o.secret, o.err = m.open(o.Entry, &o.rec); o.err != nil {
		o.err = fmt.Errorf("entry %s: %w", o.Entry.TxID, o.err)
		return
	}
	o.leaf = o.Entry.Leaf()
}

// errSecretLeftOut is the error for private writes that the store would never get. Nothing else shows
// that they are missing: the Merkle root covers only their ciphertext.
var errSecretLeftOut = errors.New("the response to the join request lacked the ledger secret for its private data: join again, through another node")

// Take does the rest of Receive. The entry must be the next one of the log. If the ledger
// secret for its position has changed since Open, Take opens the entry again.
func (m *Machine) Take(o *Opened) (*Received, error) {
	if o.Entry != nil {
		if secret, err := m.secrets.At(o.Entry.TxID.SeqNo); err == nil && secret != o.secret {
			m.Open(o, o.Entry.Raw)
		}
	}
	if o.err != nil {
		return nil, o.err
	}
	e, rec := o.Entry, &o.rec
	if o.secret == nil && len(e.Cipher) > 0 && !m.hidden {
		return nil, fmt.Errorf("entry %s: %w", e.TxID, errSecretLeftOut)
	}
	if e.TxID.SeqNo >= m.origin {
		var err error
		if rec.Signature, err = tree.Read(rec.ID, rec.WriteSet, m.Tree.Root); err == nil {
			err = m.takeSecrets(rec.ID, rec.WriteSet)
		}
		if err != nil {
			return nil, fmt.Errorf("entry %s: %w", e.TxID, err)
		}
	}
	m.Tree.Append(o.leaf)
	if m.OnReceive != nil {
		m.OnReceive(rec.ID, rec.WriteSet)
	}
	// The primary has decided: a signature with a snapshot ends its chunk.
	if rec.Signature != nil && e.Flags&ledger.FlagForceChunkAfter != 0 {
		m.snapshots.signed(rec.ID.SeqNo, true)
	}
	// Otherwise a service whose primary changes often would never grow enough for a snapshot.
	m.snapshots.grown += int64(len(e.Raw))
	m.chunks.added(rec.ID.SeqNo, len(e.Raw), e.Flags&ledger.FlagForceChunkBefore != 0, e.Flags&ledger.FlagForceChunkAfter != 0, false)
	return rec, nil
}

// open decodes the writes of an entry into rec. It decrypts them if the ledger secret for its
// position is known. Otherwise it decodes only the public writes.
func (m *Machine) open(e *ledger.Entry, rec *Received) (*secrets.Secret, error) {
	if e.TxID.SeqNo < m.origin {
		return m.openPast(e, rec)
	}
	if e.Type != ledger.TypeWriteSetWithCommitEvidenceAndClaims {
		return nil, fmt.Errorf("obsolete entry type %d", e.Type)
	}
	secret, err := m.secrets.At(e.TxID.SeqNo)
	if err != nil {
		return nil, err
	}
	var text [evidenceSize]byte
	if sha256.Sum256(secret.CommitEvidence(text[:0], e.TxID)) != e.Evidence {
		return secret, errors.New("the commit evidence does not match this service's ledger secret")
	}
	rec.WriteSet, err = Open(e, secret)
	return secret, err
}

// evidenceSize is the size of a buffer for any commit evidence, in bytes.
const evidenceSize = 128

// openPast opens an entry of an earlier service, which can have an older format. Signatures
// of this service cover it.
func (m *Machine) openPast(e *ledger.Entry, rec *Received) (*secrets.Secret, error) {
	secret, err := m.secrets.At(e.TxID.SeqNo)
	switch {
	case err == nil:
		rec.WriteSet, err = Open(e, secret)
	case errors.Is(err, secrets.ErrNoSecret):
		var public []kv.MapWrites
		public, err = kv.DecodeDomain(e.PublicMaps, true)
		if err != nil {
			err = fmt.Errorf("public domain: %w", err)
		}
		rec.WriteSet = &kv.WriteSet{Maps: public}
	}
	if err != nil {
		return secret, err
	}
	if e.IsSignature() {
		rec.Signature = &tree.Signature{TxID: e.TxID, WriteSet: rec.WriteSet}
	}
	return secret, nil
}

// Open decrypts an entry with the given ledger secret and decodes its writes, with maps in
// ascending order.
func Open(e *ledger.Entry, secret *secrets.Secret) (*kv.WriteSet, error) {
	private, err := secret.Open(secrets.IV(e.TxID, false), e.Tag, e.Cipher, e.Public)
	if err != nil {
		return nil, err
	}
	maps, err := kv.DecodeDomain(e.PublicMaps, true)
	if err != nil {
		return nil, fmt.Errorf("public domain: %w", err)
	}
	hidden, err := kv.DecodeDomain(private, false)
	if err != nil {
		return nil, fmt.Errorf("private domain: %w", err)
	}
	if len(hidden) > 0 {
		maps = append(hidden, maps...) //nolint:gocritic // no copy for the usual entry, which has only one domain
	}
	slices.SortFunc(maps, func(a, b kv.MapWrites) int {
		if a.Name < b.Name {
			return -1
		}
		return 1 // names differ
	})
	return &kv.WriteSet{Maps: maps}, nil
}

// StoredSecret searches the public maps of an entry for a write to
// historical_encrypted_ledger_secret. Such a write has the ledger secret that a newer one
// replaced. found is false if there is none.
func StoredSecret(publicMaps []byte) (row tables.EncryptedPastSecret, found bool, err error) {
	maps, err := kv.DecodeDomain(publicMaps, true)
	if err != nil {
		return row, false, err
	}
	for _, m := range maps {
		if m.Name == tables.HistoricalLedgerSecret && len(m.Writes) == 1 {
			return row, true, json.Unmarshal(m.Writes[0].Value, &row)
		}
	}
	return row, false, nil
}

// Install adds an entry to the store. The store's tip must be the previous entry.
func (m *Machine) Install(id synod.TxID, ws *kv.WriteSet) {
	if m.hidden {
		m.latest = append(m.latest, placed{id, ws})
		ws = ws.Public()
	}
	if err := m.store.Commit(ws, id); err != nil {
		panic(fmt.Sprintf("apply: install %s: %s", id, err))
	}
}

// Uninstall removes every transaction after id from the store, but keeps their entries in
// the tree, because the log still has them.
func (m *Machine) Uninstall(id synod.TxID) {
	if m.store.Tip().SeqNo > id.SeqNo {
		m.store.Rollback(id)
	}
	for n := len(m.latest); n > 0 && m.latest[n-1].id.SeqNo > id.SeqNo; n = len(m.latest) {
		m.latest = m.latest[:n-1]
	}
}

// Installed returns the newest transaction in the store.
func (m *Machine) Installed() synod.TxID { return m.store.Tip() }

// Configuration returns raft's configuration as the store records it, or nil if it has none.
func (m *Machine) Configuration() ([]byte, error) {
	conf, _, err := ConfigurationIn(m.store)
	return conf, err
}

// ConfigurationIn returns raft's configuration as store records it. ok is false if it has none.
func ConfigurationIn(store *kv.Store) (conf []byte, ok bool, err error) {
	tx := store.Begin()
	defer tx.Release()
	row, ok, err := tables.GetJSON[tables.RaftConfig](tx, tables.Raft, tables.UnitKey())
	return row.ConfState, ok, err
}

// takeSecrets passes new ledger secrets to OnSecrets. They encrypt the entries after this
// one.
func (m *Machine) takeSecrets(id synod.TxID, ws *kv.WriteSet) error {
	if m.OnSecrets == nil {
		return nil
	}
	for _, w := range ws.Maps {
		if w.Name == tables.EncryptedLedgerSecrets {
			return m.OnSecrets(id, ws)
		}
	}
	return nil
}

// InstallSnapshot replaces the state of the store and the tree by a loaded one. This is the state
// after a committed signature that is newer than all installed entries. Entries that were
// received but not installed are removed from the tree, with their secrets.
func (m *Machine) InstallSnapshot(loaded *kv.Store, leaves *tree.Tree) {
	at := loaded.Tip().SeqNo
	m.store.Advance(loaded)
	m.Tree.Adopt(leaves)
	m.latest = nil
	m.chunks = chunker{threshold: m.chunks.threshold, lastEnd: at, forced: at, reported: at}
	m.snapshots = schedule{off: m.snapshots.off, every: m.snapshots.every, perFile: m.snapshots.perFile, last: at}
}
