package signing

import (
	"slices"

	"synod/internal/crypto/trusted"
	"synod/internal/trust/succession"
)

// signChange adds a statement about what a proposal does to the members. Unlike one about the resulting set, it
// still counts if another proposal passes first. The record keeps only the statement about the set.
func (d *decision) signChange(from, to []succession.Member, proposal string) {
	change := changeOf(from, to)
	s := d.statement(succession.KindChange)
	s.Proposal = proposal
	s.Members = succession.Keys(to)
	s.Added = succession.Keys(change.Added)
	s.Removed = succession.Keys(change.Removed)
	s.Awaited = succession.InactiveKeys(to)
	for _, id := range d.openProposals {
		if id != proposal && len(d.statementsOf(id)) > 0 {
			s.Open = append(s.Open, id)
		}
	}
	d.due = append(d.due, s)
}

// statementsOf returns those about members that name a proposal. It verifies nothing.
func (m *moment) statementsOf(proposal string) []*succession.Signed {
	var found []*succession.Signed
	for _, message := range m.messages {
		s, err := succession.Parse(message)
		if err == nil && s.Proposal == proposal && s.Kind != succession.KindSuccession && s.Kind != succession.KindFirmware {
			found = append(found, s)
		}
	}
	return found
}

// provesMembersBySets is provesMembers without the changes, and with nobody awaited. A trust file that 0.4.0 has
// written counts inactive members too, so it may follow only through signed sets.
func (m *moment) provesMembersBySets(c *succession.Consortium) bool {
	present := succession.Keys(m.members)
	if slices.Equal(present, succession.Keys(c.Members)) {
		return true
	}
	released := *c
	released.SetAwaited(nil)
	chain, err := released.Follow(slices.DeleteFunc(slices.Clone(m.messages), succession.IsChange))
	return err == nil && chain.HasMembers(present)
}

// isMissed reports whether a trust file that is older than the member's record may lack its signature under the
// present members. A member who was admitted before them, and has activated after them, has no such file. So each
// set with this member that a vote has signed stands for one. So does the set before a change: nobody signs the founders.
func (d *decision) isMissed() bool {
	present, own := succession.Keys(d.members), trusted.Fingerprint(d.signer)
	for _, message := range d.messages {
		s, err := succession.Parse(message)
		if err != nil || s.Kind == succession.KindSuccession || s.Proposal == "" || slices.Contains(d.openProposals, s.Proposal) {
			continue
		}
		keys := s.Before() // of a set, these are its members
		if !slices.Contains(keys, own) || !slices.Contains(present, s.SignerKey) || s.Verify() != nil {
			continue
		}
		file := &succession.Consortium{ServiceCertificate: string(s.Identity.PEM()), Floor: s.Root}
		if s.Kind == succession.KindChange {
			file.OpenProposals = append([]string{s.Proposal}, s.Open...)
		}
		for _, key := range keys {
			file.Members = append(file.Members, succession.Member{Key: key})
		}
		if !d.provesMembersBySets(file) {
			return true
		}
	}
	return false
}
