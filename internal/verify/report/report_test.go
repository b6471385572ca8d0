package report_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"synod"
	"synod/internal/crypto/trusted"
	"synod/internal/store/ledger"
	"synod/internal/verify/report"
	"synod/receipt"
)

func read(t *testing.T, name string) []byte {
	t.Helper()
	b, err := os.ReadFile(filepath.Join("..", "..", "cli", "testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// Each forgery fails at the step that is about it; the steps after it are not
// reached.
func TestTheStepThatFailed(t *testing.T) {
	body, cert := read(t, "receipt-2.40.json"), read(t, "service-1_cert.pem")
	cbor := read(t, "cose_receipt-2.40.cbor")
	edit := func(from, to string) []byte {
		out := bytes.Replace(body, []byte(from), []byte(to), 1)
		if bytes.Equal(out, body) {
			t.Fatalf("the receipt has no %s", from)
		}
		return out
	}
	var parts struct {
		NodeID         string `json:"node_id"`
		LeafComponents struct {
			WriteSet string `json:"write_set_digest"`
		} `json:"leaf_components"`
	}
	if err := json.Unmarshal(body, &parts); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name string
		body []byte
		opts receipt.Options
		step string // "" verifies
	}{
		{"good", body, receipt.Options{ServiceCert: cert}, ""},
		{"COSE", read(t, "cose_receipt-2.40.cbor"), receipt.Options{ServiceCert: cert}, ""},
		{"no JSON", []byte("{"), receipt.Options{ServiceCert: cert}, "the receipt can be read"},
		{"another write set", edit(parts.LeafComponents.WriteSet, "00"+parts.LeafComponents.WriteSet[2:]), receipt.Options{ServiceCert: cert}, "signature over the root"},
		{"another node", edit(parts.NodeID, "00"+parts.NodeID[2:]), receipt.Options{ServiceCert: cert}, "node ID is the hash of the signing key"},
		{"another service", body, receipt.Options{ServiceCert: read(t, "service-3_cert.pem")}, "the signer is endorsed by the service"},
		{"another transaction", body, receipt.Options{ServiceCert: cert, TxID: synod.TxID{View: 2, SeqNo: 41}}, "the receipt matches the expected content"},
		{"no certificate", body, receipt.Options{ServiceCert: []byte("x")}, "the signer is endorsed by the service"},
		{"COSE, another service", cbor, receipt.Options{ServiceCert: read(t, "service-3_cert.pem")}, "the signer is endorsed by the service"},
		{"COSE, another signature", append(bytes.Clone(cbor[:len(cbor)-1]), cbor[len(cbor)-1]^1), receipt.Options{ServiceCert: cert}, "signature over the root"},
		{"in a code page", edit("{", "{\"\xf6\":1,"), receipt.Options{ServiceCert: cert}, "the receipt can be read"},
		{"with a byte-order mark", append([]byte("\uFEFF"), body...), receipt.Options{ServiceCert: cert}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			services, _ := trusted.ParseList(c.opts.ServiceCert) // one case has none
			v, err := report.VerifyReceipt(c.body, services, c.opts)
			if v.Verified != (c.step == "") || (err == nil) != v.Verified {
				t.Fatalf("verified %v, error %v", v.Verified, err)
			}
			failed := ""
			for _, s := range v.Steps {
				switch {
				case s.Result == report.Failed && failed == "":
					failed = s.Name
				case s.Result != report.OK && failed == "", s.Result != report.NotReached && failed != "":
					t.Errorf("step %q is %s", s.Name, s.Result)
				}
			}
			if failed != c.step {
				t.Errorf("failed at %q, want %q", failed, c.step)
			}
		})
	}
}

// TestNothingIsAssumed has a receipt fail before its signature is looked at: no step that
// was not made is said to be well.
func TestNothingIsAssumed(t *testing.T) {
	body := read(t, "receipt-2.40.json")
	v, err := report.VerifyReceipt(body, trusted.List{{}}, receipt.Options{})
	if err == nil {
		t.Fatal("verified without a certificate")
	}
	var got []string
	for _, s := range v.Steps {
		got = append(got, s.Name+": "+string(s.Result))
	}
	want := []string{
		"the receipt can be read: ok", "leaf from write set, evidence and claims: ok", "root from leaf and siblings: ok",
		"the signer is endorsed by the service: failed",
		"signature over the root: not reached", "node ID is the hash of the signing key: not reached",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// findEntry looks for an entry in the last file that begins at or before it.
func findEntry(t *testing.T, dir string, seqno synod.SeqNo) (*ledger.Entry, string, int64, error) {
	t.Helper()
	chunks, _, err := ledger.List(dir)
	if err != nil {
		t.Fatal(err)
	}
	chunks = slices.DeleteFunc(chunks, func(c ledger.Chunk) bool { return c.First > seqno })
	c := chunks[len(chunks)-1]
	content, err := os.ReadFile(c.File)
	if err != nil {
		t.Fatal(err)
	}
	for e, err := range (ledger.Excerpt{Before: seqno + 1, Count: 1}).Read(bytes.NewReader(content), c.SizeBytes, c.First) {
		return e.Entry, c.File, e.Offset, err
	}
	return nil, "", 0, errors.New("no entry")
}

func TestEntryIsFoundAndShown(t *testing.T) {
	dir := filepath.Join("..", "..", "store", "check", "testdata", "ledger")
	e, file, offset, err := findEntry(t, dir, 40)
	if err != nil {
		t.Fatal(err)
	}
	if out, err := report.ShowEntry(e, file, offset); err != nil || out.TransactionID != "2.40" {
		t.Errorf("got %+v, %v, want TransactionID 2.40", out, err)
	}
}

// TestNamesThatAreNotText shows a map that a release without a rule for names has
// written: its bytes, not what JSON makes of them.
func TestNamesThatAreNotText(t *testing.T) {
	e, file, offset, err := findEntry(t, "../../node/testdata/old-names/ledger", 30)
	if err != nil {
		t.Fatal(err)
	}
	shown, err := report.ShowEntry(e, file, offset)
	if err != nil {
		t.Fatal(err)
	}
	if len(shown.Tables) != 1 || shown.Tables[0].Name != "hex:7075626c69633aff" {
		t.Errorf("got %+v, want only the table hex:7075626c69633aff", shown.Tables)
	}
}
