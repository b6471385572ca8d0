package report

import (
	"encoding/json"
	"fmt"

	"synod"
	"synod/internal/base/textfile"
	"synod/internal/crypto/trusted"
	"synod/internal/ledgerapp/wire"
	"synod/receipt"
)

const stepEntry = "the claim has the entry's collection and contents"

// readProof returns nil for a bare receipt.
func readProof(body []byte) (*wire.Record, error) {
	var fields struct{ Receipt json.RawMessage }
	text, _ := textfile.Decode(body) // package receipt reports a fault
	if isProof := json.Unmarshal(text, &fields) == nil && fields.Receipt != nil; !isProof {
		return nil, nil
	}
	r, err := wire.ParseRecord(text)
	return &r, err
}

// verifyProof checks the receipt against what opts expects, and then the entry against the receipt.
func verifyProof(p *wire.Record, services trusted.List, opts receipt.Options) (*Receipt, error) {
	v, err := verifyBare(wire.ToCCF(p.Receipt), services, opts)
	if err != nil {
		return v, err
	}
	e, _, err := VerifyRecord(*p, services, opts.Cache)
	if err != nil {
		v = &Receipt{
			Kind: v.Kind, Steps: append(withoutUnchecked(v.Steps), Step{stepEntry, "", Failed, err.Error()}),
			Error: "the receipt does not prove this entry", Hint: "the entry was changed, or the transaction wrote none",
		}
		return v, fmt.Errorf("%s: %w", v.Error, err)
	}
	v.Proved, v.Steps = &e, append(v.Steps, Step{Name: stepEntry, Value: v.ClaimsDigest, Result: OK})
	return v, nil
}

// VerifyRecord returns the entry of a ledger that a record proves. It has no tags, which no receipt
// covers. cache may be nil.
func VerifyRecord(record wire.Record, services trusted.List, cache *receipt.Cache) (wire.Entry, Signer, error) {
	var entry wire.Entry
	signer, err := findSigner(services, func(certificate []byte, directly bool) (_ []synod.TxID, err error) {
		r := record
		if directly {
			r.Receipt = withoutEndorsements(wire.ToCCF(r.Receipt))
		}
		entry, err = r.Verify(receipt.Options{ServiceCert: certificate, Cache: cache})
		if err != nil {
			return nil, err
		}
		id, err := synod.ParseTxID(entry.TransactionID)
		return []synod.TxID{id}, err
	})
	if err != nil {
		return wire.Entry{}, Signer{}, err
	}
	return entry, signer, nil
}

// withoutEndorsements returns a JSON receipt as it was before any recovery. It does not change other input.
func withoutEndorsements(body []byte) []byte {
	r, err := receipt.Parse(body)
	if err != nil || len(r.ServiceEndorsements) == 0 {
		return body
	}
	r.ServiceEndorsements = nil
	text, err := json.Marshal(r)
	if err != nil {
		return nil // which is no receipt
	}
	return text
}
