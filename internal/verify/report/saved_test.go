package report

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"synod/internal/crypto/trusted"
	"synod/receipt"
)

func TestReceiptsThatAnyProgramHasSavedVerify(t *testing.T) {
	const dir = "../../../receipt/testdata/saved/"
	read := func(name string) []byte {
		content, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		return content
	}
	services, err := trusted.ParseList(read(dir + "service_cert.pem"))
	files, _ := filepath.Glob(dir + "*.json")
	if err != nil || len(files) < 12 {
		t.Fatalf("got %d files and %v", len(files), err)
	}
	for _, name := range append(files, dir+"receipt.cose") {
		saved := read(name)
		v, err := VerifyReceipt(saved, services, receipt.Options{})
		if err != nil || v.TransactionID.String() != "2.11" {
			t.Errorf("%s: got %s and %v, want 2.11", name, v.TransactionID, err)
			continue
		}
		for from, to := range map[string]string{`"2.11"`: `"2.12"`, v.ClaimsDigest: v.Root, "café": "cafe", `["a"]`: `["b"]`, `"cose": "0`: `"cose": "1`} {
			changed := bytes.Replace(saved, []byte(from), []byte(to), 1)
			v, err := VerifyReceipt(changed, services, receipt.Options{})
			if !bytes.Equal(changed, saved) && (err == nil || v.Verified) {
				t.Errorf("%s verifies with %s in the place of %s", name, to, from)
			}
		}
	}
}
