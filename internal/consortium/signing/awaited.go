package signing

import (
	"errors"
	"slices"

	"synod/internal/consortium/rules"
	"synod/internal/crypto/trusted"
	"synod/internal/govwire"
	"synod/internal/trust/succession"
)

// readAdmitted finds the inactive members whom a vote has admitted, by the service's word. The others are founders,
// and count before they are active: otherwise the first founder to activate would be a majority.
func (m *moment) readAdmitted() error {
	inactive := succession.InactiveKeys(m.members)
	for _, e := range m.roster {
		key := trusted.Fingerprint(e.cert)
		if e.Admitted && slices.Contains(inactive, key) {
			m.admitted = append(m.admitted, key)
		}
	}
	signed := succession.Admitted(m.messages, m.members)
	if len(m.admitted) > 0 || len(signed) == 0 || m.anchor == nil {
		return nil
	}
	// Only a constitution that counts inactive founders marks the others. Under one that does not, a member's
	// word is enough, because a majority of the active members can pass any vote.
	constitution, err := get(m.node, govwire.PathConstitution)
	if errors.Is(err, ErrNeed) {
		return err
	}
	// Without a known text, inactive members count, which demands more signatures.
	r := rules.Of(string(constitution))
	countsFounders := r.CountsFoundersForMembers || (r.CountsFounders && r.Voting != rules.Seats)
	if r.Voting != rules.Unknown && !countsFounders {
		m.admitted = signed
	}
	return nil
}

// awaitedAfter returns the present members who are awaited for somebody who knows c, which may be nil.
// The service could call active members inactive, so its word counts only where it does for the members themselves.
func (m *moment) awaitedAfter(c *succession.Consortium) []string {
	if c != nil && m.provesMembers(c) {
		return m.follow(c).Awaited(m.members)
	}
	return slices.DeleteFunc(slices.Clone(m.admitted), func(key string) bool {
		return c != nil && slices.Contains(succession.Keys(c.Members), key) && !slices.Contains(c.Awaited(), key)
	})
}
