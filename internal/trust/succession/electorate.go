package succession

import (
	"slices"
	"strings"
)

// activationPrefix marks an entry of Consortium.OpenProposals that is the key of an awaited member.
// A field of its own would make clients of 0.4.0 refuse the file.
const activationPrefix = "activation:"

// electorate is a set of members, of whom some are awaited: a vote has admitted them, and they are not active yet.
// They have no vote, so they do not raise the majority. Nobody signs an activation, so each counts once it signs.
type electorate struct {
	members, awaited []string
}

// Awaited returns the keys of the members that a vote had admitted, but that were not active at the floor.
func (c *Consortium) Awaited() []string {
	return slices.DeleteFunc(Keys(c.Members), func(key string) bool { return !slices.Contains(c.OpenProposals, activationPrefix+key) })
}

// SetAwaited sets the result of Awaited.
func (c *Consortium) SetAwaited(keys []string) {
	c.OpenProposals = slices.DeleteFunc(slices.Clone(c.OpenProposals), func(id string) bool { return strings.HasPrefix(id, activationPrefix) })
	for _, key := range keys {
		c.OpenProposals = append(c.OpenProposals, activationPrefix+key)
	}
}

// needed returns how many signatures an electorate needs, if these are among them.
func (c *Consortium) needed(e electorate, signers []*Signed) int {
	if c.Threshold > Majority(len(c.Members)) || len(e.awaited) == len(e.members) {
		return c.Needed(len(e.members))
	}
	voters := len(e.members) - len(e.awaited)
	for _, s := range signers {
		if slices.Contains(e.awaited, s.SignerKey) {
			voters++
		}
	}
	return c.Needed(voters)
}

// areEnough reports whether the signatures of some keys would be enough for an electorate.
func (c *Consortium) areEnough(e electorate, keys []string) bool {
	var signers []*Signed
	for _, key := range among(e.members, keys) {
		signers = append(signers, &Signed{SignerKey: key})
	}
	return c.needed(e, signers) <= len(signers)
}

// NeededOfActive returns how many must sign of the members who are not awaited.
func (c *Consortium) NeededOfActive() int {
	return c.needed(electorate{Keys(c.Members), c.Awaited()}, nil)
}

// Admitted returns the keys of the inactive members whose admission an active member has signed.
// That is one member's word, and so it must not decide alone who is awaited.
func Admitted(messages [][]byte, members []Member) []string {
	inactive := InactiveKeys(members)
	if len(inactive) == 0 {
		return nil
	}
	active := Without(Keys(members), inactive)
	var added []string
	for _, message := range messages {
		s, err := Parse(message)
		if err == nil && len(among(s.Added, inactive)) > 0 && slices.Contains(active, s.SignerKey) && s.Verify() == nil {
			added = append(added, s.Added...)
		}
	}
	return among(inactive, added)
}

// InactiveKeys is Keys for the members that a service lists as not active yet.
func InactiveKeys(members []Member) []string {
	return Keys(slices.DeleteFunc(slices.Clone(members), func(m Member) bool { return !m.Inactive }))
}

// Without returns the keys that are not among the others.
func Without(keys, others []string) []string {
	return slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return slices.Contains(others, key) })
}

func among(keys, others []string) []string { return Without(keys, Without(keys, others)) }
