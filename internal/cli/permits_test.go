package cli

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"synod/constitutions"
	"synod/internal/lab/testkit"
)

// newBroker returns a key broker on hardware. The user bank has granted its secret to the workloads a, b and c.
func newBroker(t *testing.T) apart {
	t.Helper()
	actions := testkit.Must(os.ReadFile(filepath.Join(testkit.Repo(), "examples/key-broker/constitution/workloads.js")))
	s := apart{openKeptService(t, "snp", constitutions.Default()+string(actions))}
	s.run(0, "app init broker --template key-broker", "")
	s.run(0, "app deploy broker --as m0 --as m1", "")
	s.run(0, "member keygen --enc-key=false --curve secp256r1 --name bank", "")
	s.pass(`set_user --arg cert=@bank_cert.pem --arg user_data={"organisation":"bank","role":"owner"}`)
	s.asBank("A", "PUT", "/secrets/bank/key/loans")
	for _, name := range []string{"a", "b", "c"} {
		s.pass(fmt.Sprintf(`set_workload --arg name=%s --arg secrets=["bank/key/loans"] --arg platform=SNP --arg measurement=%s --arg host_data=%s `+
			`--arg minimum_firmware={"00a00f11":"db18000000000004"}`, name, strings.Repeat(name, 96), strings.Repeat(name, 64)))
		s.asBank("A", "PUT", grantTo(name))
	}
	s.writeTrustFile("policy.json")
	s.pass("trigger_ledger_chunk")
	for _, m := range []string{"m0", "m1", "m2"} {
		s.must(os.CopyFS("home-"+m, os.DirFS("state")))
	}
	s.setUpKeepers()
	s.until("^ready", "k0", "k1", "k2")
	return s
}

func digestOfWorkload(name string) string {
	return fmt.Sprintf("%x", sha256.Sum256([]byte("SNP:"+strings.Repeat(name, 96)+":"+strings.Repeat(name, 64))))
}

func grantTo(name string) string { return "/secrets/bank/key/loans/grants/" + digestOfWorkload(name) }

// asBank sends a request that must succeed to the node in a directory.
func (s apart) asBank(dir, method, path string) string {
	s.t.Helper()
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(testkit.Must(os.ReadFile(dir + "/cert.pem")))
	key := testkit.Must(tls.LoadX509KeyPair("bank_cert.pem", "bank_privk.pem"))
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{key}}, DisableKeepAlives: true}
	response := testkit.Must(transport.RoundTrip(testkit.Must(http.NewRequest(method, s.urls[0]+"/app"+path, strings.NewReader("the key")))))
	body := string(testkit.Must(io.ReadAll(response.Body)))
	s.must(response.Body.Close())
	if response.StatusCode >= 300 {
		s.t.Fatalf("%s %s: got %s %s", method, path, response.Status, body)
	}
	return body
}

// wantInForce compares the names of the workloads whose approvals, and whose grants, are in force at B.
func (s apart) wantInForce(approved, granted string) {
	s.t.Helper()
	for path, want := range map[string]string{"/workloads": approved, "/secrets": granted} {
		listed, got := s.asBank("B", "GET", path), ""
		for _, name := range []string{"a", "b", "c"} {
			if regexp.MustCompile(digestOfWorkload(name) + `.*?"inForce":(\w+)`).FindStringSubmatch(listed + digestOfWorkload(name) + `"inForce":false`)[1] == "true" {
				got += name
			}
		}
		if got != want {
			s.t.Fatalf("%s has %q in force, want %q: %s", path, got, want, listed)
		}
	}
}

func TestWorkloadsAndGrantsOutlastTheKeepersRecovery(t *testing.T) {
	s := newBroker(t)
	s.pass("remove_workload --arg name=b")
	s.asBank("A", "DELETE", grantTo("c"))
	s.until("^ready", "k0", "k1", "k2")
	s.reboot("A", "B", 'a')
	s.until("^ready", "k0", "k1", "k2")
	s.wantInForce("ac", "ab")
	s.stop()
	s.run(0, "ledger verify B/ledger --governance --service-cert B/cert.pem", "")
}

func TestRevocationAndWithdrawalSurviveARestore(t *testing.T) {
	s := newBroker(t)
	s.backUp("A", "backup")
	s.does("m0", "proposal create --vote --as m0 --as m1 --action remove_workload --arg name=b")
	s.asBank("A", "DELETE", grantTo("c"))
	s.until("^ready", "k0")               // the other keepers are cut off, so only m0 knows
	s.asBank("A", "DELETE", grantTo("a")) // no member or keeper sees this
	s.stop()
	s.recoverOn("backup", "B", s.withCode('a'))
	s.holdsBack("^blocked", "k0")

	said := s.approveUntilOpen("m0", "m1")
	for _, permit := range []string{`workload/b/\w+`, `grant/\w+`} {
		if !regexp.MustCompile(`the permit "` + permit + `" would return`).MatchString(said) {
			t.Errorf("the review does not name the permit %s", permit)
		}
	}
	if !strings.Contains(said, "removes these permits again") {
		t.Error("the approval does not say that its proposal is about permits")
	}
	s.wantInForce("", "")
	s.decide("m1", s.suspendingProposal(said))
	s.wantInForce("", "")
}

// Only m1, whose ballot decides, sees the revocation.
func TestRevocationSurvivesARestoreWhoseApproversHaveNotSeenIt(t *testing.T) {
	s := newBroker(t)
	s.backUp("A", "backup")
	s.decide("m1", s.propose("m0", "remove_workload --arg name=b"))
	s.stop()
	s.recoverOn("backup", "B", s.withCode('a'))
	s.approveUntilOpen("m0", "m2")
	s.wantInForce("", "")
}
