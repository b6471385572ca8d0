package evidence

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/snp"
	"synod/internal/trust/succession"
)

// policyFormat is the value of Policy.Format.
const policyFormat = "synod attestation policy 1"

// Policy says what a service may run. People review it and keep it with their sources. What it
// does not have is not compared. But if it has the code for one platform, nodes on all others are
// refused.
type Policy struct {
	Format  string `json:"format"`
	Comment string `json:"comment,omitempty"`
	// Service has the SHA-256 of the service's public keys (SubjectPublicKeyInfo).
	Service []Value `json:"service_keys,omitempty"`
	// Consortium makes the policy a trust file: it says whose signatures lead to the service's later keys.
	Consortium *succession.Consortium `json:"consortium,omitempty"`
	// FollowFirmware is outside Consortium, which members' records and other policies copy.
	FollowFirmware *FollowFirmware `json:"follow_firmware,omitempty"`
	SNP            *SNP            `json:"snp,omitempty"`
	// SNPEarlier is what may have had the service's key besides SNP, but may no longer run or join.
	// Its platform flags replace those of SNP.
	SNPEarlier *SNP `json:"snp_earlier,omitempty"`
	TDX        *TDX `json:"tdx,omitempty"`
	// AzureCVM uses the firmware versions of SNP.
	AzureCVM *AzureCVM `json:"azure_cvm,omitempty"`
	// TDXEarlier and AzureCVMEarlier are like SNPEarlier. Their images and firmware combine with the present ones.
	TDXEarlier      *TDX      `json:"tdx_earlier,omitempty"`
	AzureCVMEarlier *AzureCVM `json:"azure_cvm_earlier,omitempty"`
	// TDXGracePeriod accepts firmware that Intel has as out of date. It is outside TDX, so that a file
	// without code can have it. TDXEarlierTCBDate is the oldest such firmware that may have had the service's key.
	TDXGracePeriod    *GracePeriod `json:"tdx_grace_period,omitempty"`
	TDXEarlierTCBDate string       `json:"tdx_earlier_tcb_date,omitempty"`
	// Virtual accepts virtual nodes, which prove nothing.
	Virtual *Code `json:"virtual,omitempty"`
	// NodeJoinPolicy has the SHA-256 of scripts that may admit more host data.
	NodeJoinPolicy []Value `json:"node_join_policy,omitempty"`
	// Constitution has the SHA-256 of texts, Application the digests of JavaScript
	// applications (see Application.Digest), or "none".
	Constitution []Value `json:"constitution,omitempty"`
	Application  []Value `json:"application,omitempty"`
	// ConstitutionEarlier is what may have been in force under the service's key, but may no longer be.
	ConstitutionEarlier []Value `json:"constitution_earlier,omitempty"`
}

// Value is an accepted value with a comment for reviewers.
type Value struct {
	Value   string `json:"value"`
	Comment string `json:"comment,omitempty"`
}

// Code is the code that may run on one platform. On SEV-SNP, host data is the SHA-256 of a
// container's security policy, and on virtual nodes that of the binary.
type Code struct {
	HostData     []Value `json:"host_data"`
	Measurements []Value `json:"measurements"`
}

// SNP is the code and the firmware for AMD SEV-SNP.
type SNP struct {
	Code
	UVM []UVM `json:"uvm_endorsements,omitempty"`
	TCB []TCB `json:"minimum_tcb"`
	// Chips has the IDs of the only chips that are accepted. Without it, all are.
	Chips []Value `json:"chips,omitempty"`
	// PlatformFlags has the values that flags of the machine must have.
	PlatformFlags map[string]bool `json:"platform_flags,omitzero"`
	// AllowVLEK accepts reports signed with a cloud provider's key, which do not identify their
	// chip.
	AllowVLEK bool `json:"allow_vlek,omitempty"`
}

// UVM is an accepted endorser of utility VMs, with the lowest security version.
type UVM struct {
	DID     string `json:"did"`
	Feed    string `json:"feed"`
	SVN     string `json:"svn"`
	Comment string `json:"comment,omitempty"`
}

// TCB is the lowest firmware version for one type of CPU.
type TCB struct {
	CPUID string `json:"cpuid"`
	snp.MinimumTCB
	Comment string `json:"comment,omitempty"`
}

// ParsePolicy reads a policy file, or the response of /gov/service/join-policy.
func ParsePolicy(b []byte) (*Policy, error) {
	const write = "write one with synod attest policy"
	text, err := textfile.Decode(b)
	if err != nil {
		return nil, err
	}
	if bytes.HasPrefix(bytes.TrimSpace(text), []byte("[")) { // often a large export of another tool, so it is not parsed
		return nil, hint.Add(errors.New("not a policy file: it begins a JSON array, and a policy is one object"), write)
	}
	var kind struct {
		Format  *string `json:"format"`
		Virtual *struct {
			HostData *json.RawMessage `json:"hostData"`
		} `json:"virtual"`
	}
	if err := textfile.UnmarshalUnique(text, &kind); err != nil {
		return nil, hint.Add(err, write)
	}
	if kind.Format == nil && kind.Virtual != nil && kind.Virtual.HostData != nil {
		var response attest.Policy
		if err := textfile.Unmarshal(text, &response); err != nil {
			return nil, err
		}
		return fromJoinPolicy(&response, "allowed to join"), nil
	}
	if kind.Format == nil || *kind.Format != policyFormat {
		return nil, hint.Add(fmt.Errorf("not a policy file: its member format has to be %q", policyFormat), write)
	}
	p := &Policy{}
	err = textfile.UnmarshalStrict(text, p) // a misspelled name would leave something unchecked
	if err != nil {
		return nil, hint.Add(err, `compare the file with one that synod attest policy writes. Lists of digests and chips have the form [{"value": "…"}]`)
	}
	return p, p.check()
}

// Encode returns the policy file.
func (p *Policy) Encode() ([]byte, error) {
	p.Format = policyFormat
	var out bytes.Buffer
	enc := json.NewEncoder(&out)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	err := enc.Encode(p)
	return out.Bytes(), err
}

// The lengths of digests, in hex digits.
const (
	sha256Digits = 64
	sha384Digits = 96
)

// check brings all values into the form in which they are compared, and refuses those that
// cannot match anything.
func (p *Policy) check() error {
	type list struct {
		name   string
		values []Value
		digits int
	}
	lists := []list{{"service_keys", p.Service, sha256Digits}, {"constitution", p.Constitution, sha256Digits}, {"application", p.Application, sha256Digits}}
	lists = append(lists, list{"node_join_policy", p.NodeJoinPolicy, sha256Digits}, list{"constitution_earlier", p.ConstitutionEarlier, sha256Digits})
	for i, c := range []parts{p.TDX.parts(), p.TDXEarlier.parts(), p.AzureCVM.parts(), p.AzureCVMEarlier.parts()} {
		if c.code == nil {
			continue
		}
		name := []string{"tdx", "tdx_earlier", "azure_cvm", "azure_cvm_earlier"}[i]
		lists = append(lists, list{name + ".host_data", c.code.HostData, sha256Digits}, list{name + ".measurements", c.code.Measurements, sha384Digits})
		if err := c.check(); err != nil {
			return fmt.Errorf("%s.%w", name, err)
		}
	}
	for i, s := range []*SNP{p.SNP, p.SNPEarlier} {
		if s == nil {
			continue
		}
		name := []string{"snp", "snp_earlier"}[i]
		lists = append(lists, list{name + ".host_data", s.HostData, sha256Digits}, list{name + ".measurements", s.Measurements, sha384Digits})
		if err := s.check(); err != nil {
			return fmt.Errorf("%s.%w", name, err)
		}
	}
	if p.Virtual != nil {
		lists = append(lists, list{"virtual.host_data", p.Virtual.HostData, sha256Digits})
	}
	for _, l := range lists {
		for i := range l.values {
			v := &l.values[i].Value
			if l.name == "application" && *v == noApplication {
				continue
			}
			if !normalize(v, l.digits) {
				return fmt.Errorf("%s[%d]: the value is %.100q, want %d hex digits", l.name, i, *v, l.digits)
			}
		}
	}
	return cmp.Or(p.checkGrace(), p.checkConsortium(), p.checkFollow())
}

// checkConsortium makes sure that a trust file names one key. A verifier that follows no succession
// compares service_keys, and so trusts less, but nothing else.
func (p *Policy) checkConsortium() error {
	if p.Consortium == nil {
		return nil
	}
	const write = "get the trust file again from a member, who writes it with synod trust write"
	err := p.Consortium.Validate()
	if err != nil {
		return hint.Add(fmt.Errorf("consortium.%w", err), write)
	}
	service, err := p.Consortium.Service()
	if err != nil {
		return err
	}
	if len(p.Service) != 1 || p.Service[0].Value != service.Fingerprint() {
		return hint.Add(fmt.Errorf("service_keys must have only %s, the key of consortium.service_certificate", service.Fingerprint()), write)
	}
	return nil
}

// normalize brings a digest into the form in which it is compared, and reports whether it is one.
func normalize(v *string, digits int) bool {
	*v = strings.ToLower(strings.Join(strings.Fields(strings.ReplaceAll(*v, ":", "")), ""))
	b, err := hex.DecodeString(*v)
	return err == nil && 2*len(b) == digits
}

// check is the part of Policy.check for endorsers, firmware and machines.
func (s *SNP) check() error {
	for i, u := range s.UVM {
		if _, err := strconv.ParseUint(u.SVN, 10, 64); err != nil || u.DID == "" || u.Feed == "" {
			return fmt.Errorf("uvm_endorsements[%d]: want did, feed, and svn with a number as text", i)
		}
	}
	for i := range s.TCB {
		t := &s.TCB[i]
		t.CPUID = strings.ToLower(t.CPUID)
		if b, err := hex.DecodeString(t.CPUID); err != nil || len(b) != 4 {
			return fmt.Errorf("minimum_tcb[%d]: cpuid is %.20q, want 8 hex digits", i, t.CPUID)
		}
	}
	if s.Chips != nil && len(s.Chips) == 0 {
		return errors.New("chips is empty: list the chips, or remove it to accept all")
	}
	for i := range s.Chips {
		v := &s.Chips[i].Value
		*v = strings.ToLower(*v)
		if b, err := hex.DecodeString(*v); err != nil || len(b) != snp.ChipID.Size && len(b) != 8 {
			return fmt.Errorf("chips[%d]: the value is %.140q, want 128 hex digits, or 16 for Turin", i, *v)
		}
	}
	for name := range s.PlatformFlags {
		if !snp.IsPlatformFlag(name) {
			return fmt.Errorf("platform_flags has %.60q, want one of %s, or mitigation_0 to mitigation_63", name, strings.Join(snp.PlatformFlags(), ", "))
		}
	}
	return nil
}

// NamesCode reports whether the policy has code for any platform. p may be nil.
func (p *Policy) NamesCode() bool {
	return p != nil && (p.SNP != nil || p.TDX != nil || p.AzureCVM != nil || p.Virtual != nil)
}

func values(list []Value) []string {
	out := make([]string, len(list))
	for i, v := range list {
		out[i] = v.Value
	}
	return out
}

func (c *Code) attest() attest.CodePolicy {
	if c == nil {
		return attest.CodePolicy{}
	}
	return attest.CodePolicy{HostData: values(c.HostData), Measurements: values(c.Measurements)}
}

// attest returns the policy as the verifier of evidence wants it.
func (p *Policy) attest() *attest.Policy {
	out := &attest.Policy{Virtual: p.Virtual.attest(), AzureCVM: p.AzureCVM.parts().attest()}
	if p.TDX != nil {
		out.TDX = attest.TDXPolicy{CodePolicy: p.TDX.parts().attest(), MinimumEvaluation: p.TDX.MinimumTCBEvaluation, GracePeriod: p.grace()}
	}
	if p.SNP == nil {
		return out
	}
	out.SNP = attest.SNPPolicy{
		HostData: map[string]string{}, Measurements: values(p.SNP.Measurements),
		TCBVersions: map[string]snp.MinimumTCB{}, UVMEndorsements: map[string]map[string]attest.UVMMinimum{},
		Chips: values(p.SNP.Chips), PlatformFlags: p.SNP.PlatformFlags,
	}
	for _, v := range p.SNP.HostData {
		out.SNP.HostData[v.Value] = ""
	}
	for _, t := range p.SNP.TCB {
		out.SNP.TCBVersions[t.CPUID] = t.MinimumTCB
	}
	for _, u := range p.SNP.UVM {
		if out.SNP.UVMEndorsements[u.DID] == nil {
			out.SNP.UVMEndorsements[u.DID] = map[string]attest.UVMMinimum{}
		}
		out.SNP.UVMEndorsements[u.DID][u.Feed] = attest.UVMMinimum{SVN: u.SVN}
	}
	return out
}
