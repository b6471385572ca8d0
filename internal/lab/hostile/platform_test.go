package hostile

import (
	"crypto/sha256"
	"encoding/hex"
	"os"
	"time"

	"synod/client"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/lab/fakesnp"
	"synod/internal/lab/testkit"
	"synod/internal/node/config"
	"synod/internal/node/tee"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
)

var platforms = []attest.Platform{attest.PlatformSNP, attest.PlatformTDX, attest.PlatformAzureCVM}

// ownMachines are the further machines that members refuse on a platform.
var ownMachines = map[attest.Platform][]machine{
	attest.PlatformTDX:      {debugged, otherCommandLine, otherPlatform, oldFirmware, outdated},
	attest.PlatformAzureCVM: {debugged, otherCommandLine, otherPlatform, oldFirmware},
}

// The TCB evaluations by which Intel has the firmware of TDX as up to date.
const presentEvaluation, brokenEvaluation = 18, 15

// guest is a simulated machine with hardware evidence.
type guest interface {
	Machine() tee.Machine
	Configure(*config.Attestation)
	Evidence(data [64]byte) (attest.Quote, error)
	Measurement() []byte
	HostData() [32]byte
}

// snpGuest is a guest of SEV-SNP.
type snpGuest struct{ *fakesnp.Guest }

func (snpGuest) Configure(*config.Attestation) {}

func (g snpGuest) Evidence(data [64]byte) (attest.Quote, error) {
	report, err := g.Report(data)
	return attest.Quote{Format: attest.FormatSNP, Evidence: report, Endorsements: g.Chip.Endorsements(), UVMEndorsements: g.UVM}, err
}

func (g snpGuest) Measurement() []byte { return g.Image.Measurement[:] }

func (g snpGuest) HostData() [32]byte { return g.Image.HostData }

// guest returns a new guest, or nil for a virtual machine.
func (l *lab) guest(m machine) guest {
	switch {
	case m == virtual:
		return nil
	case m == otherPlatform: // the host can give its own image the values of the allowed one, in this model
		return l.onSNP(allowed, [48]byte(l.guest(allowed).Measurement()), documentOf(allowed))
	case l.platform == attest.PlatformTDX:
		return l.onTDX(m)
	case l.platform == attest.PlatformAzureCVM:
		return l.onAzure(m)
	default:
		return l.onSNP(m, image(m), documentOf(m))
	}
}

// documentOf returns the security policy or the launch document.
func documentOf(m machine) string {
	if m == otherHostData {
		return laxPolicy
	}
	return securityPolicy
}

func (l *lab) chip(m machine) *simulated.Chip {
	if chip := l.chips[m]; chip != nil {
		return chip
	}
	return l.chips[allowed]
}

func (l *lab) onSNP(m machine, measurement [48]byte, policy string) snpGuest {
	g := testkit.Must(fakesnp.New(l.root, l.chip(m), simulated.Guest{Measurement: measurement}, policy, testkit.Must(os.MkdirTemp(l.dir, "guest"))))
	if m == hostsEndorser || m == hostsImage {
		g.UVM = l.endorse(measurement)
		check(g.WriteFiles())
	}
	return snpGuest{g}
}

func (l *lab) onTDX(m machine) guest {
	td, document := simulated.TD{MRTD: [48]byte{'f'}, Debug: m == debugged}, sha256.Sum256([]byte(documentOf(m)))
	copy(td.ConfigID[:], document[:])
	if td.RTMR[1] = image(m); m == otherCommandLine {
		td.RTMR[2][0] = 1
	}
	g := testkit.Must(fakesnp.NewTDX(l.root, td))
	switch g.Collateral.Evaluation = presentEvaluation; m {
	case oldFirmware: // the host shows collateral from before Intel knew the fault
		g.Collateral.Evaluation = brokenEvaluation
	case otherCPU: // and collateral that has expired
		g.Collateral.Evaluation, g.Collateral.Issued = brokenEvaluation, time.Now().AddDate(0, -3, 0)
	case outdated:
		g.Collateral.Status = "OutOfDate"
	default:
	}
	return g
}

func (l *lab) onAzure(m machine) guest {
	kernel := image(m)
	firmware, boot := simulated.Guest{Measurement: [48]byte{'f'}}, simulated.Boot{PCR11: [32]byte(kernel[:32]), Document: sha256.Sum256([]byte(documentOf(m)))}
	if m == debugged {
		firmware.Policy = 0x3001f | 1<<19
	}
	if m == otherCommandLine {
		boot.PCR12[0] = 1
	}
	return testkit.Must(fakesnp.NewAzure(l.root, l.chip(m), firmware, boot))
}

// measurement returns that of a machine, in hexadecimal.
func (l *lab) measurement(m machine) string { return l.measurements[m] }

// measure fills the measurements. Guests take long to make.
func (l *lab) measure() {
	l.measurements = map[machine]string{}
	for _, m := range []machine{allowed, faulty, hostsImage, otherCommandLine} {
		l.measurements[m] = hex.EncodeToString(l.guest(m).Measurement())
	}
}

// measurementAction returns the action that adds or removes a machine's measurement.
func (l *lab) measurementAction(verb string, m machine) client.Action {
	name := map[attest.Platform]string{attest.PlatformSNP: "snp", attest.PlatformTDX: "tdx", attest.PlatformAzureCVM: "azure_cvm"}[l.platform]
	return client.Action{Name: verb + "_" + name + "_measurement", Args: object{"measurement": l.measurement(m)}}
}

// policy returns what members accept.
func (l *lab) policy() *attest.Policy {
	code := attest.CodePolicy{Measurements: []string{l.measurement(allowed)}, HostData: []string{hostDataOf(securityPolicy)}}
	p := &attest.Policy{SNP: attest.SNPPolicy{TCBVersions: map[string]snp.MinimumTCB{milan: tcbRow(presentTCB)}}}
	switch l.platform {
	case attest.PlatformTDX:
		p.TDX = attest.TDXPolicy{CodePolicy: code, MinimumEvaluation: presentEvaluation}
	case attest.PlatformAzureCVM:
		p.AzureCVM = code
	default:
		p.SNP.Measurements, p.SNP.HostData = code.Measurements, map[string]string{code.HostData[0]: ""}
	}
	return p
}

// laxPolicy also accepts the bannable machines.
func (l *lab) laxPolicy() *attest.Policy {
	p := l.policy()
	p.SNP.TCBVersions[milan] = tcbRow(brokenTCB)
	measurements := []string{l.measurement(allowed), l.measurement(faulty)}
	switch l.platform {
	case attest.PlatformTDX:
		p.TDX.Measurements, p.TDX.MinimumEvaluation = measurements, brokenEvaluation
	case attest.PlatformAzureCVM:
		p.AzureCVM.Measurements = measurements
	default:
		p.SNP.Measurements = measurements
	}
	return p
}

// allowAll writes a join policy that admits all hardware with valid evidence.
func (l *lab) allowAll(put func(table string, key []byte, row any)) {
	for cpuid, policy := range map[string]string{milan: securityPolicy, otherMilan: laxPolicy} {
		put(tables.SNPTCBVersions, []byte(cpuid), tables.TCBVersion(tcbRow(brokenTCB)))
		put(tables.SNPHostData, []byte(hostDataOf(policy)), policy)
	}
	for _, measurement := range l.measurements {
		put(tables.SNPMeasurements, []byte(measurement), tables.AllowedToJoin)
	}
	own, ok := map[attest.Platform][2]string{
		attest.PlatformTDX:      {tables.TDXMeasurements, tables.TDXHostData},
		attest.PlatformAzureCVM: {tables.AzureCVMMeasurements, tables.AzureCVMHostData},
	}[l.platform]
	if !ok {
		return
	}
	for _, measurement := range l.measurements {
		put(own[0], []byte(measurement), tables.AllowedToJoin)
	}
	for _, document := range []string{securityPolicy, laxPolicy} {
		put(own[1], []byte(hostDataOf(document)), tables.AllowedToJoin)
	}
	put(tables.TDXMinimumTCB, tables.UnitKey(), 1)
}

// refusesCode reports whether members refuse code in a record of key holders.
func (l *lab) refusesCode(c founding.Code) bool {
	if c.Platform == "" {
		c.Platform = attest.PlatformSNP
	}
	return c.Platform != l.platform || c.Measurement != l.measurement(allowed) || c.HostData != hostDataOf(securityPolicy)
}

func refusesFirmware(f founding.Firmware) bool {
	if f.Platform == attest.PlatformTDX {
		return f.Evaluation < presentEvaluation
	}
	return f.CPUID != milan || f.TCB != presentTCB.String()
}
