package cose

import (
	"crypto/ecdsa"
	"crypto/x509"
	"errors"
	"fmt"

	"synod"
)

// ErrNotEndorsed is the error for well-formed endorsements that do not lead from a key to its predecessors.
var ErrNotEndorsed = errors.New("the chain of endorsements does not verify")

// Epoch is an earlier key of a service, with the transactions for which its successor has endorsed it.
type Epoch struct {
	Key         *ecdsa.PublicKey
	KeyDER      []byte
	First, Last synod.TxID
}

// Contains reports whether a transaction is from the time of the key.
func (e Epoch) Contains(id synod.TxID) bool {
	return id.SeqNo >= e.First.SeqNo && id.SeqNo <= e.Last.SeqNo && id.View >= e.First.View && id.View <= e.Last.View
}

// FollowEndorsements verifies endorsements, newest first, and returns the epoch of each. The first
// must be signed by key, and each further one by the key that the one before it endorses.
func FollowEndorsements(key *ecdsa.PublicKey, endorsements [][]byte) ([]Epoch, error) {
	var epochs []Epoch
	for i, b := range endorsements {
		e, m, err := ParseEndorsement(b)
		if err != nil {
			return nil, fmt.Errorf("endorsement %d: %w", i, err)
		}
		if err := m.Verify(key, nil); err != nil {
			return nil, fmt.Errorf("%w: endorsement %d: %w", ErrNotEndorsed, i, err)
		}
		if e.EpochEnd.IsZero() {
			return nil, fmt.Errorf("%w: in endorsement %d the service endorses itself", ErrNotEndorsed, i)
		}
		if i > 0 {
			signer := epochs[i-1]
			// Whoever has an old key can sign further endorsements. They must lead into the past.
			if e.EpochEnd.SeqNo >= signer.Last.SeqNo || e.EpochEnd.View >= signer.Last.View {
				return nil, fmt.Errorf("%w: endorsement %d ends at %s, not before the key that signed it", ErrNotEndorsed, i, e.EpochEnd)
			}
			// A recovered service begins two views and one seqno after the end of the previous service.
			if signer.First.View-2 != e.EpochEnd.View || signer.First.SeqNo-1 != e.EpochEnd.SeqNo {
				return nil, fmt.Errorf("%w: transactions are missing before endorsement %d", ErrNotEndorsed, i)
			}
		}
		endorsed, err := x509.ParsePKIXPublicKey(e.EndorsedKey)
		if err != nil {
			return nil, fmt.Errorf("endorsement %d: %w", i, err)
		}
		next, ok := endorsed.(*ecdsa.PublicKey)
		if !ok {
			return nil, fmt.Errorf("endorsement %d: not an ECDSA key", i)
		}
		epochs = append(epochs, Epoch{Key: next, KeyDER: e.EndorsedKey, First: e.EpochStart, Last: e.EpochEnd})
		key = next
	}
	return epochs, nil
}
