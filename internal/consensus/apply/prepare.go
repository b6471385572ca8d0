package apply

import (
	"encoding/binary"
	"errors"
	"fmt"

	"synod"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
	"synod/internal/store/tree"
)

// Prepared is an executed transaction. The layout of its ledger entry is complete, so that
// ordering only adds the data that depends on its position.
type Prepared struct {
	// ByUser marks a write to the application, unlike those of governance and of the node.
	ByUser bool

	tx      *kv.Tx
	ws      *kv.WriteSet
	claims  [32]byte
	frame   frame
	refused error // reason why it cannot be ordered; it then has no entry
}

// frame is an entry before its encryption: the header, the tag, the initialisation vector,
// the public domain, the private domain in plain text, and room for a tag.
type frame struct {
	buf     []byte
	private int // offset of the private domain
}

// Offsets in the public domain of an entry of type 4, from the entry's start
// (CCF: src/kv/serialised_entry_format.h).
const (
	seqnoAt    = ledger.PublicAt + 1
	claimsAt   = seqnoAt + 8
	evidenceAt = claimsAt + 32
	mapsAt     = evidenceAt + 32 + 8
)

// EntryMax is the maximum size of one transaction's ledger entry, in bytes. It equals CCF's
// largest message (CCF: memory.max_msg_size).
const EntryMax = 64 << 20

// ErrRefused is wrapped by every error for a transaction that must not be ordered, because
// its entry could stop other nodes, break a recovery, or make the ledger unverifiable.
var ErrRefused = errors.New("the transaction is refused")

// ErrTooLarge is wrapped by the error for a transaction that writes more than one entry can
// hold.
var ErrTooLarge = errors.New("too large")

// tooLarge is the error for a transaction with this number of bytes.
type tooLarge int

func (size tooLarge) Error() string {
	return fmt.Sprintf("the transaction writes %d bytes; the maximum is %d", int(size), EntryMax)
}

func (tooLarge) Is(target error) bool { return target == ErrTooLarge } //nolint:errorlint // errors.Is unwraps

// refusal is an error that wraps ErrRefused, but does not have its text.
type refusal struct{ error }

func refused(why error) error { return refusal{why} }

// Unwrap makes errors.Is(err, ErrRefused) true.
func (r refusal) Unwrap() []error { return []error{r.error, ErrRefused} }

// Size returns the size of the ledger entry in bytes, or 0 if the transaction is refused.
func (p *Prepared) Size() int { return len(p.frame.buf) }

// Refused returns why the transaction cannot be ordered, or nil. The error wraps
// ErrRefused.
func (p *Prepared) Refused() error { return p.refused }

// Prepare encodes the writes of a transaction, which must have at least one write. The
// caller may release the transaction when the entry is ordered. Prepare runs on the
// goroutine that executed the transaction.
func Prepare(tx *kv.Tx, claims [32]byte) *Prepared {
	ws := tx.WriteSet()
	if err := check(ws); err != nil {
		return &Prepared{tx: tx, ws: ws, refused: err}
	}
	return &Prepared{tx: tx, ws: ws, claims: claims, frame: layOut(ws, claims)}
}

// replace gives the transaction other writes.
func (p *Prepared) replace(ws *kv.WriteSet) error {
	if err := check(ws); err != nil {
		return err
	}
	p.ws, p.frame = ws, layOut(ws, p.claims)
	return nil
}

// check refuses writes that other nodes, a recovery, a snapshot or readers of the ledger
// could not process. Receive accepts every entry that passes this check.
func check(ws *kv.WriteSet) error {
	if size := ws.EncodedSize() + mapsAt + secrets.TagSize; size > EntryMax {
		return refused(tooLarge(size))
	}
	for i := range ws.Maps {
		name := ws.Maps[i].Name
		if err := kv.CheckName(name); err != nil {
			return refused(err)
		}
		if tree.OfSignatures(name) {
			return refused(fmt.Errorf("the map %s is reserved for signatures", name))
		}
	}
	return nil
}

// WriteSet returns the writes of the transaction.
func (p *Prepared) WriteSet() *kv.WriteSet { return p.ws }

// Check returns kv.ErrConflict if a value that the transaction has read has changed.
func (p *Prepared) Check(store *kv.Store) error { return store.Check(p.tx) }

// Release releases the transaction.
func (p *Prepared) Release() { p.tx.Release() }

func layOut(ws *kv.WriteSet, claims [32]byte) frame {
	buf := make([]byte, mapsAt, mapsAt+ws.EncodedSize()+secrets.TagSize)
	buf[ledger.PublicAt] = byte(ledger.TypeWriteSetWithCommitEvidenceAndClaims)
	copy(buf[claimsAt:], claims[:])
	buf = kv.AppendDomain(buf, ws, true)
	private := len(buf)
	binary.LittleEndian.PutUint64(buf[ledger.LengthAt:], uint64(private-ledger.PublicAt)) //nolint:gosec // a size is not negative
	if ws.HasPrivate() {
		buf = kv.AppendDomain(buf, ws, false)
	}
	ledger.PutHeader(buf, 0, len(buf)-ledger.HeaderSize)
	return frame{buf: buf, private: private}
}

// place sets the entry's position and the digest of its commit evidence.
func (f *frame) place(id synod.TxID, flags byte, evidence [32]byte) {
	buf := f.buf
	ledger.PutHeader(buf, flags, len(buf)-ledger.HeaderSize)
	binary.LittleEndian.PutUint64(buf[seqnoAt:], uint64(id.SeqNo))
	copy(buf[evidenceAt:], evidence[:])
}

// seal encrypts the private domain in place and returns the entry.
func (f *frame) seal(secret *secrets.Secret, id synod.TxID) []byte {
	iv := secrets.IV(id, false)
	tag := secret.SealInPlace(iv, f.buf[f.private:], f.buf[ledger.PublicAt:f.private])
	copy(f.buf[ledger.TagAt:], tag[:])
	copy(f.buf[ledger.IVAt:], iv[:])
	return f.buf
}
