package cose

import (
	"fmt"

	"synod/internal/crypto/merkle"
)

// The types of proofs in header 396 (draft-ietf-scitt-receipts-ccf-profile-06).
const (
	inclusionProofs   = int64(-1)
	consistencyProofs = int64(-2)
)

// proofAnchor is the key of the first hash of a consistency proof.
const proofAnchor = 1

// ML-DSA-87, ML-DSA-65 and ML-DSA-44 have the algorithms from algMLDSAFirst to algMLDSALast.
const (
	algMLDSAFirst = -50
	algMLDSALast  = -48
)

// signatureLabels are the headers that hold further signatures: countersignatures (RFC 8152 §4.5,
// RFC 9338) and receipts (RFC 9942).
var signatureLabels = []int64{7, 9, 11, 12, 394}

// InclusionProofs returns the inclusion proofs of a receipt, at least one. Nobody has signed their
// header, so anybody can add to it what a later reader would take for checked. A receipt is therefore
// refused if it has a proof or signature that cannot be checked, or a consistency proof for another
// root. Errors wrap ErrMalformed.
func (m *Message) InclusionProofs() ([]InclusionProof, error) {
	err := m.checkable()
	if err != nil {
		return nil, err
	}
	byType, err := need[map[any]any](m.Unprotected, labelVDP)
	if err != nil {
		return nil, err
	}
	for label := range byType {
		if label != inclusionProofs && label != consistencyProofs {
			return nil, malformed("header %d has proofs of the unknown type %.40q, which cannot be checked", labelVDP, fmt.Sprint(label))
		}
	}
	proofs, err := parseEach(byType[inclusionProofs], "inclusion", ParseInclusionProof)
	if err != nil {
		return nil, err
	}
	list, present := byType[consistencyProofs]
	if !present {
		return proofs, nil
	}
	roots, err := parseEach(list, "consistency", newerRoot)
	if err != nil {
		return nil, err
	}
	signed := proofs[0].Root()
	for i, root := range roots {
		if root != signed {
			return nil, malformed("consistency proof %d does not lead to the root of the inclusion proof", i+1)
		}
	}
	return proofs, nil
}

// checkable refuses signatures that Verify does not check.
func (m *Message) checkable() error {
	if m.Alg >= algMLDSAFirst && m.Alg <= algMLDSALast {
		return malformed("it is signed with ML-DSA (algorithm %d), which Synod cannot check: ask the service without identity_type=PQ", m.Alg)
	}
	for _, label := range signatureLabels {
		_, present := m.Unprotected[label]
		if present {
			return malformed("header %d has a further signature, which Synod cannot check: verify the message as the service issued it", label)
		}
	}
	return nil
}

// parseEach reads the list of the proofs of one type.
func parseEach[T any](value any, kind string, parse func([]byte) (T, error)) ([]T, error) {
	list, _ := value.([]any)
	if len(list) == 0 {
		return nil, malformed("the %s proofs are not a list of at least one proof", kind)
	}
	parsed := make([]T, len(list))
	for i, item := range list {
		encoded, ok := item.([]byte)
		if !ok {
			return nil, malformed("%s proof is a %T, want a byte string", kind, item)
		}
		var err error
		parsed[i], err = parse(encoded)
		if err != nil {
			return nil, err
		}
	}
	return parsed, nil
}

// newerRoot reads a consistency proof, and returns the root to which it leads.
func newerRoot(encoded []byte) (merkle.Hash, error) {
	anchor, path, err := parseConsistencyProof(&reader{encoded})
	if err != nil {
		return merkle.Hash{}, fmt.Errorf("consistency proof: %w", err)
	}
	return path.Root(anchor), nil
}

func parseConsistencyProof(r *reader) (anchor merkle.Hash, path merkle.Path, err error) {
	err = r.count(majorMap, 2, "proof")
	if err != nil {
		return anchor, nil, err
	}
	err = r.key(proofAnchor)
	if err != nil {
		return anchor, nil, err
	}
	anchor, err = r.hash("anchor")
	if err != nil {
		return anchor, nil, err
	}
	path, err = r.path()
	if err != nil {
		return anchor, nil, err
	}
	// The anchor is the last complete subtree of the older tree, so only later entries can be beside it.
	if path[0].Left {
		return anchor, nil, malformed("its first sibling is on the left")
	}
	return anchor, path, nil
}
