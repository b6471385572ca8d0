package ledgercmd

import (
	"crypto/sha256"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"synod/receipt"
)

func TestClaimFileIsStreamed(t *testing.T) {
	content, file := make([]byte, 32<<20), filepath.Join(t.TempDir(), "image")
	if err := os.WriteFile(file, content, 0o600); err != nil {
		t.Fatal(err)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	got, err := claims(nil, "", file, "")
	runtime.ReadMemStats(&after)
	if want := sha256.Sum256(content); err != nil || *got != want {
		t.Errorf("got %x, %v; want %x", got, err, want)
	}
	if used := after.TotalAlloc - before.TotalAlloc; used >= 32<<20 {
		t.Errorf("got %d bytes of memory, want less than the file's size", used)
	}
}

func TestReceiptCutToItsLeafNamesNoTransaction(t *testing.T) {
	body, errBody := os.ReadFile("../testdata/receipt-2.40.json")
	cert, errCert := os.ReadFile("../testdata/service-1_cert.pem")
	r, err := receipt.Parse(body)
	if err := errors.Join(errBody, errCert, err); err != nil {
		t.Fatal(err)
	}
	r.Leaf, r.LeafComponents = new(r.LeafComponents.Digest()), nil
	cut, err := r.MarshalJSON()
	if err != nil {
		t.Fatal(err)
	}
	out, err := runReceipt(t, string(cert), "verify", saved(t, "%s", cut))
	if err != nil || !strings.Contains(out, "proves no transaction") || strings.Contains(out, "0.0") || strings.Contains(out, "verified") {
		t.Errorf("got %q and %v, want a hash without a transaction", out, err)
	}
	for _, flag := range []string{"--entry", "--endorsements", "--claim-file"} {
		if out, err := runReceipt(t, string(cert), "verify", saved(t, "%s", body), flag, saved(t, "")); err == nil {
			t.Errorf("%s with an empty file: got %q, want an error", flag, out)
		}
	}
}
