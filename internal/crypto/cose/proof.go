package cose

import (
	"crypto/sha256"
	"fmt"
	"unicode/utf8"

	"synod/internal/crypto/merkle"
)

const (
	// evidenceMax bounds the commit evidence in a proof, in bytes
	// (CCF: cddl/ccf-merkle-tree-cose-receipt.cddl).
	evidenceMax = 1024

	// pathMax bounds a proof's path, in steps: a tree of 2^64 leaves is no
	// higher.
	pathMax = 64

	proofLeaf = 1
	proofPath = 2
)

// InclusionProof proves that an entry is part of a Merkle root.
type InclusionProof struct {
	WriteSetDigest [32]byte
	CommitEvidence string // "ce:<view>.<seqno>:<hex>", 1 to 1024 bytes
	ClaimsDigest   [32]byte
	Path           merkle.Path // at least one step
}

// Leaf returns the entry's leaf.
func (p InclusionProof) Leaf() merkle.Hash {
	evidence := sha256.Sum256([]byte(p.CommitEvidence))
	b := make([]byte, 0, 96)
	b = append(b, p.WriteSetDigest[:]...)
	b = append(b, evidence[:]...)
	return sha256.Sum256(append(b, p.ClaimsDigest[:]...))
}

// Root returns the root that the proof leads to.
func (p InclusionProof) Root() merkle.Hash { return p.Path.Root(p.Leaf()) }

// Encode returns the proof as CBOR (CCF: src/node/historical_queries_adapter.cpp).
func (p InclusionProof) Encode() []byte {
	b := make([]byte, 0, 256+36*len(p.Path))
	b = appendMap(b, 2)
	b = appendInt(b, proofLeaf)
	b = appendArray(b, 3)
	b = appendBytes(b, p.WriteSetDigest[:])
	b = appendText(b, p.CommitEvidence)
	b = appendBytes(b, p.ClaimsDigest[:])
	b = appendInt(b, proofPath)
	b = appendArray(b, len(p.Path))
	for _, s := range p.Path {
		b = appendArray(b, 2)
		b = appendBool(b, s.Left)
		b = appendBytes(b, s.Hash[:])
	}
	return b
}

// ParseInclusionProof reads a proof in the exact form that Encode writes. Errors wrap
// ErrMalformed.
func ParseInclusionProof(b []byte) (InclusionProof, error) {
	p, err := parseInclusionProof(&reader{b})
	if err != nil {
		return InclusionProof{}, fmt.Errorf("inclusion proof: %w", err)
	}
	return p, nil
}

func parseInclusionProof(r *reader) (p InclusionProof, err error) {
	if err := r.count(majorMap, 2, "proof"); err != nil {
		return p, err
	}
	if err := r.key(proofLeaf); err != nil {
		return p, err
	}
	if err := r.count(majorArray, 3, "leaf"); err != nil {
		return p, err
	}
	if p.WriteSetDigest, err = r.hash("write set digest"); err != nil {
		return p, err
	}
	if p.CommitEvidence, err = r.evidence(); err != nil {
		return p, err
	}
	if p.ClaimsDigest, err = r.hash("claims digest"); err != nil {
		return p, err
	}
	p.Path, err = r.path()
	return p, err
}

// path reads the rest of a proof of either type: the key of its path, and the steps.
func (r *reader) path() (merkle.Path, error) {
	err := r.key(proofPath)
	if err != nil {
		return nil, err
	}
	steps, err := r.expect(majorArray, "path")
	if err != nil {
		return nil, err
	}
	if steps == 0 || steps > pathMax {
		return nil, malformed("path of %d steps", steps)
	}
	path := make(merkle.Path, steps)
	for i := range path {
		err = r.count(majorArray, 2, "step")
		if err != nil {
			return nil, err
		}
		path[i].Left, err = r.bool("side")
		if err != nil {
			return nil, err
		}
		path[i].Hash, err = r.hash("sibling")
		if err != nil {
			return nil, err
		}
	}
	return path, r.end()
}

func (r *reader) count(major byte, want uint64, what string) error {
	n, err := r.expect(major, what)
	if err == nil && n != want {
		err = malformed("%s of %d items, want %d", what, n, want)
	}
	return err
}

func (r *reader) key(want uint64) error {
	got, err := r.expect(majorUint, "key")
	if err == nil && got != want {
		err = malformed("key %d, want %d", got, want)
	}
	return err
}

func (r *reader) hash(what string) (h merkle.Hash, err error) {
	b, err := r.bytes(what)
	if err == nil && len(b) != len(h) {
		err = malformed("%s of %d bytes", what, len(b))
	}
	copy(h[:], b)
	return h, err
}

func (r *reader) evidence() (string, error) {
	n, err := r.expect(majorText, "commit evidence")
	if err != nil {
		return "", err
	}
	if n == 0 || n > evidenceMax {
		return "", malformed("commit evidence of %d bytes", n)
	}
	b, err := r.take(n)
	if err == nil && !utf8.Valid(b) {
		err = malformed("commit evidence is not UTF-8")
	}
	return string(b), err
}

func (r *reader) bool(what string) (bool, error) {
	n, err := r.expect(majorSimple, what)
	if err == nil && n != 20 && n != 21 {
		err = malformed("%s is not a boolean", what)
	}
	return n == 21, err
}

// Receipt returns a COSE receipt: the service's signature over the root, with the proof in
// the unprotected header. The protected header, the payload and the signature are copied
// unchanged (CCF: src/crypto/cose.cpp).
func Receipt(ledgerSignature []byte, proof InclusionProof) ([]byte, error) {
	_, m, err := ParseLedgerSignature(ledgerSignature)
	if err != nil {
		return nil, err
	}
	encoded := proof.Encode()
	u := appendMap(make([]byte, 0, len(encoded)+16), 1)
	u = appendInt(u, labelVDP)
	u = appendMap(u, 1)
	u = appendInt(u, inclusionProofs)
	u = appendArray(u, 1)
	u = appendBytes(u, encoded)
	return appendMessage(make([]byte, 0, len(ledgerSignature)+len(u)), m.Protected, u, nil, m.Signature), nil
}

// WithoutProofs returns the ledger signature that a receipt was made from.
func (m *Message) WithoutProofs() []byte {
	return appendMessage(nil, m.Protected, emptyMap(), nil, m.Signature)
}
