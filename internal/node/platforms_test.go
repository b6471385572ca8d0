package node_test

import (
	"encoding/hex"
	"errors"
	"strings"
	"testing"
	"time"

	"synod/client"
	"synod/examples/logging/logapp"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/identity"
	"synod/internal/lab/fakesnp"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/node/tee"
)

// confidentialVM is a simulated machine of Intel TDX or of Azure.
type confidentialVM interface {
	Machine() tee.Machine
	Configure(*config.Attestation)
	attester
	Measurement() []byte
	HostData() [32]byte
}

func (s *service) onVM(vm confidentialVM) { s.machine, s.configure = vm.Machine(), vm.Configure }

func tdxVM(t *testing.T, change func(*simulated.TD, *simulated.Collateral)) confidentialVM {
	t.Helper()
	vm, err := fakesnp.NewTDX(snpRoot(), simulated.TD{MRTD: [48]byte{'f'}, RTMR: [4][48]byte{1: {'a'}, 3: {'d'}}})
	testkit.NoError(t, err)
	vm.Collateral.Evaluation = 18
	change(&vm.TD, &vm.Collateral)
	return vm
}

func azureVM(t *testing.T, tcbBelow byte, change func(*simulated.Guest, *simulated.Boot)) confidentialVM {
	t.Helper()
	tcb := presentTCB
	tcb[6] -= tcbBelow
	chip, err := snpRoot().NewChip(simulated.Model{TCB: tcb, ID: [64]byte{1}})
	testkit.NoError(t, err)
	firmware, boot := build('f'), simulated.Boot{PCR11: [32]byte{'a'}, Document: [32]byte{'d'}}
	change(&firmware, &boot)
	vm, err := fakesnp.NewAzure(snpRoot(), chip, firmware, boot)
	testkit.NoError(t, err)
	return vm
}

// attester makes evidence, also if it is invalid.
type attester interface {
	Evidence(data [64]byte) (attest.Quote, error)
}

type onSNP struct{ *fakesnp.Guest }

func (g onSNP) Evidence(data [64]byte) (attest.Quote, error) {
	report, err := g.Report(data)
	return attest.Quote{Format: attest.FormatSNP, Evidence: report, Endorsements: g.Chip.Endorsements()}, err
}

// applicantOn returns a join request with the evidence of a machine.
func applicantOn(t *testing.T, vm attester) *applicant {
	t.Helper()
	a := newApplicant(t)
	data, err := attest.ReportDataOf(&a.key.PublicKey)
	testkit.NoError(t, err)
	quote, err := vm.Evidence([64]byte(append(data[:], make([]byte, 32)...)))
	testkit.NoError(t, err)
	a.body["quote_info"], a.body["startup_seqno"] = core.QuoteInfo(quote), 1_000_000
	return a
}

func (s *service) wantResponse(a *applicant, text string) {
	s.t.Helper()
	if got := s.apply(s.nodes[0], a); !strings.Contains(got.body, text) {
		s.t.Errorf("got %d %s, want %s", got.status, got.body, text)
	}
}

func TestServiceOnTDX(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	type (
		td         = simulated.TD
		collateral = simulated.Collateral
	)
	home := tdxVM(t, func(*td, *collateral) {}) // as in a cloud: its host data is zero
	old := tdxVM(t, func(_ *td, c *collateral) { c.Evaluation = 17 })
	livesOn(t, "tdx", home, old, "its TCB evaluation is 17, older than 18", map[string]confidentialVM{
		"TCB version is not accepted":      old,
		"measurement is not in the policy": tdxVM(t, func(v *td, _ *collateral) { v.RTMR[3][0]++ }),
		"host data is not in the policy":   tdxVM(t, func(v *td, _ *collateral) { v.ConfigID[0]++ }),
		"debug":                            tdxVM(t, func(v *td, _ *collateral) { v.Debug = true }),
		"expired":                          tdxVM(t, func(_ *td, c *collateral) { c.Issued = time.Now().AddDate(0, -3, 0) }),
		"revoked":                          tdxVM(t, func(_ *td, c *collateral) { c.Revoked = true }),
		"OutOfDate":                        tdxVM(t, func(_ *td, c *collateral) { c.Status = "OutOfDate" }),
	}, client.Action{Name: "set_tdx_minimum_tcb_evaluation", Args: object{"number": 17}})
}

func TestServiceOnAzureCVM(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	type (
		firmware = simulated.Guest
		boot     = simulated.Boot
	)
	home, old := azureVM(t, 0, func(*firmware, *boot) {}), azureVM(t, 1, func(*firmware, *boot) {})
	livesOn(t, "azure_cvm", home, old, "too old", map[string]confidentialVM{
		"TCB version is not accepted":      old,
		"measurement is not in the policy": azureVM(t, 0, func(_ *firmware, b *boot) { b.PCR4[0]++ }),
		"host data is not in the policy":   azureVM(t, 0, func(_ *firmware, b *boot) { b.Document[0]++ }),
		"debug":                            azureVM(t, 0, func(f *firmware, _ *boot) { f.Policy = 0x3001f | 1<<19 }),
		"command line":                     azureVM(t, 0, func(_ *firmware, b *boot) { b.PCR12[0]++ }),
	}, client.Action{Name: "set_snp_minimum_tcb_version_hex", Args: object{"cpuid": "00a00f11", "tcb_version": "db17000000000004"}})
}

// livesOn takes one service through its life on a platform: each further one would cost seconds. old has
// older firmware, which lower allows, but which is no twin of home for the reason noTwin.
func livesOn(t *testing.T, platform string, home, old confidentialVM, noTwin string, refused map[string]confidentialVM, lower client.Action) {
	s := newService(t)
	s.app = logapp.New()
	s.onVM(home)
	s.launch(s.startCommand(), s.directories())
	s.open()
	if _, statement := s.founded(); !statement.Ceiling || !statement.TwinsOnly || !statement.Rekeys {
		t.Errorf("got %+v, want the rules of hardware", statement)
	}
	for reason, vm := range refused {
		s.wantResponse(applicantOn(t, vm), reason)
	}
	virtual := newApplicant(t)
	virtual.body["startup_seqno"] = 1_000_000
	s.wantResponse(virtual, "the node is virtual")

	// The lists of one platform admit no other one, and the policy is checked again when members trust a node.
	hostData := home.HostData()
	double := guest(t, simulated.Guest{Measurement: [48]byte(home.Measurement())}, "", presentTCB)
	double.Image.HostData = hostData
	s.wantResponse(applicantOn(t, onSNP{double}), "host data is not in the policy")
	waiting := applicantOn(t, home)
	s.wantResponse(waiting, "Pending")
	code := object{"measurement": hex.EncodeToString(home.Measurement())}
	trust := trustAction(identity.NodeIDOf(&waiting.key.PublicKey))
	if _, err := s.propose(client.Action{Name: "remove_" + platform + "_measurement", Args: code}, trust); err == nil || !strings.Contains(err.Error(), "no longer allows") {
		t.Errorf("got %v, want a refusal of the removed code", err)
	}

	before := len(ledgerSecrets(s.Node))
	s.pass(lower, client.Action{Name: "set_sealed_resume", Args: object{"allowed": true}})
	if got := len(ledgerSecrets(s.Node)); got != before+1 {
		t.Errorf("got %d ledger secrets after new rules, want %d", got, before+1)
	}
	s.logs(s.nodes[0], "this node seals nothing")
	if state := s.sealing(); !strings.HasPrefix(state.Key, "none: ") || state.At != nil {
		t.Errorf("got %+v, want no key and its reason", state)
	}
	s.record(1, "private")

	next := s.recover(false)
	resumed := &service{t: t, app: s.app, dir: t.TempDir()}
	resumed.onVM(home)
	resumed.write("previous.pem", s.ServiceCertificate())
	if err := resumed.tryCommand(resumed.resumeCommand()); !errors.Is(err, attest.ErrNoSealingKey) {
		t.Errorf("resume: got %v, want %v", err, attest.ErrNoSealingKey)
	}
	next.governed()
	early := applicantOn(t, old)
	next.wantResponse(early, "Pending")
	if _, err := next.propose(trustAction(identity.NodeIDOf(&early.key.PublicKey))); err == nil || !strings.Contains(err.Error(), noTwin) {
		t.Errorf("trusting older firmware before the shares: got %v, want %q", err, noTwin)
	}
	twin := next.join(nil)
	next.logs(twin, "Node has now joined")
	next.reopen()
	next.shows(twin, 1, "private")

	next.onVM(old)
	later := next.join(func(cfg object) { cfg["attestation"] = object{"snp_endorsements_cache_directory": t.TempDir()} })
	next.trust(later)
	next.shows(later, 1, "private")
	next.auditPasses(next.nodes[0])
}
