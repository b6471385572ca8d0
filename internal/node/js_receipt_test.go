package node_test

import (
	"crypto/sha256"
	"net/http"
	"strings"
	"testing"

	"synod/client"
	"synod/internal/lab/testkit/tier"
	"synod/receipt"
)

const receiptScript = `
export function write(r) {
  ccf.kv["public:t"].set(ccf.strToBuf("k"), r.body.arrayBuffer());
  ccf.rpc.setClaimsDigest(ccf.crypto.digest("SHA-256", r.body.arrayBuffer()));
  for (let i = 0; i < +(r.query || 1); i++) ccf.rpc.setFinalHeader("location", "/app/receipts/{txid}");
  return { statusCode: r.body.text() === "refuse" ? 400 : 201 };
}
export function read(r) {
  const seqno = +r.params.id.split(".")[1];
  const states = ccf.historical.getStateRange(seqno, seqno, seqno, 60);
  if (states === null) return { statusCode: 202 };
  ccf.rpc.setFinalHeader("x-ms-ccf-transaction-id", states[0].transactionId);
  return { body: states[0].coseReceipt };
}`

// TestScriptsServeCOSEReceipts follows the location of a write to a receipt that the script serves.
func TestScriptsServeCOSEReceipts(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := start(t, nil)
	s.open()
	s.pass(scripts(receiptScript, nil, "POST /write write", "GET /receipts/{id} read"))
	c := s.dial(nil)
	wrote, err := c.Do(t.Context(), client.Request{Method: http.MethodPost, Path: "/app/write", Body: []byte("a claim"), Wait: client.WaitCommitted})
	if err != nil {
		t.Fatal(err)
	}
	location := wrote.Header.Get("location")
	if location != "/app/receipts/"+wrote.TxID.String() {
		t.Fatalf("location of %s is %q", wrote.TxID, location)
	}
	got := s.ask(c, "GET", location, "")
	for got.Status == http.StatusAccepted {
		got = s.ask(c, "GET", location, "")
	}
	if got.TxID != wrote.TxID {
		t.Errorf("the response names %s, want %s", got.TxID, wrote.TxID)
	}
	r, err := receipt.ParseCOSE(got.Body)
	if err != nil {
		t.Fatal(got.Status, err)
	}
	claims := sha256.Sum256([]byte("a claim"))
	if res, err := r.Verify(receipt.Options{ServiceCert: []byte(s.ServiceCertificate()), Claims: &claims}); err != nil || res.TxID != wrote.TxID {
		t.Errorf("receipt of %s, want %s: %v", res.TxID, wrote.TxID, err)
	}
	if got := s.ask(c, "POST", "/app/write", "refuse"); got.Header.Get("location") != "" {
		t.Errorf("a dropped write has the location %q", got.Header.Get("location"))
	}
	if got := s.ask(c, "POST", "/app/write?17", "many"); got.Status != 500 || strings.Contains(got.Header.Get("location"), "receipts") {
		t.Errorf("too many headers: %d, location %q", got.Status, got.Header.Get("location"))
	}
}
