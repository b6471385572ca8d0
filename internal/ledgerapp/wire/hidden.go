package wire

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"

	"synod"
	"synod/receipt"
)

const hiddenKind = "ClaimDigest"

// HiddenClaim stands for an EntryClaim in a receipt that is passed on without the entry.
type HiddenClaim struct {
	Protocol string `json:"protocol"`
	Value    string `json:"value"` // in hex
}

// Hide returns the proof of an entry without its collection, contents and metadata.
func (p Proof) Hide() Proof {
	e := p.ApplicationClaims[0].LedgerEntry
	digest := e.digest()
	p.ApplicationClaims = []Claim{{Kind: hiddenKind, Hidden: &HiddenClaim{e.Protocol, hex.EncodeToString(digest[:])}}}
	p.Metadata = nil
	return p
}

// IsHidden reports whether the proof has only the digest of its entry.
func (p Proof) IsHidden() bool {
	return len(p.ApplicationClaims) == 1 && p.ApplicationClaims[0].Kind == hiddenKind
}

// VerifyHidden checks that a transaction wrote the entry whose digest the record has. It is apart from
// Verify, whose callers would take the result for an entry with empty contents.
func (r Record) VerifyHidden(o receipt.Options) (synod.TxID, error) {
	if !r.IsHidden() || r.ApplicationClaims[0].Hidden == nil {
		return synod.TxID{}, fmt.Errorf("the receipt has no claim of the kind %s with a digest", hiddenKind)
	}
	claim := r.ApplicationClaims[0]
	showsEntry := r.Contents != nil || r.CollectionID != nil || r.Tags != nil || r.Writer != "" || r.Time != "" || r.Metadata != nil
	if showsEntry || !claim.LedgerEntry.IsZero() {
		return synod.TxID{}, errors.New("the claim hides the entry, so it cannot prove the fields of an entry beside it")
	}
	if claim.Hidden.Protocol != claimProtocol {
		return synod.TxID{}, fmt.Errorf("the claim has the protocol %.40q, want %s", claim.Hidden.Protocol, claimProtocol)
	}
	digest, err := hex.DecodeString(claim.Hidden.Value)
	if err != nil || len(digest) != sha256.Size {
		return synod.TxID{}, fmt.Errorf("the claim has the digest %.80q, want 64 hex digits", claim.Hidden.Value)
	}
	if err := r.checkState(); err != nil {
		return synod.TxID{}, err
	}
	return r.VerifyClaims(claimsDigest(claimProtocol, [32]byte(digest)), o)
}
