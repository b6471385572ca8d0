package attestation_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/app"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/lab/testkit"
	"synod/internal/script/attestation"
	"synod/internal/script/attestation/unsigned"
)

// machine is what a case changes.
type machine struct {
	code, hostData, data byte
	isOld, debug         bool
}

func filled(b byte, n int) []byte { return bytes.Repeat([]byte{b}, n) }

func (m machine) tcb() snp.TCB {
	if m.isOld {
		return snp.TCB{4, 0, 0, 0, 0, 0, 0x17, 0xdb}
	}
	return snp.TCB{4, 0, 0, 0, 0, 0, 0x18, 0xdb}
}

func (m machine) evaluation() uint32 {
	if m.isOld {
		return 17
	}
	return 18
}

func (m machine) measurement(platform string) string {
	if platform == app.EvidenceTDX {
		return fmt.Sprintf("%x", (&attest.TDX{MRTD: [48]byte(filled(m.code, 48))}).Measurement())
	}
	return fmt.Sprintf("%x", filled(m.code, 48))
}

func (m machine) signed(root *simulated.Root, platform string) app.Evidence {
	data := [64]byte(filled(m.data, 64))
	if platform == app.EvidenceTDX {
		cpu := testkit.Must(root.NewTDXCPU())
		td := simulated.TD{MRTD: [48]byte(filled(m.code, 48)), Debug: m.debug}
		copy(td.ConfigID[:], filled(m.hostData, 32))
		collateral := testkit.Must(cpu.Collateral(simulated.Collateral{Evaluation: m.evaluation(), Issued: now}))
		return app.Evidence{Format: platform, Report: testkit.Must(cpu.Quote(td, data)), Endorsements: collateral.Encode()}
	}
	chip := testkit.Must(root.NewChip(simulated.Model{TCB: m.tcb(), ID: [64]byte{1}}))
	guest := simulated.Guest{Measurement: [48]byte(filled(m.code, 48)), HostData: [32]byte(filled(m.hostData, 32))}
	if m.debug {
		guest.Policy = 0x3001f | 1<<19
	}
	return app.Evidence{Format: platform, Report: testkit.Must(chip.Report(guest, data)), Endorsements: chip.Endorsements()}
}

func (m machine) unsigned(platform string) app.Evidence {
	return app.Evidence{Format: app.EvidenceSimulated, Report: testkit.Must(json.Marshal(map[string]any{
		"platform": platform, "measurement": m.measurement(platform), "hostData": fmt.Sprintf("%x", filled(m.hostData, 32)),
		"reportData": fmt.Sprintf("%x", filled(m.data, 64)), "tcb": m.tcb().String(), "evaluation": m.evaluation(), "debug": m.debug,
	}))}
}

var (
	now    = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	policy = fmt.Appendf(nil, `{
		"snp": {"measurements": [%q], "hostData": {"%[3]x": ""}, "tcbVersions": {"00a00f11": {"boot_loader": 4, "tee": 0, "snp": 24, "microcode": 219}}},
		"tdx": {"measurements": [%[2]q], "hostData": ["%[3]x"], "minimumTcbEvaluationDataNumber": 18}}`,
		machine{}.measurement(app.EvidenceSNP), machine{}.measurement(app.EvidenceTDX), filled(0, 32))
)

func TestSignedAndSimulatedEvidenceFailTheSameCheck(t *testing.T) {
	root := testkit.Must(simulated.NewRoot())
	verifier := attestation.Verifier{
		OfNode: func(p *attest.Policy) attest.Verifier {
			return attest.Verifier{Policy: p, SNP: snp.Verifier{Roots: root}}
		},
		Simulation: unsigned.Examine,
	}
	for _, c := range []struct {
		machine
		check, found string
	}{
		{machine{}, "", ""},
		{machine{code: 1}, "measurement", "is not in the policy: "},
		{machine{hostData: 0xab}, "host data", "abababab"},
		{machine{data: 0xcd}, "report data", "cdcdcdcd"},
		{machine{isOld: true}, "TCB version", "17"},
		{machine{debug: true}, "guest policy", "debug"},
	} {
		for _, platform := range []string{app.EvidenceSNP, app.EvidenceTDX} {
			for _, e := range []app.Evidence{c.signed(root, platform), c.unsigned(platform)} {
				attested, err := verifier.VerifyEvidence(e, make([]byte, 32), policy, now)
				refusal, isRefusal := errors.AsType[*app.EvidenceError](err)
				switch {
				case c.check == "":
					if err != nil || attested.Platform != platform || attested.Measurement != c.measurement(platform) {
						t.Errorf("%s as %s: got %+v, %v", platform, e.Format, attested, err)
					}
				case !isRefusal || refusal.Check != c.check || !strings.Contains(strings.ToLower(refusal.Reason), c.found) || attested != app.Attested{}:
					t.Errorf("%s as %s: got %v, want the check %q with %q", platform, e.Format, err, c.check, c.found)
				case c.debug != (refusal.Found == nil), !c.debug && refusal.Found.Measurement != c.measurement(platform):
					t.Errorf("%s as %s: the check %q has found %+v", platform, e.Format, c.check, refusal.Found)
				}
			}
		}
	}
}

func TestNoPolicyAcceptsMoreThanItSays(t *testing.T) {
	verifier := attestation.Verifier{Simulation: unsigned.Examine}
	for text, want := range map[string]string{
		`null`:                               "host data",
		`{}`:                                 "host data",
		`undefined`:                          "policy is not valid",
		`{"virtual": {}}`:                    `unknown field "virtual"`,
		`{"snp": {"chips": []}}`:             `unknown field "chips"`,
		`{"tdx": {"measurements": ["abc"]}}`: "needs minimumTcbEvaluationDataNumber",
	} {
		_, err := verifier.VerifyEvidence(machine{}.unsigned(app.EvidenceSNP), make([]byte, 32), []byte(text), now)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestAllBytesOfTheReportDataCount(t *testing.T) {
	verifier := attestation.Verifier{Simulation: unsigned.Examine}
	for size, want := range map[int]string{0: "pass 32 or 64", 32: "another nonce", 48: "pass 32 or 64", 64: "<nil>"} {
		_, err := verifier.VerifyEvidence(machine{data: 7}.unsigned(app.EvidenceSNP), filled(7, size), policy, now)
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%d bytes: got %v, want %q", size, err, want)
		}
	}
}

func TestNoNodeLinksTheSimulation(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), "go", "list", "-e", "-deps", "synod/cmd/synod-node", "synod/cmd/synod-ledger", "synod/serve", "synod/jsapp").Output()
	testkit.NoError(t, err)
	linked := strings.Fields(string(out))
	if !slices.Contains(linked, "synod/internal/script/attestation") || slices.Contains(linked, "synod/internal/script/attestation/unsigned") {
		t.Error("a node must link the verifier, and not the simulation")
	}
}
