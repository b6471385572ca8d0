package report

import (
	"cmp"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"

	"synod"
	"synod/internal/base/textfile"
	"synod/internal/crypto/trusted"
	"synod/receipt"
)

// A saved receipt is CCF's JSON receipt, or {"cose": BASE64}. The clients also save one inside a call's result, and up
// to 0.6.0 each wrapped it in its own way. receipt/testdata/saved has a file of each kind.

// saved is a receipt without what was around it, and what that says about the receipt.
type saved struct {
	body   []byte
	txIDs  []string
	claims string // in hex, or ""
}

// unwrap returns other input as it is, so that its own reader names a fault.
func unwrap(body []byte) (saved, error) {
	var fields map[string]json.RawMessage
	text, _ := textfile.Decode(body)
	_ = json.Unmarshal(text, &fields)
	switch {
	case fields["status"] != nil:
		return unwrapResult(text)
	case fields["cose"] != nil:
		var file struct {
			COSE []byte `json:"cose"`
		}
		err := textfile.UnmarshalStrict(text, &file)
		return saved{body: file.COSE}, err
	case fields["format"] != nil && fields["bytes"] != nil:
		return unwrapTypeScript(text)
	case fields["format"] != nil:
		return unwrapPython(text)
	}
	return saved{body: body}, nil
}

// unwrapResult ignores the response's status, headers and body, which nobody has signed.
func unwrapResult(text []byte) (saved, error) {
	var result struct {
		Receipt    map[string]json.RawMessage `json:"receipt"`
		Python     string                     `json:"transaction_id"`
		TypeScript string                     `json:"transactionId"`
	}
	err := textfile.UnmarshalUnique(text, &result)
	if err != nil {
		return saved{}, err
	}
	if result.Receipt == nil || result.Receipt["status"] != nil {
		return saved{}, errNoReceipt
	}
	inner, _ := json.Marshal(result.Receipt) // it was read from JSON
	s, err := unwrap(inner)
	s.txIDs = append(s.txIDs, result.Python, result.TypeScript)
	return s, err
}

var errNoReceipt = errors.New("the result has no receipt, because the request wrote nothing")

func unwrapPython(text []byte) (saved, error) {
	var file struct {
		Version int    `json:"version"`
		Format  string `json:"format"`
		Data    []byte `json:"data"`
		TxID    string `json:"transaction_id"`
		Claims  string `json:"claims_digest"`
	}
	err := textfile.UnmarshalStrict(text, &file)
	if err == nil && file.Version != 1 {
		err = fmt.Errorf("it has version %d, but this release reads version 1", file.Version)
	}
	return saved{file.Data, []string{file.TxID}, file.Claims}, err
}

func unwrapTypeScript(text []byte) (saved, error) {
	var file struct {
		Format string          `json:"format"`
		Bytes  string          `json:"bytes"`
		TxID   string          `json:"transactionId"`
		Claims string          `json:"claimsDigest"`
		Root   json.RawMessage `json:"root"` // the receipt has it too
	}
	err := textfile.UnmarshalStrict(text, &file)
	s := saved{[]byte(file.Bytes), []string{file.TxID}, file.Claims}
	if err == nil && file.Format == "cose" {
		s.body, err = base64.StdEncoding.DecodeString(file.Bytes)
	}
	return s, err
}

// compare refuses a file that names another transaction or other claims than its verified receipt.
func (s saved) compare(v *Receipt) error {
	for _, named := range s.txIDs {
		id, _ := synod.ParseTxID(named)
		if named != "" && (id.IsZero() || id != v.TransactionID) {
			return fmt.Errorf("%w: the file names the transaction %.40q", receipt.ErrTxIDMismatch, named)
		}
	}
	if s.claims != "" && s.claims != cmp.Or(v.ClaimsDigest, hex.EncodeToString(make([]byte, 32))) {
		return fmt.Errorf("%w: the file names other claims", receipt.ErrClaimsMismatch)
	}
	return nil
}

// verifySaved checks the receipt, and then what its file says about it.
func verifySaved(s saved, services trusted.List, opts receipt.Options) (*Receipt, error) {
	v, err := verifyBare(s.body, services, opts)
	if err != nil {
		return v, err
	}
	err = s.compare(v)
	if err != nil {
		steps := append(withoutUnchecked(v.Steps), Step{Name: stepFile, Result: Failed, Text: err.Error()})
		return &Receipt{Kind: v.Kind, Steps: steps, Error: err.Error(), Hint: "the file was changed after it was saved"}, err
	}
	return v, nil
}

const stepFile = "the file describes its receipt"
