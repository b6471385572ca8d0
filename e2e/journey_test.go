//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"synod/e2e/harness"
	"synod/internal/crypto/identity"
)

// TestNewcomerGetsVerifiableReceipts is a newcomer's way: an open service with three members' votes,
// a TypeScript application over mutual TLS, receipts, and a ledger that CCF's
// own Python package accepts.
func TestNewcomerGetsVerifiableReceipts(t *testing.T) {
	t.Parallel()
	s := startSandbox(t)
	service := filepath.Join(s.Dir, "service_cert.pem")

	curve := identity.CurveOf([]byte(harness.ReadText(t, service)))
	if curve != identity.Secp256r1 {
		t.Errorf("got a service on %s, want the default, P-256", curve)
	}
	if len(s.Members) != 3 {
		t.Errorf("%d members, want 3", len(s.Members))
	}
	for _, command := range s.Commands {
		out := in(s.Dir).Run(t, "bash", "-c", command+` --fail-with-body -w '\n%{http_code}'`)
		if !strings.Contains(out[strings.LastIndex(out, "\n"):], "2") {
			t.Errorf("%s: got\n%s\nwant 2 in the last line", command, out)
		}
	}

	curl := func(args ...string) string {
		return in(s.Dir).Run(t, "curl", append([]string{
			"-sS", "--fail-with-body", "--cacert", service,
			"--cert", "user0_cert.pem", "--key", "user0_privk.pem",
		}, args...)...)
	}
	transaction := regexp.MustCompile(`(?im)^x-ms-ccf-transaction-id: *(\S+)`)
	for _, path := range []string{"private", "public"} {
		headers := curl("-D", "-", "-X", "POST", "-H", "content-type: application/json",
			"--data", `{"id": 42, "msg": "hello"}`, s.URL+"/app/log/"+path)
		m := transaction.FindStringSubmatch(headers)
		if m == nil {
			t.Fatalf("no transaction in %s", headers)
		}
		if got := curl(s.URL + "/app/log/" + path + "?id=42"); !strings.Contains(got, "hello") {
			t.Errorf("read back %s", got)
		}
		file := filepath.Join(s.Dir, path+".json")
		in(s.Dir).Run(t, harness.Bin("synod"), "receipt", "get", m[1], "--url", s.URL, "--service-cert", service, "--as", "user0", "--out", file)
		in(s.Dir).Run(t, harness.Bin("synod"), "receipt", "verify", file, "--service-cert", service, "--tx", m[1])
		if says, ok := verify(t, "receipt", file, "--service", service); !ok {
			t.Errorf("got %+v, want a receipt that verifies", says)
		}
		flipped(t, file, service)

		cose := filepath.Join(s.Dir, path+".cose")
		curl("--output", cose, s.URL+"/node/receipt/cose?transaction_id="+m[1])
		says, ok := verify(t, "cose-receipt", cose, "--service", service)
		if !ok {
			t.Errorf("got %+v, want a COSE receipt that verifies", says)
		}
	}

	// Kill, not stop: what was committed is on disk.
	s.Kill(t)
	ledger := filepath.Join(s.Dir, "ledger")
	in(s.Dir).Run(t, harness.Bin("synod"), "ledger", "verify", ledger, "--service-cert", "service_cert.pem")
	says, ok := verify(t, "ledger", ledger, "--uncommitted", "--at-least", "15")
	if !ok {
		t.Errorf("got %+v, want successful verification", says)
	}
	t.Log(strings.TrimSpace(says))
}

// flipped checks that neither verifier takes a receipt with one bit changed in
// its signature.
func flipped(t *testing.T, file, service string) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	i := strings.Index(string(text), `"write_set_digest"`) + len(`"write_set_digest":"`) + 5
	if text[i] == '0' {
		text[i] = '1'
	} else {
		text[i] = '0'
	}
	bad := file + ".bad"
	if err := os.WriteFile(bad, text, 0o600); err != nil {
		t.Fatal(err)
	}
	if out, errs, code := in(".").Try(t, harness.Bin("synod"), "receipt", "verify", bad, "--service-cert", service); code != 3 {
		t.Errorf("changed receipt: exit code %d, want 3: %s%s", code, out, errs)
	}
	if says, ok := verify(t, "receipt", bad, "--service", service); ok {
		t.Error("CCF's package takes a changed receipt: " + says)
	}
}
