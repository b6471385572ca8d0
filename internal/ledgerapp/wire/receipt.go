package wire

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"

	"synod"
	"synod/internal/base/redact"
	"synod/receipt"
)

// SecretKeySize is the size of the random key in an entry's claim. The key keeps readers of the
// public claims digest from guessing the contents.
const SecretKeySize = 32

const (
	claimKind     = "LedgerEntry"
	claimProtocol = "LedgerEntryV1"
)

// Claim is an application claim: the data from which a receipt's claims digest is computed.
type Claim struct {
	Hidden      *HiddenClaim `json:"digest,omitempty"` // instead of LedgerEntry; a ledger never sends it
	Kind        string       `json:"kind"`
	LedgerEntry EntryClaim   `json:"ledgerEntry,omitzero"`
}

// EntryClaim is the claim that a transaction wrote these contents to this collection.
type EntryClaim struct {
	redact.Struct
	CollectionID string `json:"collectionId"`
	Contents     string `json:"contents"`
	Protocol     string `json:"protocol"`
	SecretKey    []byte `json:"secretKey"`
}

// IsZero reports whether a claim has no entry.
func (e EntryClaim) IsZero() bool {
	return e.CollectionID == "" && e.Contents == "" && e.Protocol == "" && e.SecretKey == nil
}

// NewClaim returns the claim of an entry.
func NewClaim(collection, contents string, secretKey []byte) Claim {
	return Claim{Kind: claimKind, LedgerEntry: EntryClaim{CollectionID: collection, Contents: contents, Protocol: claimProtocol, SecretKey: secretKey}}
}

// Digest returns the claims digest of a transaction with only this claim (Azure's Python SDK:
// azure/confidentialledger/receipt/_claims_digest_computation.py).
func (c Claim) Digest() [32]byte {
	return claimsDigest(c.LedgerEntry.Protocol, c.LedgerEntry.digest())
}

func (e EntryClaim) digest() [32]byte {
	var both []byte
	mac := hmac.New(sha256.New, e.SecretKey)
	for _, text := range []string{e.CollectionID, e.Contents} {
		mac.Reset()
		mac.Write([]byte(text))
		both = mac.Sum(both)
	}
	return sha256.Sum256(both)
}

func claimsDigest(protocol string, entry [32]byte) [32]byte {
	claim := sha256.Sum256(append([]byte(protocol), entry[:]...))
	return sha256.Sum256(append(binary.LittleEndian.AppendUint32(nil, 1), claim[:]...))
}

// Proof is the response with a transaction's receipt. It has no receipt while its state is Loading, and no
// claim if the transaction wrote no entry.
type Proof struct {
	ApplicationClaims []Claim         `json:"applicationClaims,omitempty"`
	Metadata          *Metadata       `json:"metadata,omitempty"`
	Receipt           json.RawMessage `json:"receipt,omitempty"`
	State             string          `json:"state,omitempty"`
	TransactionID     string          `json:"transactionId,omitempty"`
}

// Verify checks the receipt and its claim, and returns the entry that they prove. That has a writer, a time and
// tags only if the proof has Metadata. Verify sets o.Claims and o.TxID itself.
func (p Proof) Verify(o receipt.Options) (Entry, error) {
	if len(p.ApplicationClaims) != 1 {
		return Entry{}, fmt.Errorf("the receipt has %d application claims, want one: it proves no entry", len(p.ApplicationClaims))
	}
	claim := p.ApplicationClaims[0]
	e := claim.LedgerEntry
	if claim.Kind != claimKind || e.Protocol != claimProtocol {
		return Entry{}, fmt.Errorf("the claim has the kind %.40q and the protocol %.40q, want %s and %s", claim.Kind, e.Protocol, claimKind, claimProtocol)
	}
	if claim.Hidden != nil {
		return Entry{}, errors.New("the claim has both an entry and a digest, want one")
	}
	id, err := p.VerifyClaims(claim.Digest(), o)
	if err != nil {
		return Entry{}, err
	}
	entry := Entry{CollectionID: e.CollectionID, Contents: e.Contents, TransactionID: id.String()}
	if m := p.Metadata; m != nil {
		if err := m.check(e.SecretKey); err != nil {
			return Entry{}, err
		}
		entry.Tags, entry.Time, entry.Writer = m.Tags, m.Time, m.Writer
	}
	return entry, nil
}

// VerifyClaims checks that the receipt is of the transaction that the proof names, and has this claims digest.
func (p Proof) VerifyClaims(digest [32]byte, o receipt.Options) (synod.TxID, error) {
	id, err := synod.ParseTxID(p.TransactionID)
	if err != nil || id.IsZero() {
		return synod.TxID{}, fmt.Errorf("transactionId is %.40q, want an ID such as 2.41", p.TransactionID)
	}
	if len(p.Receipt) == 0 {
		return synod.TxID{}, errors.New("the field receipt is missing")
	}
	r, err := receipt.Parse(ToCCF(p.Receipt))
	if err != nil {
		return synod.TxID{}, err
	}
	o.Claims, o.TxID = &digest, id
	if _, err := r.Verify(o); err != nil {
		return synod.TxID{}, err
	}
	return id, nil
}

// The fields of a receipt whose names differ between CCF and Azure.
var azureNames, ccfNames = bothWays(map[string]string{
	"claims_digest": "claimsDigest", "commit_evidence": "commitEvidence", "write_set_digest": "writeSetDigest", "node_id": "nodeId",
	"leaf_components": "leafComponents", "service_endorsements": "serviceEndorsements", "is_signature_transaction": "isSignatureTransaction",
})

func bothWays(there map[string]string) (_, back map[string]string) {
	back = map[string]string{}
	for from, to := range there {
		back[to] = from
	}
	return there, back
}

// FromCCF returns a JSON receipt of CCF with Azure's names.
func FromCCF(text []byte) json.RawMessage { return renamed(text, azureNames) }

// ToCCF returns a receipt of Azure with CCF's names, for package receipt.
func ToCCF(text json.RawMessage) []byte { return renamed(text, ccfNames) }

// renamed needs no JSON parser: no value of a valid receipt has a quote, or equals a name.
func renamed(text []byte, names map[string]string) []byte {
	out := make([]byte, 0, len(text)+16)
	for part := range bytes.SplitSeq(text, []byte{'"'}) {
		if name, ok := names[string(part)]; ok {
			out = append(out, name...)
		} else {
			out = append(out, part...)
		}
		out = append(out, '"')
	}
	return out[:len(out)-1]
}
