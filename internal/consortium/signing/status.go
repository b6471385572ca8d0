package signing

import (
	"cmp"
	"slices"

	"synod"
	"synod/internal/crypto/attest/snp"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
)

// Status says what members have signed, and what is missing. It is for people, and decides no trust.
type Status struct {
	Key     string              `json:"service_key"`
	Members []succession.Member `json:"members"`
	// MembersDigest is what Confirm takes.
	MembersDigest string `json:"members_digest"`
	// Recovery is about the recovery that has made the present key, or nil.
	Recovery *Progress `json:"recovery,omitempty"`
	// Signed has all successions and members that have a valid signature, oldest first.
	Signed []Subject `json:"signed"`

	// With a trust file: why it does not accept the service, which change of members it cannot
	// follow, and why it should be written again.
	Refusal  string  `json:"refusal,omitempty"`
	Unproven *Change `json:"unproven,omitempty"`
	// Remedy says who can end Unproven, and how.
	Remedy   string `json:"remedy,omitempty"`
	Outdated string `json:"outdated,omitempty"`

	// With a trust file that follows firmware: what members have signed since its floor, and what it lacks.
	Firmware   []string     `json:"firmware,omitempty"`
	Unfollowed []Unfollowed `json:"unfollowed,omitempty"`
}

// Progress counts the present members who have signed a succession.
type Progress struct {
	OldKey  string              `json:"old_key"`
	Signed  int                 `json:"signed"`
	Needed  int                 `json:"needed"`
	Missing []succession.Member `json:"missing"`
	// Copy is set by a caller whose records say that the service is a copy, which needs no succession.
	Copy bool `json:"copy,omitempty"`
}

// Subject is one succession or set of members, with the keys of its signers.
type Subject struct {
	Kind     succession.Kind `json:"kind"`
	Key      string          `json:"service_key"`
	OldKey   string          `json:"old_key,omitempty"`
	LastKept synod.TxID      `json:"last_kept,omitzero"`
	Members  []string        `json:"members,omitempty"`
	Proposal string          `json:"proposal,omitempty"`
	Signers  []string        `json:"signers"`
	// Voters has the keys of those who counted before the proposal, by the word of one who has signed its change.
	Voters []string `json:"-"`
}

// ReadStatus describes the service with a certificate. policy may be nil, and so are roots outside tests.
func ReadStatus(node *evidence.Gatherer, certificate string, policy *evidence.Policy, roots snp.Roots) (*Status, error) {
	m, err := observe(node, certificate)
	if err != nil {
		return nil, err
	}
	offer, err := m.readOffer()
	if err != nil {
		return nil, err
	}
	s := &Status{Key: m.key, Members: m.members, MembersDigest: Digest(m.members)}
	file := consortiumOf(policy)
	if file != nil {
		err = s.compare(m, file)
		if err != nil {
			return nil, err
		}
	}
	if file != nil && policy.FollowsFirmware() {
		err = s.compareFirmware(m, policy, roots)
		if err != nil {
			return nil, err
		}
	}
	s.Signed = subjects(m.messages)
	if offer.Ledger() != nil {
		more, missing := succession.Missing(m.messages, m.key, m.members)
		signed := len(m.members) - len(missing)
		s.Recovery = &Progress{
			OldKey: offer.Ledger().ServiceKey, Signed: signed, Needed: min(signed+more, succession.Majority(len(m.members))),
			Missing: append([]succession.Member{}, missing...),
		}
	}
	return s, nil
}

func (s *Status) compare(m *moment, file *succession.Consortium) error {
	err := m.acceptedBy(file)
	if ReasonOf(err) == ReasonUnproven || lacksLedgerFile(err) {
		s.Refusal = err.Error()
	} else if err != nil {
		return err
	}
	if !m.provesMembers(file) {
		s.Unproven = changeOf(file.Members, m.members)
		s.Remedy = m.remedy(file)
	}
	s.Outdated, err = file.Outdated(m.memberList, m.info)
	return err
}

func subjects(messages [][]byte) []Subject {
	var valid []*succession.Signed
	for _, message := range messages {
		s, err := succession.Parse(message)
		if err == nil && s.Kind != succession.KindFirmware && s.Verify() == nil {
			valid = append(valid, s)
		}
	}
	slices.SortStableFunc(valid, func(a, b *succession.Signed) int { return cmp.Compare(a.Root.TxID.SeqNo, b.Root.TxID.SeqNo) })
	// A vote signs both a change and a set. The change stands for both once it has its majority.
	passed := passedChanges(valid)
	voters := map[string][]string{}
	for _, s := range valid {
		if s.Kind == succession.KindChange {
			voters[s.Proposal] = succession.Without(s.Before(), s.Awaited)
		}
	}
	valid = slices.DeleteFunc(valid, func(s *succession.Signed) bool { return (s.Kind == succession.KindChange) != passed[s.Proposal] })
	all := []Subject{}
	index := map[string]int{}
	for _, s := range valid {
		i, known := index[s.Subject()]
		if !known {
			i = len(all)
			index[s.Subject()] = i
			all = append(all, Subject{Kind: s.Kind, Key: s.Identity.Fingerprint(), OldKey: s.OldKey, LastKept: s.LastKept, Members: s.Members, Proposal: s.Proposal})
		}
		all[i].Voters = voters[s.Proposal]
		all[i].Members = s.Members // those of the last signer, if other proposals have passed in between
		if !slices.Contains(all[i].Signers, s.SignerKey) {
			all[i].Signers = append(all[i].Signers, s.SignerKey)
		}
	}
	return all
}

// passedChanges returns the proposals whose change has the signatures of most of the members who could vote,
// as one of its signers has counted them.
func passedChanges(valid []*succession.Signed) map[string]bool {
	signers := map[string][]string{}
	passed := map[string]bool{}
	for _, s := range valid {
		if s.Kind == succession.KindChange {
			signers[s.Proposal] = append(signers[s.Proposal], s.SignerKey)
			passed[s.Proposal] = passed[s.Proposal] || s.HasMajority(signers[s.Proposal])
		}
	}
	return passed
}
