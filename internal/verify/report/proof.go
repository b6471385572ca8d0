package report

import (
	"encoding/json"
	"fmt"

	"synod/internal/base/textfile"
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
func verifyProof(p *wire.Record, opts receipt.Options) (*Receipt, error) {
	v, err := verifyBare(wire.ToCCF(p.Receipt), opts)
	if err != nil {
		return v, err
	}
	opts.Checked = nil
	e, err := p.Verify(opts)
	if err != nil {
		v = &Receipt{
			Kind: v.Kind, Steps: append(v.Steps, Step{stepEntry, v.ClaimsDigest, Failed, err.Error()}),
			Error: "the receipt does not prove this entry", Hint: "the entry was changed, or the transaction wrote none",
		}
		return v, fmt.Errorf("%s: %w", v.Error, err)
	}
	v.Proved, v.Steps = &e, append(v.Steps, Step{Name: stepEntry, Value: v.ClaimsDigest, Result: OK})
	return v, nil
}

// WithoutEndorsements returns a JSON receipt as it was before any recovery. It does not change other input.
func WithoutEndorsements(body []byte) []byte {
	var changed any
	if p, err := readProof(body); p != nil && err == nil {
		p.Receipt, changed = WithoutEndorsements(wire.ToCCF(p.Receipt)), p
	} else if r, err := receipt.Parse(body); err == nil {
		r.ServiceEndorsements, changed = nil, r
	}
	if text, err := json.Marshal(changed); err == nil && changed != nil {
		return text
	}
	return body
}
