package check

import (
	"crypto/ecdsa"
	"fmt"

	"synod"
	"synod/internal/crypto/merkle"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// Error names an entry that failed verification, and the reason.
type Error struct {
	TxID   synod.TxID // ID in the entry itself
	Since  synod.TxID // last verified signature: the entries after it are uncertain too
	Reason string
	File   string // set by the reader of the files
	Offset int64  // position of the entry in File, in bytes
}

// Error returns the place and the reason.
func (e *Error) Error() string {
	s := fmt.Sprintf("transaction %s: %s", e.TxID, e.Reason)
	if e.File != "" {
		s = fmt.Sprintf("%s: offset %d: %s", e.File, e.Offset, s)
	}
	return s
}

// Hint returns which entries are affected, and what to do.
func (e *Error) Hint() string {
	if e.Since.View == 0 {
		return fmt.Sprintf("no valid signature comes before it: compare entries %d to %d with another copy", e.Since.SeqNo+1, e.TxID.SeqNo)
	}
	return fmt.Sprintf("the ledger is consistent up to %s: restore entries %d to %d from another copy, or recover from %s",
		e.Since, e.Since.SeqNo+1, e.TxID.SeqNo, e.Since)
}

// Verifier replays the entries of a ledger in order. It starts with seqno 1 or after a
// trusted state.
type Verifier struct {
	tree   *merkle.Tree
	hold   synod.SeqNo // leaves from here on stay in the tree; 0: only the last leavesKept
	last   synod.TxID
	signed synod.TxID // last signature added
	state  state
	cert   struct { // from the previous signature, because the next one usually has the same
		pem string
		key *ecdsa.PublicKey
	}

	unchecked Unchecked
}

// NewVerifier returns a verifier that starts with the first entry of a ledger.
func NewVerifier() *Verifier {
	return &Verifier{tree: merkle.New(), state: newState()}
}

// NewVerifierAfter returns a verifier that starts after the signature transaction id, with
// a trusted state from a verified snapshot. tree covers all entries up to id. The verifier
// owns tree from now on.
func NewVerifierAfter(id synod.TxID, tree *merkle.Tree, state tables.Reader) (*Verifier, error) {
	v := &Verifier{tree: tree, last: id, signed: id, state: newState()}
	if err := v.state.load(id, state); err != nil {
		return nil, fmt.Errorf("the state at %s: %w", id, err)
	}
	v.unchecked.countState(state)
	return v, nil
}

// Hold keeps the leaves from this seqno on in the tree, so that Back can return to them.
func (v *Verifier) Hold(from synod.SeqNo) { v.hold = from }

// Back stops the verifier and returns its tree as it was after the entry to. This entry
// must not be before the seqno passed to Hold.
func (v *Verifier) Back(to synod.SeqNo) (*merkle.Tree, error) {
	err := v.tree.RetractTo(uint64(to))
	return v.tree, err
}

// Last returns the last added entry.
func (v *Verifier) Last() synod.TxID { return v.last }

// leavesKept is the number of leaves before the last signature that stay in the tree.
const leavesKept = 1024

// Root returns the root of the tree over all added entries.
func (v *Verifier) Root() merkle.Hash { return v.tree.Root() }

// Flush frees the memory of the leaves so far, for a caller that does not use Back.
func (v *Verifier) Flush() { v.tree.FlushTo(uint64(v.last.SeqNo)) }

// Services returns the identities that the entries so far name, whether they have signed or not. Later entries
// change the last element, and no other.
func (v *Verifier) Services() []Service { return v.state.services }

// Unchecked counts what the entries so far, and the state before them, have of a second identity.
func (v *Verifier) Unchecked() Unchecked { return v.unchecked }

// Add replays the next entry. For a signature transaction it has already compared the root,
// and returns a Check that verifies the signatures. The caller can run the Check at any
// time and on any goroutine. The error is an *Error without a file name. After an error,
// the verifier cannot be used any more.
func (v *Verifier) Add(e *ledger.Entry) (*Check, error) { return v.AddDecoded(Decode(e)) }

// AddDecoded does the same as Add, for an entry that is already decoded.
func (v *Verifier) AddDecoded(d *Decoded) (*Check, error) {
	check, err := v.add(d)
	if err != nil {
		return nil, &Error{TxID: d.entry.TxID, Since: v.signed, Reason: err.Error()}
	}
	return check, nil
}

func (v *Verifier) add(d *Decoded) (*Check, error) {
	e := d.entry
	if want := v.last.SeqNo + 1; e.TxID.SeqNo != want {
		return nil, fmt.Errorf("the entry after %s should be number %d", v.last, want)
	}
	if e.TxID.View < v.last.View {
		return nil, fmt.Errorf("the view is lower than in %s before it", v.last)
	}
	if d.fault != nil {
		return nil, d.fault
	}
	var sig signatureWrites
	for _, m := range d.Maps {
		var err error
		switch m.Name {
		case tables.Nodes:
			err = v.state.nodes(m)
		case tables.NodeEndorsedCertificates:
			err = v.state.certificates(m)
		case tables.Service:
			err = v.state.service(e.TxID, m)
		case tables.Signatures, tables.COSESignatures, tables.Tree:
			err = sig.take(m)
		}
		if err != nil {
			return nil, err
		}
		for _, w := range m.Writes {
			v.unchecked.Count(m.Name, w.Key)
		}
	}
	check, err := v.signature(d, &sig)
	if err != nil {
		return nil, err
	}
	v.tree.Append(d.leaf)
	v.last = e.TxID
	if check != nil {
		v.signed = e.TxID
		// Later signatures need only the root, but Back needs some earlier leaves.
		if keep := e.TxID.SeqNo; keep > leavesKept {
			keep -= leavesKept
			if v.hold > 0 {
				keep = min(keep, v.hold)
			}
			v.tree.FlushTo(uint64(keep))
		}
	}
	return check, nil
}
