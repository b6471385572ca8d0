package check

import (
	"context"
	"crypto/ecdsa"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"slices"

	"synod"
	"synod/internal/crypto/merkle"
	"synod/internal/store/tables"
)

// checkpointVersion is the format of a Checkpoint (docs/compatibility.md).
const checkpointVersion = 1

// Checkpoint is the result of a verification, from which a later one continues. Nothing authenticates
// it: whoever can change it decides what counts as verified.
//
// It has the verifier's state before the last committed file. So the next run reads that file again, and
// notices another ledger even if no entry was added.
type Checkpoint struct {
	Version int        `json:"version"`
	Through synod.TxID `json:"through"` // the last entry of the last committed file
	Root    []byte     `json:"root"`    // of the tree with that entry

	After          synod.TxID                         `json:"after,omitzero"` // the last entry before that file
	Signed         synod.TxID                         `json:"signed,omitzero"`
	Tree           []byte                             `json:"tree"`
	NodeStatus     map[synod.NodeID]tables.NodeStatus `json:"node_status"`
	NodeKeys       map[synod.NodeID][]byte            `json:"node_keys"` // DER
	Services       []Service                          `json:"services"`
	Views          []synod.TxID                       `json:"views,omitempty"`
	SizeBytes      int64                              `json:"size_bytes"`
	Signatures     uint64                             `json:"signatures"`
	COSESignatures uint64                             `json:"cose_signatures"`
}

// Continue does the same as Directory, but does not read the files that from covers. They need not
// exist. from may be nil. Continue also returns the checkpoint for the next run: nil after an error,
// and from itself if no file is committed, or if no valid signature covers the last committed one.
// If ctx is canceled, its error comes with the checkpoint of the last whole file, if that is signed and after from.
func Continue(ctx context.Context, from *Checkpoint, dirs ...string) (*Report, *Checkpoint, error) {
	d := directory{from: from, next: &Checkpoint{}}
	return d.continued(ctx, dirs)
}

// ContinueSparse is to Continue what Sparse is to Directory.
func ContinueSparse(ctx context.Context, from *Checkpoint, dirs ...string) (*Report, *Checkpoint, error) {
	d := directory{from: from, next: &Checkpoint{}, signatures: signatures{sparse: true}}
	if r, next, err := d.continued(ctx, dirs); ctx.Err() != nil || err == nil && !d.signatures.doubt {
		return r, next, err
	}
	return Continue(ctx, from, dirs...)
}

func (d *directory) continued(ctx context.Context, dirs []string) (*Report, *Checkpoint, error) {
	from := d.from
	r, err := d.run(ctx, dirs)
	signed := !d.next.Through.IsZero() && d.next.Through.SeqNo <= d.signatures.good.SeqNo
	switch {
	case errors.Is(err, context.Canceled) && signed && (from == nil || d.next.Through.SeqNo > from.Through.SeqNo):
		return r, d.next, err
	case err != nil:
		return r, nil, err
	case from != nil && r.Last.SeqNo < from.Through.SeqNo:
		return r, nil, &Error{TxID: r.Last, Since: r.Good, Reason: fmt.Sprintf("the ledger ends here, but it went on to %s at the checkpoint", from.Through)}
	case !signed:
		return r, from, nil
	}
	return r, d.next, nil
}

// committed reads a committed file, and records the checkpoint around it.
func (d *directory) committed(c *Chunk, last bool) error {
	v := d.verifier
	tree, err := v.tree.Serialise(uint64(v.last.SeqNo), uint64(v.last.SeqNo))
	if err != nil {
		return err
	}
	next := &Checkpoint{
		Version: checkpointVersion, After: v.last, Signed: v.signed, Tree: tree,
		NodeStatus: maps.Clone(v.state.nodeStatus), NodeKeys: map[synod.NodeID][]byte{}, Services: slices.Clone(v.state.services),
		SizeBytes: d.report.SizeBytes, Signatures: v.signatures, COSESignatures: v.coseSignatures, Views: slices.Clip(d.report.Views),
	}
	for id, key := range v.state.nodeKey {
		if next.NodeKeys[id], err = x509.MarshalPKIXPublicKey(key); err != nil {
			return err
		}
	}
	if err := d.chunk(c, last); err != nil {
		return err
	}
	root := v.tree.Root()
	next.Through, next.Root, d.next = v.last, root[:], next
	return nil
}

// ErrNotContinued means that a ledger lacks the file with which a checkpoint continues.
var ErrNotContinued = errors.New("a file is missing, or the ledger was rolled back or replaced")

// resume replaces the run's verifier with that of its checkpoint, and drops the files before it.
func (d *directory) resume() (err error) {
	if d.verifier, err = d.from.verifier(); err != nil {
		return fmt.Errorf("the checkpoint is unusable: %w", err)
	}
	r := d.report
	i := slices.IndexFunc(r.Chunks, func(c Chunk) bool { return c.First == d.from.After.SeqNo+1 })
	if i < 0 {
		return fmt.Errorf("the checkpoint continues with entry %d, and no file begins there: %w", d.from.After.SeqNo+1, ErrNotContinued)
	}
	r.Chunks, r.After, r.SizeBytes, r.Views = r.Chunks[i:], d.from.After, d.from.SizeBytes, slices.Clip(d.from.Views)
	return nil
}

func (c *Checkpoint) verifier() (*Verifier, error) {
	if c.Version != checkpointVersion {
		return nil, fmt.Errorf("its version is %d, want %d", c.Version, checkpointVersion)
	}
	tree, err := merkle.Deserialise(c.Tree)
	if err != nil {
		return nil, err
	}
	if tree.MaxIndex() != uint64(c.After.SeqNo) || c.Through.SeqNo <= c.After.SeqNo {
		return nil, errors.New("its tree and its transactions do not agree")
	}
	v := &Verifier{
		tree: tree, last: c.After, signed: c.Signed, state: newState(),
		entries: uint64(c.After.SeqNo), signatures: c.Signatures, coseSignatures: c.COSESignatures,
	}
	maps.Copy(v.state.nodeStatus, c.NodeStatus)
	for id, der := range c.NodeKeys {
		key, err := x509.ParsePKIXPublicKey(der)
		if v.state.nodeKey[id], _ = key.(*ecdsa.PublicKey); err != nil || v.state.nodeKey[id] == nil {
			return nil, fmt.Errorf("node %s has no ECDSA key", id)
		}
	}
	if v.state.services = slices.Clone(c.Services); len(c.Services) > 0 {
		current := c.Services[len(c.Services)-1]
		v.state.status = current.Status
		v.state.serviceKey, err = certificateKey([]byte(current.Certificate))
	}
	return v, err
}

// agrees returns an error if the verifier has come to the checkpoint's end with other entries.
func (c *Checkpoint) agrees(v *Verifier, file string, offset int64) error {
	if c == nil || v.last.SeqNo != c.Through.SeqNo {
		return nil
	}
	if root := v.tree.Root(); !slices.Equal(root[:], c.Root) {
		return &Error{TxID: v.last, Since: c.After, File: file, Offset: offset, Reason: "these are not the entries that the checkpoint has verified"}
	}
	return nil
}
