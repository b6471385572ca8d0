package client

import (
	"encoding/json"
	"errors"
	"os"
	"testing"

	"synod"
	"synod/internal/lab/testkit"
	"synod/receipt"
)

// A Service verifies with a key that it has parsed once, so it must agree with package receipt.
func TestServiceAgreesWithTheVectors(t *testing.T) {
	t.Parallel()
	var vectors struct {
		Cases []struct {
			Name, Kind, Verdict string
			Certificate         string     `json:"service_certificate"`
			TxID                synod.TxID `json:"transaction_id"`
			Receipt, Root       json.RawMessage
			Endorsements        []string
		}
	}
	if err := json.Unmarshal(testkit.Must(os.ReadFile("../receipt/testdata/clients/vectors.json")), &vectors); err != nil {
		t.Fatal(err)
	}
	verdicts := map[string]error{
		"ok": nil, "claims": nil, // claims are compared later
		"malformed": receipt.ErrMalformed, "bad_signature": receipt.ErrBadSignature,
		"wrong_service": receipt.ErrWrongService, "transaction": receipt.ErrTxIDMismatch,
	}
	s, seen := &Service{o: testkit.Must(newOptions(nil))}, map[string]bool{}
	for _, c := range vectors.Cases {
		if c.Kind != "cose_receipt" && c.Kind != "root" || len(c.Endorsements) > 0 {
			continue
		}
		var root *receipt.SignedRoot
		var raw []byte
		var err error
		if c.Kind == "root" {
			root, err = receipt.ParseRoot(c.Root)
		} else if err = json.Unmarshal(c.Receipt, &raw); err == nil {
			if r, err := receipt.ParseCOSE(raw); err == nil && len(r.Proofs) > 1 {
				continue // a node sends one proof for one transaction
			} else if err == nil && c.TxID.IsZero() {
				c.TxID = testkit.Must(r.Proofs[0].TxID())
			}
			_, root, err = openReceipt(raw, c.TxID)
		}
		if err == nil {
			err = testkit.Must(s.newIdentity([]byte(c.Certificate), nil, false)).verify(root)
		}
		if seen[c.Verdict] = true; !errors.Is(err, verdicts[c.Verdict]) {
			t.Errorf("%s: got %v, want %s", c.Name, err, c.Verdict)
		}
	}
	if len(seen) != len(verdicts) {
		t.Errorf("the vectors have only the verdicts %v", seen)
	}
}
