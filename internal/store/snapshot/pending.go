package snapshot

import (
	"context"
	"errors"
	"fmt"

	"synod"
	"synod/internal/store/ledger"
	"synod/receipt"
)

// Pending is a snapshot on disk that has no receipt yet. It belongs to one goroutine.
// Either Complete succeeds or Discard must be called.
type Pending struct {
	Entry
	dir  *Dir
	file ledger.File // nil once closed
	path string      // "" once there is nothing to remove
	name ledger.SnapshotName
}

// Write writes the snapshot of a state to disk, without a receipt and under a temporary
// name. Its time depends on the size of the state. Writers of the store do not wait for it.
// After an error, of the disk or of ctx, no file is left.
func (d *Dir) Write(ctx context.Context, st State) (*Pending, error) {
	at := st.Tx.ReadVersion()
	if at.IsZero() || uint64(at.View) != uint64(len(st.ViewStarts)) {
		return nil, fmt.Errorf("%w: a view history of %d views at %s", ErrInconsistent, len(st.ViewStarts), at)
	}
	path := d.path(ledger.SnapshotName{SeqNo: at.SeqNo}.String() + partialSuffix)
	f, err := d.cfg.FS.Create(path)
	if err != nil {
		return nil, ioError("create", path, err)
	}
	p := &Pending{dir: d, file: f, path: path}
	if p.Entry, err = write(ctx, f, st); err != nil {
		err = fmt.Errorf("write %s: %w", path, err)
	} else if err = f.Sync(); err != nil {
		err = ioError("sync", path, err)
	}
	if err != nil {
		return nil, errors.Join(err, p.Discard())
	}
	return p, nil
}

// Recorded sets the transaction that records the digest, evidence, and renames the file
// accordingly. If that transaction is rolled back and replaced, call Recorded again.
func (p *Pending) Recorded(evidence synod.SeqNo) error {
	if evidence <= p.SeqNo {
		return fmt.Errorf("%w: %d is not after the snapshot at %d", ErrEvidence, evidence, p.SeqNo)
	}
	name := ledger.SnapshotName{SeqNo: p.SeqNo, Evidence: evidence}
	path := p.dir.path(name.String())
	if err := p.dir.cfg.FS.Rename(p.path, path); err != nil {
		return ioError("rename", p.path, err)
	}
	p.path, p.name = path, name
	return nil
}

// Complete appends the JSON or COSE receipt of the evidence transaction. When the whole file is
// on disk, it gets its final name. If a file with this name already exists, the existing file
// stays. After an error, the caller must still call Discard.
func (p *Pending) Complete(text []byte) (ledger.SnapshotName, error) {
	name := p.name
	name.Committed = true
	if err := p.vouches(text); err != nil {
		return name, err
	}
	if size, err := p.dir.size(p.dir.path(name.String())); err == nil && size > 0 {
		return name, p.Discard()
	}
	if _, err := p.file.WriteAt(text, p.Size); err != nil {
		return name, ioError("write", p.path, err)
	}
	if err := p.file.Sync(); err != nil {
		return name, ioError("sync", p.path, err)
	}
	if err := p.dir.publish(p.path, name); err != nil {
		return name, err
	}
	p.path = ""
	return name, p.Discard()
}

// vouches checks that a receipt belongs to the evidence of this snapshot. It does not check
// the signer, because the receipt comes from this node.
func (p *Pending) vouches(text []byte) error {
	leaf, err := leafOf(text)
	switch {
	case err != nil:
		return err
	case p.name.Evidence == 0:
		return fmt.Errorf("%w: it was not recorded yet", ErrEvidence)
	case leaf == nil:
		return ErrSignatureReceipt
	case leaf.ClaimsDigest != p.Digest:
		return ErrDigest
	}
	id, err := leaf.TxID()
	if err == nil && id.SeqNo != p.name.Evidence {
		err = fmt.Errorf("%w: the receipt is for %s, but the evidence is at %d", ErrEvidence, id, p.name.Evidence)
	}
	return err
}

// leafOf returns the leaf of a JSON or COSE receipt, or nil for that of a signature transaction.
func leafOf(text []byte) (*receipt.LeafComponents, error) {
	if len(text) > 0 && text[0] == coseSign1 {
		rec, err := receipt.ParseCOSE(text)
		if err != nil {
			return nil, err
		}
		return &rec.Proofs[0].LeafComponents, nil
	}
	rec, err := receipt.Parse(text)
	if err != nil {
		return nil, err
	}
	return rec.LeafComponents, nil
}

// Discard removes the file, unless Complete succeeded. It is safe to call several times.
func (p *Pending) Discard() error {
	var err error
	if p.file != nil {
		err = p.file.Close()
		p.file = nil
	}
	if p.path != "" {
		err = errors.Join(err, p.dir.remove(p.path))
		p.path = ""
	}
	return err
}

// publish gives a complete file on disk its final name.
func (d *Dir) publish(path string, name ledger.SnapshotName) error {
	if err := d.cfg.FS.Rename(path, d.path(name.String())); err != nil {
		return ioError("rename", path, err)
	}
	if err := d.cfg.FS.SyncDir(d.cfg.Main); err != nil {
		return ioError("sync", d.cfg.Main, err)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.own[name] = true
	return nil
}
