package evidence

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"synod/internal/base/hint"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/snp"
	"synod/internal/trust/succession"
)

// FollowFirmware makes a trust file accept its images also on firmware that members have signed.
type FollowFirmware struct {
	// Signed has what members had signed at the floor, in the form of succession.IsFirmware.
	Signed []Value `json:"signed,omitempty"`
}

// FollowsFirmware reports whether the policy, which may be nil, has chosen that.
func (p *Policy) FollowsFirmware() bool { return p != nil && p.FollowFirmware != nil }

// CanFollowFirmware refuses a policy that cannot pin the members' code apart from the firmware. p may be nil.
func (p *Policy) CanFollowFirmware() error {
	if p.imageCount() > 0 {
		return nil
	}
	return hint.Add(
		errors.New("only a policy with images in tdx or azure_cvm can follow firmware. A measurement is one digest of firmware and code, and SEV-SNP has nothing else"),
		"on Intel TDX and Azure's VMs, begin with the policy that synod image measure writes")
}

func (p *Policy) imageCount() int {
	if p == nil {
		return 0
	}
	return len(p.TDX.parts().images) + len(p.AzureCVM.parts().images)
}

// checkFollow is the part of Policy.check for FollowFirmware.
func (p *Policy) checkFollow() error {
	if !p.FollowsFirmware() {
		return nil
	}
	if p.Consortium == nil {
		return hint.Add(errors.New("follow_firmware needs a consortium, whose signatures it follows"), "remove it, and run synod trust write --follow-firmware")
	}
	signed := p.FollowFirmware.Signed
	if len(signed)*p.imageCount() > pairsMax {
		return fmt.Errorf("follow_firmware.signed and the images make more than %d pairs: remove those that no node runs", pairsMax)
	}
	for i := range signed {
		var err error
		signed[i].Value, err = ParseFirmware(signed[i].Value)
		if err != nil {
			return fmt.Errorf("follow_firmware.signed[%d]: %w", i, err)
		}
	}
	return p.CanFollowFirmware()
}

// ParseFirmware brings the name of a firmware into the form in which it is signed.
func ParseFirmware(text string) (string, error) {
	if normalize(&text, succession.TDXFirmwareDigits) || normalize(&text, succession.AzureFirmwareDigits) {
		return text, nil
	}
	return "", fmt.Errorf("the firmware is %.200q, want MRTD and then RTMR0 (%d hex digits), or Azure's launch measurement (%d)",
		text, succession.TDXFirmwareDigits, succession.AzureFirmwareDigits)
}

// WithSigned returns a copy whose FollowFirmware also has this firmware. The caller has verified its signatures.
func (p *Policy) WithSigned(firmware []string) *Policy {
	if !p.FollowsFirmware() {
		return p
	}
	signed := slices.Clone(p.FollowFirmware.Signed)
	for _, f := range firmware {
		if !slices.Contains(values(signed), f) {
			signed = append(signed, Value{Value: f})
		}
	}
	next := *p
	next.FollowFirmware = &FollowFirmware{Signed: signed}
	return &next
}

// WithStatements is WithSigned for the firmware that these messages prove to a trust file.
func (p *Policy) WithStatements(messages [][]byte) *Policy {
	if !p.FollowsFirmware() || p.Consortium == nil {
		return p
	}
	return p.WithSigned(p.Consortium.SignedFirmware(messages))
}

// Followed returns a copy that lists the signed firmware as any other. It may run while the join policy admits one
// of the file's images on it. After its removal there, it may only have had the service's key. So the service's word
// can take firmware away, but adds none. join may be nil.
func (p *Policy) Followed(join *attest.Policy) *Policy {
	if !p.FollowsFirmware() {
		return p
	}
	return p.WithoutRemoved(join, nil).WithAllSigned()
}

// WithAllSigned returns a copy that lists the signed firmware as any other, whether or not a join policy still admits it.
func (p *Policy) WithAllSigned() *Policy {
	if !p.FollowsFirmware() {
		return p
	}
	next := new(*p)
	for _, v := range next.FollowFirmware.Signed {
		next.TDX, next.AzureCVM = withFirmware(next.TDX, next.AzureCVM, v.Value)
	}
	return next
}

// WithoutRemoved returns a copy in which signed firmware that the join policy lacks is earlier firmware.
// proposed has the firmware that an open proposal may still add. The policy must follow firmware.
func (p *Policy) WithoutRemoved(join *attest.Policy, proposed []string) *Policy {
	join = cmp.Or(join, &attest.Policy{})
	admitted := slices.Concat(join.TDX.Measurements, join.AzureCVM.Measurements)
	next := *p
	next.FollowFirmware = &FollowFirmware{}
	for _, v := range p.FollowFirmware.Signed {
		isAdmitted := slices.ContainsFunc(p.measurementsOn(v.Value), func(m string) bool { return slices.Contains(admitted, m) })
		if isAdmitted || slices.Contains(proposed, v.Value) {
			next.FollowFirmware.Signed = append(next.FollowFirmware.Signed, v)
		} else {
			next.TDXEarlier, next.AzureCVMEarlier = withFirmware(next.TDXEarlier, next.AzureCVMEarlier, v.Value)
		}
	}
	return &next
}

// withFirmware adds a firmware to a copy of its platform's section. Both sections may be nil.
func withFirmware(t *TDX, a *AzureCVM, firmware string) (*TDX, *AzureCVM) {
	none := Code{HostData: []Value{}, Measurements: []Value{}}
	switch {
	case slices.Contains(firmwareIn(t.parts(), a.parts()), firmware):
	case len(firmware) == succession.TDXFirmwareDigits:
		t = new(*cmp.Or(t, &TDX{Code: none}))
		t.Firmware = append(slices.Clip(t.Firmware), TDXFirmware{MRTD: firmware[:sha384Digits], RTMR0: firmware[sha384Digits:]})
	default:
		a = new(*cmp.Or(a, &AzureCVM{Code: none}))
		a.Firmware = append(slices.Clip(a.Firmware), Value{Value: firmware})
	}
	return t, a
}

func firmwareIn(sections ...parts) (firmware []string) {
	for _, section := range sections {
		for _, registers := range section.firmware {
			firmware = append(firmware, joined(registers))
		}
	}
	return firmware
}

// measurementsOn returns those of the policy's images on a firmware.
func (p *Policy) measurementsOn(firmware string) []string {
	on := parts{firmware: [][]register{{{value: &firmware}}}, images: p.AzureCVM.parts().images}
	if len(firmware) == succession.TDXFirmwareDigits {
		on.images = p.TDX.parts().images
	}
	return on.pairs()
}

// Refused returns the measurements on TDX and Azure that a join policy admits, and the policy does not.
func (p *Policy) Refused(join *attest.Policy) []string {
	own := p.Followed(join).attest()
	return slices.Concat(
		succession.Without(join.TDX.Measurements, own.TDX.Measurements),
		succession.Without(join.AzureCVM.Measurements, own.AzureCVM.Measurements))
}

// FirmwareFinder finds the firmware in a measurement, which is a digest of firmware and image. So a wrong value from
// any of its sources matches no measurement.
type FirmwareFinder struct {
	Firmware []string // candidates
	images   Policy
}

// AddPolicy adds the images and the firmware of a policy, which may be nil.
func (f *FirmwareFinder) AddPolicy(p *Policy) {
	if p == nil {
		return
	}
	f.Firmware = distinct(f.Firmware, firmwareIn(p.TDX.parts(), p.TDXEarlier.parts(), p.AzureCVM.parts(), p.AzureCVMEarlier.parts()))
	if p.FollowsFirmware() {
		f.Firmware = append(f.Firmware, values(p.FollowFirmware.Signed)...)
	}
	f.images.TDX = &TDX{Images: distinct(cmp.Or(f.images.TDX, &TDX{}).Images, cmp.Or(p.TDX, &TDX{}).Images)}
	f.images.AzureCVM = &AzureCVM{Images: distinct(cmp.Or(f.images.AzureCVM, &AzureCVM{}).Images, cmp.Or(p.AzureCVM, &AzureCVM{}).Images)}
}

func distinct[T comparable](list, more []T) []T {
	for _, item := range more {
		if !slices.Contains(list, item) {
			list = append(list, item)
		}
	}
	return list
}

// AddEvidence adds those of the nodes in a list of attestations. It ignores what it cannot read.
func (f *FirmwareFinder) AddEvidence(list []byte, roots snp.Roots) {
	nodes, _ := Read(list)
	for i := range nodes {
		f.AddPolicy(RegistersOf(&Check(&nodes[i], Options{Roots: roots, AllowOutOfDate: true, Stored: true}).Claims))
	}
}

// ByMeasurement returns the firmware of each known image on each candidate. A service can make up candidates, so
// it tries only the first pairsMax pairs.
func (f *FirmwareFinder) ByMeasurement() map[string]string {
	found := map[string]string{}
	for _, firmware := range f.Firmware[:min(len(f.Firmware), pairsMax/max(f.images.imageCount(), 1))] {
		for _, measurement := range f.images.measurementsOn(firmware) {
			found[measurement] = firmware
		}
	}
	return found
}

// followAdvice is added to the hint of a refusal that members' signatures could end.
const followAdvice = "The trust file follows firmware that members have signed: synod trust status shows missing signatures"

// adviseToSign adds followAdvice to a refusal for a measurement.
func (r *Result) adviseToSign(p *Policy) {
	isAboutCode := func(s Step) bool {
		return s.Result == Failed && slices.Contains([]string{string(attest.CheckMeasurement), stepJoinPolicy, stepNodes}, s.Name)
	}
	if p.FollowsFirmware() && slices.ContainsFunc(r.Steps, isAboutCode) {
		r.Hint += ". " + followAdvice
	}
}

// MayHaveSignedFirmware reports whether the service admits nodes on a platform whose firmware a trust file can follow.
func (a *Answers) MayHaveSignedFirmware() bool {
	join := a.join()
	return join != nil && len(join.TDX.Measurements)+len(join.AzureCVM.Measurements) > 0
}
