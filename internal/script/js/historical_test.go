package js

import (
	"os"
	"testing"

	"synod/app"
	"synod/receipt"
)

func TestReceiptOfScriptsVerifiesAfterRecoveries(t *testing.T) {
	read := func(name string) []byte {
		b, err := os.ReadFile("../../../receipt/testdata/" + name)
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	proof := &app.Proof{Receipt: read("receipt-2.39.recovered2.json")}
	text, err := receiptForScripts(app.NewState(nil, func() (*app.Proof, error) { return proof, nil }, nil))
	if err != nil {
		t.Fatal(err)
	}
	r, err := receipt.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := r.Verify(receipt.Options{ServiceCert: read("service-3_cert.pem")}); err != nil {
		t.Error(err)
	}
}
