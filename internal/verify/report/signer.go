package report

import (
	"errors"
	"fmt"
	"slices"

	"synod"
	"synod/internal/crypto/trusted"
	"synod/receipt"
)

// Signer says which of the user's keys vouches for a result. It is zero after a refusal.
type Signer struct {
	// Trusted is the fingerprint of the key that matched.
	Trusted *string `json:"trusted"`
	// Earlier is the fingerprint of the key that signed, if that is one of trusted.Identity.Earlier.
	Earlier string `json:"earlier_key,omitempty"`

	succeeded bool // members have signed the step from Earlier
}

// Describe names the keys in one line.
func (s Signer) Describe() string {
	switch {
	case s.Trusted == nil:
		return "no trusted key"
	case s.succeeded:
		return fmt.Sprintf("trusted key %s, which members have signed as a successor of the earlier key %s", *s.Trusted, s.Earlier)
	case s.Earlier != "":
		return fmt.Sprintf("trusted key %s, which endorses the earlier key %s", *s.Trusted, s.Earlier)
	}
	return "trusted key " + *s.Trusted
}

// attempt verifies something with one certificate, and returns the transactions that it is about.
// An earlier key must have signed directly, because its range says nothing about keys that it endorses.
type attempt func(certificate []byte, directly bool) ([]synod.TxID, error)

// findSigner tries each trusted key, and then each earlier key within its range.
func findSigner(services trusted.List, verify attempt) (Signer, error) {
	refusal := fmt.Errorf("%w: %w", receipt.ErrTrust, trusted.ErrEmpty)
	for _, id := range slices.Backward(services) { // files have the newest key last
		_, err := verify(id.PEM(), false)
		switch {
		case err == nil:
			return Signer{Trusted: new(id.Fingerprint())}, nil
		case !errors.Is(err, receipt.ErrWrongService) && !errors.Is(err, receipt.ErrTrust):
			return Signer{}, err
		case errors.Is(refusal, receipt.ErrTrust): // an unusable key matters only if all are unusable
			refusal = err
		}
	}
	for _, id := range services {
		for _, earlier := range id.Earlier() {
			transactions, err := verify(earlier.PEM(), true)
			if errors.Is(err, receipt.ErrWrongService) {
				continue
			}
			if err != nil {
				return Signer{}, err
			}
			refusal = checkRange(earlier, transactions)
			if refusal == nil {
				return Signer{Trusted: new(id.Fingerprint()), Earlier: earlier.Fingerprint(), succeeded: !earlier.Endorsed()}, nil
			}
		}
	}
	return Signer{}, refusal
}

func checkRange(key trusted.Earlier, transactions []synod.TxID) error {
	for _, tx := range transactions {
		if err := key.Covers(tx); err != nil {
			return fmt.Errorf("%w: %w", receipt.ErrWrongService, err)
		}
	}
	return nil
}

// VerifyRoot checks that a trusted service has signed a root.
func VerifyRoot(root *receipt.SignedRoot, services trusted.List) (Signer, error) {
	return findSigner(services, func(certificate []byte, _ bool) ([]synod.TxID, error) {
		return []synod.TxID{root.TxID}, root.Verify(receipt.Options{ServiceCert: certificate})
	})
}

// VerifyFork checks that one key of a trusted service has signed two histories.
func VerifyFork(fork *receipt.Fork, services trusted.List) (Signer, error) {
	return findSigner(services, func(certificate []byte, _ bool) ([]synod.TxID, error) {
		if err := fork.Verify(receipt.Options{ServiceCert: certificate}); err != nil {
			return nil, err
		}
		return []synod.TxID{fork.Older.TxID, fork.Newer.TxID}, nil
	})
}
