package release

import (
	"maps"
	"slices"
	"strings"

	"synod/client"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/snp"
)

// Code is what a join policy allows: lists by type, as in the arguments of approve_release (see
// constitutions/managed/releases.js).
type Code map[string][]string

// The types of code.
const (
	VirtualHostData    = "virtual_host_data"
	VirtualMeasurement = "virtual_measurement"
	SNPHostData        = "snp_host_data"
	SNPMeasurement     = "snp_measurement"
	SNPEndorsement     = "snp_uvm_endorsement" // "DID FEED SVN"
	SNPMinimumTCB      = "snp_minimum_tcb"     // "CPUID VERSION", the version in 16 hex digits

	// No release has these, and none replaces them. Members allow them for nodes of their own.
	tdxHostData      = "tdx_host_data"
	azureCVMHostData = "azure_cvm_host_data"
)

// removal has the action that removes code of a type, and its arguments. They are the first words of
// the code, and identify it.
var removal = map[string]struct {
	action string
	args   []string
}{
	VirtualHostData:    {"remove_virtual_host_data", []string{"host_data"}},
	VirtualMeasurement: {"remove_virtual_measurement", []string{"measurement"}},
	SNPHostData:        {"remove_snp_host_data", []string{"host_data"}},
	SNPMeasurement:     {"remove_snp_measurement", []string{"measurement"}},
	SNPEndorsement:     {"remove_snp_uvm_endorsement", []string{"did", "feed"}},
}

// nameOf returns the part of a code that identifies it. Members may raise a security version later.
func nameOf(kind, code string) string {
	words := map[string]int{SNPEndorsement: 2, SNPMinimumTCB: 1}[kind]
	if words == 0 {
		return code
	}
	all := strings.SplitN(code, " ", words+1)
	return strings.Join(all[:min(words, len(all))], " ")
}

// CodeOf returns what a join policy allows.
func CodeOf(p *attest.Policy) Code {
	c := Code{
		VirtualHostData: p.Virtual.HostData, VirtualMeasurement: p.Virtual.Measurements,
		SNPMeasurement: p.SNP.Measurements, SNPHostData: slices.Sorted(maps.Keys(p.SNP.HostData)), SNPMinimumTCB: slices.Sorted(maps.Keys(p.SNP.TCBVersions)),
		tdxHostData: p.TDX.HostData, azureCVMHostData: p.AzureCVM.HostData,
	}
	for _, did := range slices.Sorted(maps.Keys(p.SNP.UVMEndorsements)) {
		for _, feed := range slices.Sorted(maps.Keys(p.SNP.UVMEndorsements[did])) {
			c[SNPEndorsement] = append(c[SNPEndorsement], did+" "+feed)
		}
	}
	return c
}

// Policy returns the code of a release for AMD SEV-SNP, to verify evidence with.
func (c Code) Policy() (*attest.Policy, error) {
	p := attest.SNPPolicy{
		Measurements: c[SNPMeasurement], HostData: map[string]string{},
		TCBVersions: map[string]snp.MinimumTCB{}, UVMEndorsements: map[string]map[string]attest.UVMMinimum{},
	}
	for _, digest := range c[SNPHostData] {
		p.HostData[digest] = ""
	}
	for _, code := range c[SNPEndorsement] {
		did, rest, _ := strings.Cut(code, " ")
		feed, svn, _ := strings.Cut(rest, " ")
		if p.UVMEndorsements[did] == nil {
			p.UVMEndorsements[did] = map[string]attest.UVMMinimum{}
		}
		p.UVMEndorsements[did][feed] = attest.UVMMinimum{SVN: svn}
	}
	for _, code := range c[SNPMinimumTCB] {
		cpuid, version, _ := strings.Cut(code, " ")
		minimum, err := snp.ParseMinimumTCB(cpuid, version)
		if err != nil {
			return nil, err
		}
		p.TCBVersions[cpuid] = minimum
	}
	return &attest.Policy{SNP: p}, nil
}

// OrMinimumTCB returns c with a minimum version of firmware, unless c has its own or minimum is "".
func (c Code) OrMinimumTCB(minimum string) Code {
	if minimum == "" || len(c[SNPMinimumTCB]) > 0 {
		return c
	}
	with := Code{}
	maps.Copy(with, c)
	with[SNPMinimumTCB] = []string{strings.ToLower(minimum)}
	return with
}

// Has reports whether the policy c allows all code of a release.
func (c Code) Has(release Code) bool {
	for kind, list := range release {
		for _, code := range list {
			if !slices.ContainsFunc(c[kind], func(allowed string) bool { return nameOf(kind, allowed) == nameOf(kind, code) }) {
				return false
			}
		}
	}
	return true
}

// HardwareOnly reports whether the policy c admits nodes on confidential hardware, and no virtual ones.
func (c Code) HardwareOnly() bool {
	hardware := len(c[SNPHostData])+len(c[tdxHostData])+len(c[azureCVMHostData]) > 0
	return hardware && (len(c[VirtualHostData]) == 0 || len(c[VirtualMeasurement]) == 0)
}

// Without returns the code in the policy c that a release replaces. A minimum version of firmware
// stays. So does the measurement of virtual nodes, which is the same for all, unless the release
// has none.
func (c Code) Without(release Code) Code {
	replaced := Code{}
	for kind, list := range c {
		if _, removable := removal[kind]; !removable || kind == VirtualMeasurement && len(release[VirtualHostData]) > 0 {
			continue
		}
		for _, code := range list {
			if name := nameOf(kind, code); !slices.ContainsFunc(release[kind], func(new string) bool { return nameOf(kind, new) == name }) {
				replaced[kind] = append(replaced[kind], name)
			}
		}
	}
	return replaced
}

// Removals returns one action for each code.
func (c Code) Removals() (actions []client.Action) {
	for _, kind := range slices.Sorted(maps.Keys(c)) {
		for _, code := range c[kind] {
			words, args := []string{code}, map[string]any{}
			if len(removal[kind].args) > 1 {
				words = strings.SplitN(code, " ", len(removal[kind].args))
			}
			for i, word := range words {
				args[removal[kind].args[i]] = word
			}
			actions = append(actions, client.Action{Name: removal[kind].action, Args: args})
		}
	}
	return actions
}
