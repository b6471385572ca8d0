package receipt

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"

	"synod/internal/crypto/merkle"
)

// ConsistencyProof connects two signed roots of different sizes. It is the proof of RFC 9162,
// section 2.1.4, with CCF's hashing, and it never omits its first hash. Its JSON is an array of hex.
type ConsistencyProof [][32]byte

// MarshalJSON writes an array, also for a nil proof.
func (p ConsistencyProof) MarshalJSON() ([]byte, error) {
	list := make([]string, len(p))
	for i := range p {
		list[i] = hex.EncodeToString(p[i][:])
	}
	return json.Marshal(list)
}

// UnmarshalJSON reads at most 65 hashes. The error wraps ErrMalformed.
func (p *ConsistencyProof) UnmarshalJSON(b []byte) error {
	proof, err := parseConsistency(b)
	if err != nil {
		return malformed("consistency proof: %w", err)
	}
	*p = proof
	return nil
}

func parseConsistency(v json.RawMessage) (ConsistencyProof, error) {
	list, err := parseArray(v, merkle.ConsistencyMax)
	if err != nil {
		return nil, err
	}
	proof := make(ConsistencyProof, len(list))
	for i, item := range list {
		if proof[i], err = parseHex(item); err != nil {
			return nil, fmt.Errorf("hash %d: %w", i, err)
		}
	}
	return proof, nil
}

// Consistent checks that the longer of two histories extends the shorter one. The roots may
// come in either order; for equal sizes the proof is empty. The caller must have verified
// both signatures. ErrFork means that the proof shows two histories. ErrBadProof means that it
// shows nothing.
func Consistent(a, b *SignedRoot, p ConsistencyProof) error {
	if a.TxID.SeqNo > b.TxID.SeqNo {
		a, b = b, a
	}
	older, newer, ok := b.Root, b.Root, len(p) == 0
	if a.TxID.SeqNo != b.TxID.SeqNo {
		older, newer, ok = merkle.Consistency(p).Roots(uint64(a.TxID.SeqNo), uint64(b.TxID.SeqNo))
	}
	switch {
	case !ok:
		return fmt.Errorf("%w: %d hashes are not a proof between %s and %s", ErrBadProof, len(p), a.TxID, b.TxID)
	case newer != b.Root:
		return fmt.Errorf("%w: it does not lead to the root of %s", ErrBadProof, b.TxID)
	case older != a.Root:
		return fmt.Errorf("%w: the root of %s does not extend the root of %s", ErrFork, b.TxID, a.TxID)
	}
	return nil
}

// Fork is the evidence that one service key has signed two histories.
type Fork struct {
	Older, Newer *SignedRoot
	Proof        ConsistencyProof // in the history of Newer
}

// ParseFork reads a fork file, as strictly as Parse reads a receipt. It verifies nothing. The
// error wraps ErrMalformed.
func ParseFork(b []byte) (*Fork, error) {
	f := &Fork{}
	err := document(b, map[string]func(json.RawMessage) error{
		"older": func(v json.RawMessage) (err error) { f.Older, err = ParseRoot(v); return err },
		"newer": func(v json.RawMessage) (err error) { f.Newer, err = ParseRoot(v); return err },
		"proof": func(v json.RawMessage) (err error) { f.Proof, err = parseConsistency(v); return err },
	})
	if errors.Is(err, ErrMalformed) {
		return nil, err
	}
	if err != nil {
		return nil, malformed("fork: %w", err)
	}
	return f, nil
}

// MarshalJSON writes the fork file.
func (f Fork) MarshalJSON() ([]byte, error) {
	return json.Marshal(struct {
		Version int              `json:"version"`
		Older   *SignedRoot      `json:"older"`
		Newer   *SignedRoot      `json:"newer"`
		Proof   ConsistencyProof `json:"proof"`
	}{formatVersion, f.Older, f.Newer, f.Proof})
}

// UnmarshalJSON is ParseFork.
func (f *Fork) UnmarshalJSON(b []byte) error {
	parsed, err := ParseFork(b)
	if err == nil {
		*f = *parsed
	}
	return err
}

// Verify returns nil if f proves a fork: one key of the trusted service has signed both
// roots, and the newer one does not extend the older one. If it does, the error is ErrNoFork.
func (f *Fork) Verify(o Options) error {
	if f.Older == nil || f.Newer == nil {
		return malformed("a fork needs two signed roots")
	}
	if err := f.Older.Verify(o); err != nil {
		return fmt.Errorf("older: %w", err)
	}
	if err := f.Newer.Verify(o); err != nil {
		return fmt.Errorf("newer: %w", err)
	}
	switch err := Consistent(f.Older, f.Newer, f.Proof); {
	case err == nil:
		return ErrNoFork
	case !errors.Is(err, ErrFork):
		return err
	}
	return nil
}
