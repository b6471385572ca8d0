package snapshot

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"synod"
	"synod/internal/crypto/cose"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
	"synod/internal/store/tree"
)

// Loaded describes a snapshot that was loaded into a store.
type Loaded struct {
	Proof
	TxID synod.TxID // the signature after which the state was taken
	Tree *tree.Tree // the Merkle tree over all entries up to TxID
}

// Load verifies a snapshot file and loads its state into a store that was never written to.
// If chain is nil, it loads only the public maps. After an error the store cannot be used.
// Apart from the loaded state, it needs memory for the largest value, and 32 bytes for each readBuffer.
//
// A file can change between two calls, for example when the private part is loaded later.
// In this case, set Trust.Digest.
func Load(file io.ReaderAt, size int64, trust Trust, chain *secrets.Chain, store *kv.Store) (*Loaded, error) {
	r, err := open(file, size, trust)
	if err != nil {
		return nil, err
	}
	loader := store.Load()
	l, err := r.load(chain, loader)
	if err != nil {
		return nil, err
	}
	loader.Finish(l.TxID)
	return l, nil
}

// LoadBytes returns how many bytes Load reads of a file. It reads the private maps twice; see authenticate.
func LoadBytes(file io.ReaderAt, size int64, chain *secrets.Chain) int64 {
	head, err := ledger.ReadSnapshotHead(file, size)
	if err != nil || chain == nil { // Load reports the error
		return size
	}
	return size + head.ReceiptAt - head.CipherAt
}

// Check makes the checks of Load, and keeps none of the state.
func Check(file io.ReaderAt, size int64, trust Trust, chain *secrets.Chain) (*Loaded, error) {
	r, err := open(file, size, trust)
	if err != nil {
		return nil, err
	}
	return r.load(chain, nowhere{})
}

// nowhere is a sink that keeps nothing.
type nowhere struct{}

func (nowhere) Map(string, synod.SeqNo) error        { return nil }
func (nowhere) Put(_, _ []byte, _ synod.SeqNo) error { return nil }

// load passes the state to a sink, and checks it.
func (r *reader) load(chain *secrets.Chain, to sink) (_ *Loaded, err error) {
	var secret *secrets.Secret
	if chain != nil {
		if secret, err = chain.At(r.head.SeqNo); err != nil {
			return nil, err
		}
	}
	w := &watcher{to: to}
	failure := r.maps(secret, w)
	if r.fault != nil {
		return nil, r.fault
	}
	// Check this first, because its error is more useful than an error in the maps.
	if err := r.check(chain); err != nil {
		return nil, err
	}
	if failure != nil {
		return nil, failure
	}
	l := &Loaded{Proof: r.proof}
	l.TxID, l.Tree, err = w.position(r.head)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrInconsistent, err)
	}
	return l, nil
}

// maps loads the maps into a store. If secret is nil, it loads only the public maps. It
// always reads the whole entry, because the digest needs it.
func (r *reader) maps(secret *secrets.Secret, to sink) error {
	var opened *secrets.Stream
	hashed := func([]byte) {}
	if secret != nil {
		opened = secret.Stream(ledger.SnapshotIV(r.head.SeqNo))
		opened.AAD(r.public)
		hashed = opened.AAD
	}
	public := r.source(r.head.MapsAt, r.head.CipherAt, hashed)
	failure := (&blocks{src: public, public: true, newest: r.head.SeqNo, to: to}).run()
	if err := public.drain(); err != nil {
		return err
	}
	if opened == nil || failure != nil {
		return errors.Join(failure, r.source(r.head.CipherAt, r.head.ReceiptAt, func([]byte) {}).drain())
	}
	file, err := r.authenticate(opened)
	if err != nil {
		return err
	}
	private := r.source(r.head.CipherAt, r.head.ReceiptAt, secret.Stream(ledger.SnapshotIV(r.head.SeqNo)).Decrypt)
	private.file, private.digest = file, io.Discard
	return (&blocks{src: private, newest: r.head.SeqNo, to: to}).run()
}

// authenticate checks the tag before any private byte is parsed. The host could otherwise change bits of
// lengths and padding, and learn the text from how far the parser gets. The result returns the same ciphertext.
func (r *reader) authenticate(opened *secrets.Stream) (io.ReaderAt, error) {
	file := &unchanged{file: r.file, digests: map[int64][32]byte{}}
	private := r.source(r.head.CipherAt, r.head.ReceiptAt, opened.Decrypt)
	private.file = file
	if private.left() > secrets.StreamMax {
		return nil, fmt.Errorf("%w: %d bytes of private maps", ErrMalformed, private.left())
	}
	if err := private.drain(); err != nil {
		return nil, err
	}
	if err := opened.Verify(r.head.Tag); err != nil {
		return nil, fmt.Errorf("snapshot at %d: %w", r.head.SeqNo, err)
	}
	file.complete = true
	return file, nil
}

// errChanged is the error for a file whose content differs between two reads.
var errChanged = errors.New("the snapshot has changed while it was read: check the disk, and start the node again")

// unchanged is a file that is read twice, in the same pieces. The second time, it returns only the same bytes.
type unchanged struct {
	file     io.ReaderAt
	digests  map[int64][32]byte // of the pieces, by offset
	complete bool               // all pieces were read once
}

// ReadAt implements io.ReaderAt.
func (u *unchanged) ReadAt(p []byte, off int64) (int, error) {
	n, err := u.file.ReadAt(p, off)
	switch digest := sha256.Sum256(p[:n]); {
	case n < len(p):
	case !u.complete:
		u.digests[off] = digest
	case digest != u.digests[off]:
		return 0, errChanged
	}
	return n, err
}

// A watcher passes a snapshot to a store, and records the values that determine its
// position in the ledger.
type watcher struct {
	to                    sink
	mapName               string
	signature, cose, tree []byte
	signed, cosed         synod.SeqNo // transactions of the node's and the service's signatures
}

func (w *watcher) Map(name string, version synod.SeqNo) error {
	w.mapName = name
	return w.to.Map(name, version)
}

func (w *watcher) Put(key, value []byte, version synod.SeqNo) error {
	if bytes.Equal(key, tables.UnitKey()) {
		switch w.mapName {
		case tables.Signatures:
			w.signature, w.signed = bytes.Clone(value), version
		case tables.COSESignatures:
			w.cose, w.cosed = bytes.Clone(value), version
		case tables.Tree:
			w.tree = bytes.Clone(value)
		}
	}
	return w.to.Put(key, value, version)
}

// position returns the ID of the snapshot's signature, and the tree up to it.
func (w *watcher) position(head *ledger.SnapshotHead) (synod.TxID, *tree.Tree, error) {
	id, signedRoot, err := w.lastSignature()
	if err != nil {
		return id, nil, fmt.Errorf("signature record: %w", err)
	}
	if id.SeqNo != head.SeqNo {
		return id, nil, fmt.Errorf("its last signature is at %d, want %d", id.SeqNo, head.SeqNo)
	}
	if n := len(head.ViewStarts); uint64(id.View) != uint64(n) {
		return id, nil, fmt.Errorf("its view history ends in view %d, but its signature is from view %d", n, id.View)
	}
	leaves, err := tree.From(w.tree, head.SeqNo, head.Hash)
	if err != nil {
		return id, nil, fmt.Errorf("tree: %w", err)
	}
	root, err := leaves.RootAt(head.SeqNo - 1)
	if err != nil {
		return id, nil, fmt.Errorf("tree: %w", err)
	}
	if !w.coseOnly() && signedRoot != hex.EncodeToString(root[:]) {
		return id, nil, fmt.Errorf("its tree does not match the signature")
	}
	return id, leaves, nil
}

// coseOnly reports whether only the service made the last signature. The table of the nodes'
// signatures can still have an older one.
func (w *watcher) coseOnly() bool { return w.cosed > w.signed }

// lastSignature returns the ID of the newest signature and its root in hex. A COSE signature
// does not contain its root.
func (w *watcher) lastSignature() (id synod.TxID, root string, err error) {
	if !w.coseOnly() {
		var rec tables.SignatureRecord
		err := json.Unmarshal(w.signature, &rec)
		return synod.TxID{View: rec.View, SeqNo: rec.Seqno}, rec.Root, err
	}
	var envelope tables.Bytes
	if err := json.Unmarshal(w.cose, &envelope); err != nil {
		return id, "", err
	}
	sig, _, err := cose.ParseLedgerSignature(envelope)
	if err != nil {
		return id, "", err
	}
	return sig.TxID, "", nil
}
