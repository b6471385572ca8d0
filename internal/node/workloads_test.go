package node_test

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"

	"synod/internal/crypto/attest/simulated"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

const releasingScript = `
function write() {
  const rows = ccf.kv["rows"];
  rows.set(ccf.strToBuf(String(rows.size)), new ArrayBuffer(0));
}
export function early() { write(); return { body: "too early" }; }
export function release() {
  ccf.rpc.holdUntilCommitted();
  write();
  return { body: "the key" };
}`

func TestNoHeldResponseLeavesWithoutFollowers(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newService(t)
	s.changes = []change{func(cfg object) {
		set(cfg, "10min", "consensus", "election_timeout")
		cfg["early_responses"] = true
	}}
	primary := s.run(nil, s.path("node0"), s.configuration("node0", s.startCommand()))
	s.Node = primary.Node
	var followers []*running
	for range 2 {
		dir, cfg := s.joining(nil)
		followers = append(followers, s.run(nil, dir, cfg))
	}
	s.voting(3)
	s.open()
	s.pass(scriptApp(releasingScript, "early", "release"))
	if a := s.request(primary, "POST", "/app/release", ""); a.body != "the key" || a.header.Get("x-synod-status") != "Committed" {
		t.Fatalf("with followers: %+v", a)
	}
	for _, r := range followers {
		s.gone(r)
	}
	if a := s.request(primary, "POST", "/app/early", ""); a.body != "too early" {
		t.Fatalf("the host's setting has no effect, so this test proves nothing: %+v", a)
	}
	keyed := []string{"x-synod-wait", "ordered", "x-synod-consistency", "local", "idempotency-key", "one key for two attempts"}
	var attempts sync.WaitGroup
	for _, headers := range [][]string{nil, keyed, keyed} {
		// Goroutine: it ends with the node's limit for the wait, and the test waits.
		attempts.Go(func() {
			a, err := s.tryRequest(primary, "main", "POST", "/app/release", "", headers...)
			if err != nil || a.status != 424 || strings.Contains(a.body, "the key") {
				t.Errorf("with the headers %q: %+v, %v", headers, a, err)
			}
		})
	}
	attempts.Wait()
}

const verifyingScript = `
export function verify(request) {
  const { format, report, endorsements, policy } = request.body.json();
  const bytes = (text) => Uint8Array.fromBase64(text ?? "").buffer;
  try {
    const evidence = { format, report: bytes(report), endorsements: bytes(endorsements) };
    return { body: "accepted " + ccf.attestation.verify(evidence, new ArrayBuffer(32), policy).measurement };
  } catch (e) {
    return { body: e.message };
  }
}`

// Only the first service trusts the root of the simulated CPUs, as that of e2e/snpnode does.
func TestScriptsVerifyEvidenceAsTheirNodeDoes(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	vm := tdxVM(t, func(*simulated.TD, *simulated.Collateral) {})
	quote := testkit.Must(vm.Evidence([64]byte{}))
	measurement, hostData := hex.EncodeToString(vm.Measurement()), fmt.Sprintf("%x", vm.HostData())
	policy := object{"tdx": object{"measurements": []string{measurement}, "hostData": []string{hostData}, "minimumTcbEvaluationDataNumber": 18}}
	unsigned := object{"platform": "TDX", "measurement": measurement, "hostData": hostData, "reportData": strings.Repeat("0", 64)}
	for _, trustsRoot := range []bool{true, false} {
		s := newService(t)
		signed := `the check "signature" has failed`
		if trustsRoot {
			s.machine.Roots = snpRoot()
			signed = "accepted " + measurement
		}
		s.launch(s.startCommand(), nil)
		s.open()
		s.pass(scriptApp(verifyingScript, "verify"))
		for want, evidence := range map[string]object{
			signed:                              {"format": "TDX", "report": quote.Evidence, "endorsements": quote.Endorsements},
			"simulated evidence proves nothing": {"format": "Simulated", "report": testkit.Must(json.Marshal(unsigned))},
			"only SNP and TDX prove":            {"format": "Insecure_Virtual"},
		} {
			evidence["policy"] = policy
			a := s.request(s.nodes[0], "POST", "/app/verify", string(testkit.Must(json.Marshal(evidence))))
			if !strings.Contains(a.body, want) {
				t.Errorf("got %q, want %q", a.body, want)
			}
		}
	}
}
