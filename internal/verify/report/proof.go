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

const (
	stepEntry    = "the claim has the entry's collection and contents"
	stepHidden   = "the claim has the digest of an entry, which it hides"
	stepMetadata = "the claim's key proves the writer, time and tags"
)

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
	step := stepEntry
	var e wire.Entry
	if p.IsHidden() {
		step = stepHidden
		_, _, err = VerifyHidden(*p, services, opts.Cache)
	} else {
		e, _, err = VerifyRecord(*p, services, opts.Cache)
	}
	if err != nil {
		v = &Receipt{
			Kind: v.Kind, Steps: append(withoutUnchecked(v.Steps), Step{step, "", Failed, err.Error()}),
			Error: "the receipt does not prove this entry", Hint: "the entry was changed, or the transaction wrote none",
		}
		return v, fmt.Errorf("%s: %w", v.Error, err)
	}
	v.Steps = append(v.Steps, Step{Name: step, Value: v.ClaimsDigest, Result: OK})
	if p.Metadata != nil {
		v.Steps = append(v.Steps, Step{Name: stepMetadata, Result: OK})
	}
	if !p.IsHidden() {
		v.Proved = &e
	}
	return v, nil
}

// VerifyRecord returns the entry of a ledger that a record proves. It has a writer, a time and tags only if
// the record has metadata. cache may be nil.
func VerifyRecord(record wire.Record, services trusted.List, cache *receipt.Cache) (wire.Entry, Signer, error) {
	var entry wire.Entry
	_, signer, err := VerifyWith(record.Proof, services, cache, func(p wire.Proof, o receipt.Options) (_ synod.TxID, err error) {
		record.Proof = p
		entry, err = record.Verify(o)
		if err != nil {
			return synod.TxID{}, err
		}
		return synod.ParseTxID(entry.TransactionID)
	})
	if err != nil {
		return wire.Entry{}, Signer{}, err
	}
	return entry, signer, nil
}

// VerifyHidden is VerifyRecord for a record that hides its entry.
func VerifyHidden(record wire.Record, services trusted.List, cache *receipt.Cache) (synod.TxID, Signer, error) {
	return VerifyWith(record.Proof, services, cache, func(p wire.Proof, o receipt.Options) (synod.TxID, error) {
		record.Proof = p
		return record.VerifyHidden(o)
	})
}

// VerifyWith finds the trusted key for which verify accepts a proof, and returns the proved transaction.
func VerifyWith(proof wire.Proof, services trusted.List, cache *receipt.Cache, verify func(wire.Proof, receipt.Options) (synod.TxID, error)) (synod.TxID, Signer, error) {
	var id synod.TxID
	signer, err := findSigner(services, func(certificate []byte, directly bool) (_ []synod.TxID, err error) {
		p := proof
		if directly {
			p.Receipt = withoutEndorsements(wire.ToCCF(p.Receipt))
		}
		id, err = verify(p, receipt.Options{ServiceCert: certificate, Cache: cache})
		if err != nil {
			return nil, err
		}
		return []synod.TxID{id}, nil
	})
	if err != nil {
		return synod.TxID{}, Signer{}, err
	}
	return id, signer, nil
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
