package backup

import (
	"fmt"

	"synod"
	"synod/internal/store/check"
	"synod/internal/store/tables"
)

// Check is the result of verifying a backup. Only Manifest has what the store merely claims.
type Check struct {
	Manifest Unsigned
	Files    int
	Bytes    int64
	Entries  uint64          // number of ledger entries
	Good     synod.TxID      // the signature that ends the ledger; a recovery continues from it
	Services []check.Service // never empty; the last one has signed

	// Trusted is the fingerprint of the trusted key that has signed. It is nil after Options.WithoutKey.
	Trusted *string `json:"trusted"`
	// Contains is that of Options. If it is zero, nothing shows that Good is the ledger's end.
	Contains synod.TxID `json:"-"`
	// Warnings tell the user what the check could not show, and what would hinder a restore.
	Warnings []string `json:"warnings,omitempty"`
}

// Unsigned is a manifest in a result, with a mark for those who read the JSON.
type Unsigned struct {
	*Manifest
	Signed bool `json:"signed"` // always false
}

// Service returns the service that has signed the ledger.
func (c *Check) Service() check.Service { return c.Services[len(c.Services)-1] }

// PreviousCertificates returns the certificates of all earlier services in the ledger, oldest
// first, PEM.
func (c *Check) PreviousCertificates() []string {
	var all []string
	for i := range len(c.Services) - 1 {
		all = append(all, c.Services[i].Certificate)
	}
	return all
}

// noRecoveryShares reports whether the ledger ends before the service has opened for the first time.
func (c *Check) noRecoveryShares() bool {
	return len(c.Services) == 1 && c.Service().Status == tables.ServiceOpening
}

// Verdict says how far the ledger is signed, and whether by a trusted key. It continues a sentence about the entries.
func (c *Check) Verdict() string {
	if c.Trusted == nil {
		return fmt.Sprintf("consistent up to %s (it is not known whose they are: check that with synod backup verify --service-cert)", c.Good)
	}
	return fmt.Sprintf("verified up to %s with the key %s", c.Good, *c.Trusted)
}
