package trust_test

import (
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/internal/crypto/attest"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
	"synod/internal/trust"
	"synod/internal/trust/evidence"
)

var update = flag.Bool("update", false, "write testdata/vectors.json")

const vectorsFile = "testdata/vectors.json"

// then is a time at which the certificates of the recorded evidence are valid.
var then = time.Date(2026, 12, 18, 0, 0, 0, 0, time.UTC)

type vector struct {
	Name    string      `json:"name"`
	Input   trust.Input `json:"input"`
	Verdict string      `json:"verdict"`
}

type vectors struct {
	Cases []vector `json:"cases"`
	t     *testing.T
}

func (v *vectors) add(name, want string, s *service, callers ...caller) {
	v.t.Helper()
	in, out := s.ask(v.t, callers...)
	if got := verdict(out); got != want {
		v.t.Errorf("%s: got %s (%v), want %s", name, got, out.Error, want)
	}
	v.Cases = append(v.Cases, vector{name, in, want})
}

func virtualCode(code string) object {
	return object{"host_data": list(code), "measurements": list(attest.VirtualMeasurement)}
}

func (v *vectors) identities(s *service) {
	other, code := start(then, s.on), policy(object{"virtual": virtualCode(goodCode)})
	v.add("pinned", "ok", s, pin(s))
	v.add("pinned, in a browser", "ok", s, pin(s), browser)
	v.add("pinned with a byte order mark and CRLF", "ok", s, func(in *trust.Input) { in.Pinned = "\ufeff" + strings.ReplaceAll(s.cert, "\n", "\r\n") })
	v.add("renewed certificate", "ok", s, func(in *trust.Input) { in.Pinned = s.certify(s.key, s.key, true, -1) })
	v.add("first use with a policy", "ok", s, code)
	v.add("known", "ok", s, code, knows(s, false))
	v.add("neither pin nor policy", "policy/missing", s, knows(s, false))
	v.add("policy that names nothing", "policy/missing", s, policy(nil))
	v.add("misspelled policy", "policy/malformed", s, policy(object{"virtuel": virtualCode(goodCode)}))
	v.add("pin that is no certificate", "policy/malformed", s, func(in *trust.Input) { in.Pinned = "service_cert.pem" })
	v.add("short nonce", "policy/malformed", s, pin(s), func(in *trust.Input) { in.Nonce = "00" })
	v.add("damaged state", "identity/state", s, code, func(in *trust.Input) { in.State = &trust.State{Version: 1} })
	v.add("state of a later version", "identity/state", s, code, knows(s, false), func(in *trust.Input) { in.State.Version = 2 })
	v.add("state of another service than the pin", "identity/other_service", s, pin(s), knows(other, false))
	v.add("policy of another service than the pin", "identity/other_service", s, pin(s), policy(object{"service_keys": list(other.fingerprint())}))
	v.add("another service than the pinned one", "identity/changed", other, pin(s))
	v.add("another service with the same code", "identity/changed", other, code, knows(s, false))
	v.add("web server", "identity/malformed", s.showing("/node/network", "<html>"), pin(s))
	v.add("impostor who shows the true certificate", "identity/certificate", other.with(func(o *service) { o.cert = s.cert }), pin(s))
	v.add("impostor who shows the true certificate to a browser", "identity/certificate", other.with(func(o *service) { o.cert = s.cert }), pin(s), browser)
	v.add("impostor who endorses the true key", "identity/certificate", s.with(func(o *service) { o.cert = s.certify(s.key, other.key, true, 30) }), pin(s))
	v.add("expired", "identity/expired", s, pin(s), func(in *trust.Input) { in.Time = then.AddDate(0, 0, 31) })
}

func (v *vectors) code(s *service) {
	with := func(name string, value any) caller {
		return policy(object{"virtual": virtualCode(goodCode), name: value})
	}
	code, gov := with("comment", ""), evidence.GovernancePath
	digest := testkit.Must((&evidence.Application{Endpoints: map[string]map[string]string{}, Modules: map[string]string{"a b.js": "export {}"}}).Digest())
	v.add("other code", "evidence/host_data", s, policy(object{"virtual": virtualCode(otherCode)}))
	v.add("virtual node, and a policy without code", "evidence/virtual", s, policy(object{"service_keys": list(s.fingerprint())}))
	v.add("virtual node after hardware", "evidence/downgrade", s, pin(s), knows(s, true))
	v.add("evidence of another node", "evidence/node_key", s, pin(s), func(in *trust.Input) { in.NodeCertificate = s.certify(newKey(), s.key, false, 30) })
	v.add("no evidence", "evidence/malformed", s.showing("/node/attestations/self", 404), pin(s))
	admitted := attest.CodePolicy{HostData: []string{otherCode}, Measurements: []string{attest.VirtualMeasurement}}
	v.add("other code may join", "evidence/join_policy", s.with(func(s *service) { s.join.Virtual = admitted }), code)
	v.add("hidden join policy", "evidence/join_policy", s.showing(gov("join-policy"), 404), code)
	starting := s.with(func(s *service) {
		s.instead[gov("join-policy")] = trust.Response{Status: 404, Body: []byte(`{"error":{"code":"FrontendNotOpen"}}`)}
	})
	v.add("node that is still starting", "identity/not_open", starting, code)
	v.add("node that is still starting, pinned", "ok", starting, pin(s))
	v.add("named constitution", "ok", s, with("constitution", list(founding.ConstitutionDigest(constitution))))
	v.add("other constitution", "evidence/constitution", s, with("constitution", list(otherCode)))
	v.add("named application", "ok", s, with("application", list(digest)))
	v.add("other application", "evidence/application", s.showing(gov("javascript-modules/%2Fa%20b.js"), "leak()"), with("application", list(digest)))
}

func (v *vectors) recoveries(s *service) {
	code, next := policy(object{"virtual": virtualCode(goodCode)}), s.recovered()
	v.add("recovery", "ok", next, code, knows(s, false))
	v.add("virtual recovery after the pin", "identity/changed", next, code, pin(s))
	v.add("virtual recovery after the pin and a state", "identity/changed", next, code, pin(s), knows(s, false))
	v.add("recovery after the policy's key", "identity/changed", next, policy(object{"virtual": virtualCode(goodCode), "service_keys": list(s.fingerprint())}))
	listed, other := policy(object{"virtual": virtualCode(goodCode), "service_keys": list(s.fingerprint())}), start(then, s.on)
	v.add("recovery that the state has followed", "identity/other_service", next, listed, knows(next, false, s))
	v.add("recovery that only the state vouches for", "identity/other_service", next, pin(s), knows(next, false, s))
	v.add("recovery after a change of the pin", "ok", next, pin(next), knows(next, false, s))
	later := next.recovered()
	v.add("new pin with the state from before two recoveries", "ok", later, pin(later), knows(s, false))
	v.add("new pin with the state of another recovery", "identity/other_service", next, pin(next), knows(s.recovered(), false, s))
	v.add("new pin at the lost service", "identity/other_service", s, pin(next), knows(s, false))
	v.add("new virtual pin with a state from hardware", "evidence/downgrade", next, pin(next), knows(s, true))
	v.add("state that claims the policy's key", "identity/other_service", other, listed, knows(other, false, s))
	v.add("state that claims the policy's key for a pin", "identity/other_service", other, listed, pin(other), knows(other, false, s))
	v.add("recovery of a state that claims the policy's key", "identity/changed", other.recovered(), listed, knows(other, false, s))
	v.add("return of the pinned service", "identity/changed", s, pin(s), knows(next, false, s))
	v.add("three recoveries and two resumes", "ok", next.resumed().recovered().recovered().resumed(), code, knows(s, false))
	v.add("resume", "ok", s.resumed(), pin(s), knows(s, false))
	v.add("recovery without a policy", "identity/changed", next, pin(s))
	v.add("return of the lost service", "identity/changed", s, code, knows(next, false, s))
	v.add("second recovery of the lost service", "identity/changed", s.recovered(), code, knows(next, false, s))
	v.add("recovery of another service", "identity/changed", start(then, s.on).recovered(), code, knows(s, false))
	v.add("recovery by other code", "identity/changed", s.recoveredOn(virtual(otherCode)), code, knows(s, false))
	v.add("earlier recovery by other code", "identity/changed", s.recoveredOn(virtual(otherCode)).recovered(), code, knows(s, false))
	v.add("other code after a recovery", "identity/changed", next.with(func(s *service) { s.on = virtual(otherCode) }), code, knows(s, false))
	v.add("virtual recovery after hardware", "identity/changed", next, code, knows(s, true))
	v.add("recovery without a statement", "identity/changed", next.showing(pathFounding, 404), code, knows(s, false))
	v.add("resume with another key", "identity/changed", s.recovered(func(st *founding.Statement) { st.Kind = founding.Resume }), code, knows(s, false))
	v.add("statements in a circle", "identity/changed", s.recovered(func(st *founding.Statement) { st.Previous.ServiceKey = st.ServiceKey }), code, knows(s, false))
	v.add("statement of the true recovery", "identity/changed", s.recovered().with(func(o *service) { o.statements = next.statements }), code, knows(s, false))
	v.add("changed statement", "identity/changed", s.recovered().with(func(o *service) { o.statements[1].Statement = append(o.statements[1].Statement, ' ') }), code, knows(s, false))
	waiting := next.with(func(s *service) { s.status = tables.ServiceWaitingForRecoveryShares })
	v.add("recovery that waits for shares", "identity/not_open", waiting, code, knows(s, false))
	v.add("first use of a recovery that waits for shares", "identity/not_open", waiting, code)
}

// hardware has reports of real machines. They are for other keys, so a verifier that checks all
// signatures gets as far as the report data.
func (v *vectors) hardware(s *service) {
	file := func(name string) []byte {
		return testkit.Must(os.ReadFile(filepath.Join("..", "crypto", "attest", name)))
	}
	on := func(q attest.Quote) *service {
		return s.with(func(s *service) {
			s.on = func(attest.ReportData) attest.Quote { return q }
			s.instead["/node/attestations"] = respond("{}")
		})
	}
	q := attest.Quote{Format: attest.FormatSNP, Evidence: file("testdata/snp/tav-milan.report"), Endorsements: file("testdata/snp/tav-milan.pem")}
	v.add("replayed report of AMD Milan", "evidence/report_data", on(q), pin(s))
	q.Evidence[0x50]++
	v.add("changed report of AMD Milan", "evidence/signature", on(q), pin(s))
	q = attest.Quote{Format: attest.FormatTDX, Evidence: file("tdx/testdata/google-cos-113-tdx-quote.dat")}
	v.add("replayed quote of Intel TDX", "evidence/report_data", on(q), pin(s))
	q.Evidence = file("tdx/testdata/trustee-tdx_quote_4.dat")
	v.add("Intel TDX with debugging", "evidence/guest_policy", on(q), pin(s))
	v.add("simulated chip", "evidence/chain", on(simulatedSNP(goodCode)(testkit.Must(attest.ReportDataOf(s.node.Public())))), pin(s))
}

// TestVectors holds Check to the file that the clients of all languages use. -update writes it.
func TestVectors(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	made, s := &vectors{t: t}, start(then, virtual(goodCode))
	made.identities(s)
	made.code(s)
	made.recoveries(s)
	made.successions(s)
	made.members(s)
	made.hardware(s)
	if *update {
		if err := os.WriteFile(vectorsFile, append(testkit.Must(json.MarshalIndent(made, "", " ")), '\n'), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	var stored vectors
	if err := json.Unmarshal(testkit.Must(os.ReadFile(vectorsFile)), &stored); err != nil || len(stored.Cases) != len(made.Cases) {
		t.Fatalf("got %d vectors, %v, want %d: run this test with -update", len(stored.Cases), err, len(made.Cases))
	}
	for _, c := range stored.Cases {
		if out := trust.Check(c.Input); verdict(out) != c.Verdict {
			t.Errorf("%s: got %s (%v), want %s", c.Name, verdict(out), out.Error, c.Verdict)
		}
	}
}
