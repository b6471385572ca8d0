package report

import (
	"encoding/json"
	"errors"
	"fmt"

	"synod/internal/base/textfile"
	"synod/internal/ledgerapp/wire"
	"synod/receipt"
)

const stepEntry = "the claim has the entry's collection and contents"

// proof is the receipt of a ledger's entry. A line of an export repeats the entry beside it.
type proof struct {
	wire.Proof
	CollectionID *string `json:"collectionId,omitempty"`
	Contents     *string `json:"contents,omitempty"`
}

// readProof returns nil for a bare receipt.
func readProof(body []byte) (*proof, error) {
	var fields struct{ Receipt json.RawMessage }
	text, _ := textfile.Decode(body) // package receipt reports a fault
	if isProof := json.Unmarshal(text, &fields) == nil && fields.Receipt != nil; !isProof {
		return nil, nil
	}
	// With a key twice, a reader of the file could see other contents than were verified.
	p := new(proof)
	return p, textfile.UnmarshalUnique(text, p)
}

// verify checks the receipt against what opts expects, and then the entry against the receipt.
func (p *proof) verify(opts receipt.Options) (*Receipt, error) {
	v, err := verifyBare(wire.ToCCF(p.Receipt), opts)
	if err != nil {
		return v, err
	}
	opts.Checked = nil
	e, err := p.Verify(opts)
	if err == nil && (p.Contents != nil && *p.Contents != e.Contents || p.CollectionID != nil && *p.CollectionID != e.CollectionID) {
		err = errors.New("the file has other contents or another collection than its claim")
	}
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
