package entries

import (
	"strings"
	"testing"

	"synod/app"
	"synod/app/apptest"
	"synod/internal/crypto/trusted"
	"synod/internal/ledgerapp/wire"
	"synod/internal/verify/report"
	"synod/receipt"
)

func TestBothVerifiersGiveTheSameVerdict(t *testing.T) {
	const contents = "a\uFFFD" // what encoding/json makes of a lone surrogate
	claim, a := wire.NewClaim("c", contents, make([]byte, wire.SecretKeySize)), app.New("claims")
	a.Handle("POST", "/claim", func(c *app.Context) error {
		c.Tx().Put("m", []byte("k"), nil)
		c.Claim(claim.Digest())
		return nil
	}, app.NoAuth)
	s := apptest.New(t, a, apptest.WithUser("user", nil))
	res, cert := s.As("user").With("x-synod-wait", "receipt").Post("/claim", nil), []byte(s.Certificate())
	services, err := trusted.ParseList(cert)
	if err != nil {
		t.Fatal(err)
	}
	good := `{"collectionId":"c","contents":"` + contents + `",` + string(jsonLine(wire.Proof{
		ApplicationClaims: []wire.Claim{claim}, Receipt: wire.FromCCF([]byte(res.Header("x-synod-receipt"))), TransactionID: res.TxID().String(),
	})[1:])

	for _, c := range []struct{ from, to, fault string }{
		{"", "", ""},
		{"{", "\uFEFF{\r\n", ""},
		{"{", `{"state":"Ready","tags":["t"],"export":{"ledger":"","query":""},`, ""},
		{`"collectionId":"c","contents":"` + contents + `",`, "", ""},
		{contents, "b", "the contents differ"},
		{`"c"`, `"d"`, `the collection is "d"`},
		{`"collectionId":"c",`, "", `the collection is "subledger:0"`},
		{"{", `{"state":"Pending",`, `the state is "Pending"`},
		{contents, `a\ud800`, "half of a surrogate pair"},
		{`"` + contents + `"`, "null", "contents is not a string"},
		{`"c"`, "null", "collectionId is not a string"},
		{"contents", "Contents", "unknown field"},
		{`"receipt"`, `"Receipt"`, "unknown field"},
		{"{", `{"paid":true,`, "unknown field"},
		{`"protocol"`, `"paid":true,"protocol"`, "unknown field"},
		{"{", `{"contents":"b",`, "appears twice"},
		{`","protocol"`, `b","protocol"`, receipt.ErrClaimsMismatch.Error()},
		{`"transactionId":"`, `"transactionId":"1`, "transaction ID differs"},
	} {
		text := strings.Replace(good, c.from, c.to, 1)
		_, ofReport := report.VerifyReceipt([]byte(text), services, receipt.Options{})
		for name, err := range map[string]error{"receipt": ofReport, "entry": new(Verified).AddFile(t.Context(), strings.NewReader(text), services)} {
			if (err == nil) != (c.fault == "") || err != nil && !strings.Contains(err.Error(), c.fault) {
				t.Errorf("%s verify, %q for %q: got %v, want %q", name, c.to, c.from, err, c.fault)
			}
		}
	}
}
