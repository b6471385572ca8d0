package signing

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
	"synod/receipt"
)

// File is a new trust file. Policy.Encode returns its text.
type File struct {
	Policy   *evidence.Policy `json:"policy"`
	Warnings []string         `json:"warnings,omitempty"`
}

// TrustFile makes a trust file for the service with a certificate. It keeps the constraints of base, which
// may be nil. If base is a trust file, members must have signed the present key and members. Otherwise
// the members are the word of that service, and the caller shows them to its user.
//
// If certificate has endorsed earlier keys (trusted.Identity.HistoryPEM), the file also verifies their receipts.
func TrustFile(node *evidence.Gatherer, certificate string, base *evidence.Policy) (*File, error) {
	m, err := observe(node, certificate)
	if err != nil {
		return nil, err
	}
	if len(m.members) == 0 {
		return nil, refuse(ReasonNotMember, "the service has only operators as members, so nobody could sign a succession: add a member first")
	}
	policy := evidence.Policy{}
	if base != nil {
		policy = *base
	}
	next := m.consortium(m.members, m.awaitedAfter(policy.Consortium))
	next.ServiceCertificate = string(m.service.HistoryPEM())
	next.Shareholders, err = succession.Shareholders(m.memberList, m.info)
	if err != nil {
		return nil, err
	}
	old := policy.Consortium
	listed := slices.ContainsFunc(policy.Service, func(v evidence.Value) bool { return v.Value == m.key })
	switch {
	case old != nil:
		err = m.followsFrom(old)
		if err != nil {
			return nil, err
		}
		next.Threshold = old.Needed(len(m.members))
	case len(policy.Service) > 0 && !listed:
		return nil, refuse(ReasonUnproven, "the service's key %s is not in the policy's service_keys", m.key)
	}
	err = next.Validate()
	if err != nil {
		return nil, err
	}
	if policy.FollowsFirmware() {
		carried, err := m.carryFirmware(&policy)
		if err != nil {
			return nil, err
		}
		policy = *carried
	}
	policy.Consortium = next
	policy.Service = []evidence.Value{{Value: m.key}}
	return &File{Policy: &policy, Warnings: m.warnings(&policy)}, nil
}

// followsFrom checks that members have signed all that has changed since a trust file.
func (m *moment) followsFrom(old *succession.Consortium) error {
	err := m.acceptedBy(old)
	if err == nil && !m.provesMembers(old) {
		return refuse(ReasonUnproven, "the service lists other members than the trust file, and too few of the file's members have signed that change: %s", m.remedy(old))
	}
	return err
}

// remedy names the step after which a trust file follows the present members, and who can take it.
func (m *moment) remedy(file *succession.Consortium) string {
	present := succession.Keys(m.members)
	able := m.follow(file).CouldSign(present)
	for _, s := range m.statementsOf("") {
		if slices.Equal(s.Members, present) && s.Identity.Fingerprint() == m.key && s.Root.TxID.SeqNo >= file.Floor.TxID.SeqNo && s.Verify() == nil {
			able = slices.DeleteFunc(able, func(key string) bool { return key == s.SignerKey })
		}
	}
	var names []string
	for _, member := range m.members {
		if slices.Contains(able, member.Key) {
			name, _, _ := strings.Cut(member.Comment, ", member ")
			names = append(names, strconv.Quote(name))
		}
	}
	if len(names) == 0 {
		return "too few of them are left to sign, so write a new file with synod trust write --service-cert"
	}
	slices.Sort(names)
	return "ask " + strings.Join(names, " and ") + " to run synod trust sign"
}

// acceptedBy checks the key and the history against a trust file.
func (m *moment) acceptedBy(file *succession.Consortium) error {
	key, err := m.follow(file).Key(m.key)
	if err != nil {
		return refuse(ReasonUnproven, "%v", err)
	}
	for _, root := range []*receipt.SignedRoot{file.Floor, key.Root} {
		ok, err := m.extends(root)
		if err != nil {
			return err
		}
		if !ok {
			return refuse(ReasonUnproven, "the node's history does not extend %s, which the trust file demands", root.TxID)
		}
	}
	return nil
}

func (m *moment) warnings(policy *evidence.Policy) []string {
	var warnings []string
	active := 0
	for _, member := range m.members {
		if m.roster.isActive(member.Key) {
			active++
		}
	}
	if active < policy.Consortium.NeededOfActive() {
		warnings = append(warnings, fmt.Sprintf("a recovery needs the approval of %d of the %d members, but the number of active members is %d: ask the others to join",
			policy.Consortium.NeededOfActive(), len(m.members), active))
	}
	if m.anchor != nil && m.anchor.Hardware && !policy.NamesCode() {
		warnings = append(warnings, "the service runs on hardware, but the file lists no allowed code, so its users check no evidence: begin with a policy that lists the allowed code")
	}
	return warnings
}
