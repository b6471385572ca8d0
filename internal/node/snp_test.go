package node_test

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"os"
	"strings"
	"sync"
	"testing"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/lab/fakesnp"
	"synod/internal/lab/testkit/tier"
)

// snpRoot signs the simulated CPUs of a test run: RSA keys take long to make.
var snpRoot = sync.OnceValue(func() *simulated.Root {
	root, err := simulated.NewRoot()
	if err != nil {
		panic(err)
	}
	return root
})

// build is code that runs on simulated CPUs: 48 times a letter is its measurement.
func build(letter byte) simulated.Guest {
	var g simulated.Guest
	for i := range g.Measurement {
		g.Measurement[i] = letter
	}
	return g
}

const securityPolicy = "package policy\n\nallow := input.image == \"synod\"\n"

// presentTCB is the firmware of new simulated CPUs (Milan).
var presentTCB = snp.TCB{4, 0, 0, 0, 0, 0, 0x18, 0xdb}

// guest is one on a CPU of its own.
func guest(t testing.TB, image simulated.Guest, policy string, tcb snp.TCB) *fakesnp.Guest {
	t.Helper()
	dir := t.TempDir()
	id := sha256.Sum256([]byte(dir))
	chip, err := snpRoot().NewChip(simulated.Model{TCB: tcb, ID: [64]byte(append(id[:], id[:]...))})
	if err != nil {
		t.Fatal(err)
	}
	g, err := fakesnp.New(snpRoot(), chip, image, policy, dir)
	if err != nil {
		t.Fatal(err)
	}
	return g
}

// on has the nodes that start from now on run on a machine.
func (s *service) on(g *fakesnp.Guest) { s.machine = g.Machine() }

// proving replaces an applicant's evidence by that of a guest.
func (a *applicant) proving(t *testing.T, g *fakesnp.Guest) {
	t.Helper()
	data, err := attest.ReportDataOf(&a.key.PublicKey)
	if err != nil {
		t.Fatal(err)
	}
	report, err := g.Report([64]byte(append(data[:], make([]byte, 32)...)))
	if err != nil {
		t.Fatal(err)
	}
	a.body["quote_info"] = object{"format": "AMD_SEV_SNP_v1", "quote": report, "endorsements": g.Chip.Endorsements()}
	if g.UVM != nil {
		set(a.body, g.UVM, "quote_info", "uvm_endorsements")
	}
}

func (s *service) joinPolicy() (policy attest.Policy) {
	s.t.Helper()
	a := s.request(s.primary(), "GET", "/gov/service/join-policy?api-version=2024-07-01", "")
	if err := json.Unmarshal([]byte(a.body), &policy); a.status != 200 || err != nil {
		s.t.Fatalf("got %d %s, %v, want 200", a.status, a.body, err)
	}
	return policy
}

// TestSNPNodesWithOtherCodeAreRefused: the nodes of a service prove what they run, and nodes that run anything
// else are refused, each with its code and reason.
func TestSNPNodesWithOtherCodeAreRefused(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newService(t)
	first := guest(t, build('a'), securityPolicy, presentTCB)
	s.on(first)
	s.startNodes(3)

	hostData := sha256.Sum256([]byte(securityPolicy))
	policy := s.joinPolicy()
	if text := policy.SNP.HostData[hex.EncodeToString(hostData[:])]; text != securityPolicy || len(policy.SNP.HostData) != 1 {
		t.Errorf("host data: %+v", policy.SNP.HostData)
	}
	if m := policy.SNP.Measurements; len(m) != 1 || m[0] != strings.Repeat("61", 48) {
		t.Errorf("measurements: %v", m)
	}
	if v := policy.SNP.TCBVersions["00a00f11"]; v.Hexstring == nil || *v.Hexstring != "db18000000000004" || *v.SNP != 0x18 {
		t.Errorf("TCB versions: %+v", policy.SNP.TCBVersions)
	}
	if v := policy.Virtual; len(v.HostData)+len(v.Measurements) != 0 {
		t.Errorf("virtual nodes may join: %+v", v)
	}

	old := presentTCB
	old[6]--
	debug := build('a')
	debug.Policy = 0x3001f | 1<<19
	var replayed any
	for _, x := range []struct {
		name   string
		guest  *fakesnp.Guest
		change func(a *applicant)
		status int
		text   string
	}{
		{"the same code", guest(t, build('a'), securityPolicy, presentTCB), func(a *applicant) { replayed = a.body["quote_info"] }, 200, "Pending"},
		{"another measurement", guest(t, build('b'), securityPolicy, presentTCB), nil, 401, "Quote does not contain known enclave measurement: measurement is not in the policy: 6262"},
		{"other host data", guest(t, build('a'), "allow := true", presentTCB), nil, 401, "Quote host data is not authorised: host data is not in the policy: "},
		{"old firmware", guest(t, build('a'), securityPolicy, old), nil, 500, "Unknown quote verification error: TCB version is not accepted: reported TCB db17000000000004 is too old: snp is 23, the minimum for CPUID 00a00f11 is 24"},
		{"a debug guest", guest(t, debug, securityPolicy, presentTCB), nil, 401, "Quote could not be verified: evidence is invalid: SEV-SNP: SNP attestation report guest policy debugging must not be enabled"},
		{"replayed evidence", first, func(a *applicant) { a.body["quote_info"] = replayed }, 401, "Quote report data does not contain node's public key hash"},
		{"virtual evidence", first, func(a *applicant) { a.body["quote_info"] = newApplicant(t).body["quote_info"] }, 401, "the node is virtual, and the service admits only nodes that prove their code: run it on confidential hardware"},
		{"a CPU of nobody's", first, func(a *applicant) {
			set(a.body, readFile(t, "../crypto/attest/snp/testdata/milan.pem"), "quote_info", "endorsements")
		}, 401, "did not sign this attestation"},
	} {
		t.Run(x.name, func(t *testing.T) {
			a := newApplicant(t)
			a.proving(t, x.guest)
			if x.change != nil {
				x.change(a)
			}
			got := s.apply(s.primary(), a)
			if got.status != x.status || !strings.Contains(got.body, x.text) || x.status != 200 && !strings.Contains(got.body, "InvalidQuote") {
				t.Errorf("got %d %s\nwant %d %s", got.status, got.body, x.status, x.text)
			}
		})
	}

	t.Run("nodes of other builds", func(t *testing.T) {
		s.t = t
		s.on(guest(t, build('b'), securityPolicy, presentTCB))
		if err := s.joinInVain(nil); !strings.Contains(err.Error(), "Quote does not contain known enclave measurement") {
			t.Errorf("it says %v", err)
		}
		s.on(guest(t, debug, securityPolicy, presentTCB))
		if err := s.joinInVain(nil); !strings.Contains(err.Error(), "debugging must not be enabled") {
			t.Errorf("it says %v", err)
		}
	})
}

func readFile(t testing.TB, name string) []byte {
	t.Helper()
	b, err := os.ReadFile(name) //nolint:gosec // a file of the test
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// TestCallerGetsFreshEvidence: a caller can have evidence that did not exist before it asked.
func TestCallerGetsFreshEvidence(t *testing.T) {
	tier.Check(t)
	// Not parallel: the second request must follow the first within core.FreshInterval.
	s := newService(t)
	s.on(guest(t, build('a'), securityPolicy, presentTCB))
	s.startNodes(1)
	r := s.nodes[0]
	var before, now struct {
		Raw          []byte
		Endorsements []byte
		Format       attest.Format
		NodeID       string `json:"node_id"`
	}
	get := func(path string, into any) response {
		t.Helper()
		a := s.request(r, "GET", path, "")
		if a.status == 200 {
			if err := json.Unmarshal([]byte(a.body), into); err != nil {
				t.Fatal(err)
			}
		}
		return a
	}
	get("/node/attestations/self", &before)
	const nonce = "00112233445566778899aabbccddeeff"
	s.poll("fresh evidence", func() error {
		if a := get("/node/attestations/self?nonce="+nonce, &now); a.status != 200 {
			return errors.New(a.body)
		}
		return nil
	})
	if a := get("/node/attestations/self?nonce="+nonce, &now); a.status != 503 || a.header.Get("retry-after") != "1" || !strings.Contains(a.body, "NodeBusy") {
		t.Errorf("at once again: %d %s", a.status, a.body)
	}
	raw, err := hex.DecodeString(nonce)
	if err != nil {
		t.Fatal(err)
	}
	id, err := hex.DecodeString(now.NodeID)
	if err != nil {
		t.Fatal(err)
	}
	v := attest.Verifier{Nonce: attest.BindNonce(raw), SNP: snp.Verifier{Roots: snpRoot()}}
	if _, err := v.Verify(attest.Quote{Format: now.Format, Evidence: now.Raw, Endorsements: now.Endorsements}, attest.ReportData(id)); err != nil {
		t.Errorf("fresh evidence: %v", err)
	}
	if _, err := v.Verify(attest.Quote{Format: before.Format, Evidence: before.Raw, Endorsements: before.Endorsements}, attest.ReportData(id)); !errors.Is(err, attest.ErrReportData) {
		t.Errorf("the evidence with which the node joined passes as fresh: %v", err)
	}
	for _, bad := range []string{"", "00", "0011223344556", "zz112233445566778899", strings.Repeat("00", 65)} {
		if a := get("/node/attestations/self?nonce="+bad, &now); a.status != 400 || !strings.Contains(a.body, "8 to 64 bytes in hexadecimal") {
			t.Errorf("nonce %q: %d %s", bad, a.status, a.body)
		}
	}
}
