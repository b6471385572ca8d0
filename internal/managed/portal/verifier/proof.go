//go:build js && wasm

package main

import (
	"encoding/json"
	"fmt"

	"synod/internal/base/textfile"
	"synod/internal/ledgerapp/wire"
	"synod/internal/verify/report"
	"synod/receipt"
)

// proofVerdict is the result for the receipt of a ledger's entry.
type proofVerdict struct {
	report.Receipt
	Entry *wire.Entry `json:"entry,omitempty"` // only if it is proved
}

// isProof reports whether body has the form of wire.Proof. A bare receipt has neither of these fields.
func isProof(body []byte) bool {
	var fields struct{ ApplicationClaims, Receipt json.RawMessage }
	return json.Unmarshal(body, &fields) == nil && (fields.ApplicationClaims != nil || fields.Receipt != nil)
}

// verifyProof checks the receipt against what opts expects, and then the entry against the receipt.
func verifyProof(body []byte, opts receipt.Options) proofVerdict {
	var p wire.Proof
	// With a key twice, a reader of the file could see other contents than were verified.
	if err := textfile.UnmarshalUnique(body, &p); err != nil {
		return proofVerdict{Receipt: report.Receipt{Error: fmt.Sprintf("cannot read the receipt: %v", err)}}
	}
	v, err := report.VerifyReceipt(wire.ToCCF(p.Receipt), opts)
	if err != nil {
		return proofVerdict{Receipt: *v}
	}
	step := report.Step{Name: "the claim has the entry's collection and contents", Value: v.ClaimsDigest, Result: report.OK}
	entry, err := p.Verify(opts)
	if err != nil {
		step.Result, step.Text = report.Failed, err.Error()
		return proofVerdict{Receipt: report.Receipt{
			Kind: v.Kind, Steps: append(v.Steps, step), Error: "the receipt does not prove this entry",
			Hint: "the entry was changed, or the transaction wrote none",
		}}
	}
	v.Steps = append(v.Steps, step)
	return proofVerdict{*v, &entry}
}
