package succession

import (
	"slices"

	"synod"
)

// inferredMax bounds the steps to sets that no member has signed as a whole. Their number doubles with each
// proposal that is open beside others, and that a majority has signed.
const inferredMax = 256

// Vote says when a member has signed a change, and which other proposals it knew to be open.
type Vote struct {
	Proposal string      `json:"proposal"`
	At       synod.SeqNo `json:"at"`
	Open     []string    `json:"open,omitempty"`
}

// step is an accepted change of members.
type step struct {
	from  string // by nameOf
	to    electorate
	votes []Vote // those that were counted, newest first
}

// IsChange reports whether a message has a statement of the kind KindChange.
func IsChange(message []byte) bool {
	s, err := Parse(message)
	return err == nil && s.Kind == KindChange
}

// Apply returns the set that the change in a statement makes of another.
func (s *Statement) Apply(members []string) []string {
	next := append(Without(members, s.Removed), s.Added...)
	slices.Sort(next)
	return slices.Compact(next)
}

// Before returns the set on which a member has signed a change.
func (s *Statement) Before() []string {
	undo := Statement{Added: s.Removed, Removed: s.Added}
	return undo.Apply(s.Members)
}

// HasMajority reports whether some keys are a majority of those who could vote on a change, by its signer's word.
func (s *Statement) HasMajority(keys []string) bool {
	before := s.Before()
	return new(Consortium).areEnough(electorate{before, among(before, s.Awaited)}, keys)
}

// overlaps reports whether a statement's proposal was open together with that of some votes: of each pair, the
// later signer must say so. The votes are a majority's, so a minority cannot revive a proposal that has ended.
func (s *Signed) overlaps(votes []Vote) bool {
	at := s.Root.TxID.SeqNo
	contradicts := func(v Vote) bool {
		return v.Proposal == s.Proposal || (v.At > at && !slices.Contains(v.Open, s.Proposal)) || (v.At < at && !slices.Contains(s.Open, v.Proposal))
	}
	return len(votes) > 0 && !slices.ContainsFunc(votes, contradicts)
}

// setsFor returns the names of the sets for which a signed change counts. A ballot stays valid while other
// proposals pass, so these are the set that its signer saw, and all that such proposals have made of it.
func (c *Chain) setsFor(s *Signed) map[string]bool {
	at := s.Root.TxID.SeqNo
	var queue []string
	if at >= max(c.file.Floor.TxID.SeqNo, c.start.Since) {
		queue = append(queue, nameOf(s.Before()))
	}
	// Of an older statement, the chain lacks the steps up to its own start.
	openAtFloor := c.start.Since == 0 && at < c.file.Floor.TxID.SeqNo // agreements has dropped all others
	if openAtFloor || (at < c.start.At && s.overlaps(c.start.Votes)) {
		queue = append(queue, nameOf(c.start.Members))
	}
	names := map[string]bool{}
	for ; len(queue) > 0; queue = queue[1:] {
		if names[queue[0]] {
			continue
		}
		names[queue[0]] = true
		for _, next := range c.steps {
			if next.from == queue[0] && s.overlaps(next.votes) {
				queue = append(queue, nameOf(next.to.members))
			}
		}
	}
	return names
}

// acceptChange adds a step from each electorate of which enough members have signed a proposal's change.
func (c *Chain) acceptChange(a agreement) {
	bySet := map[string]agreement{}
	for _, s := range a {
		if !c.continues(s) {
			continue
		}
		for name := range c.setsFor(s) {
			bySet[name] = append(bySet[name], s)
		}
	}
	for _, e := range slices.Clone(c.electorates) {
		// Nothing is verified yet, and anybody can make up thousands of results. So each statement is applied once.
		var results []string
		byResult := map[string]agreement{}
		for _, s := range bySet[nameOf(e.members)] {
			name := nameOf(s.Apply(e.members))
			if byResult[name] == nil {
				results = append(results, name)
			}
			byResult[name] = append(byResult[name], s)
		}
		for _, name := range results {
			c.acceptStep(e, byResult[name])
		}
	}
}

func (c *Chain) acceptStep(from electorate, a agreement) {
	members := a[0].Apply(from.members)
	if len(members) == 0 || len(members) > MembersMax || slices.Equal(members, from.members) {
		return
	}
	signers, needed := a.signedBy(from, c.file)
	if needed > len(signers) || c.isBeforeFloor(signers[0]) {
		return
	}
	next := step{from: nameOf(from.members), to: electorate{members, Without(members, Without(from.members, from.awaited))}}
	for _, s := range signers {
		// One signer who has seen an activation ends the wait. So a minority cannot lower the majority.
		next.to.awaited = Without(next.to.awaited, append(Without(s.Members, s.Awaited), s.SignerKey))
		next.votes = append(next.votes, Vote{Proposal: s.Proposal, At: s.Root.TxID.SeqNo, Open: s.Open})
	}
	isKnown := slices.ContainsFunc(c.steps, func(old step) bool {
		return old.from == next.from && old.votes[0].Proposal == a[0].Proposal && old.to.equal(next.to)
	})
	isInferred := !slices.Equal(signers[0].Members, members)
	if isKnown || (isInferred && c.inferred == inferredMax) {
		return
	}
	if isInferred {
		c.inferred++
	}
	c.steps = append(c.steps, next)
	c.addElectorate(next.to)
}

func (e electorate) equal(other electorate) bool {
	return slices.Equal(e.members, other.members) && slices.Equal(e.awaited, other.awaited)
}

// CouldSign returns those of some keys that could sign for the newest set in which they are enough, or nil.
func (c *Chain) CouldSign(keys []string) []string {
	for _, e := range slices.Backward(c.electorates) {
		if c.file.areEnough(e, keys) {
			return among(keys, e.members)
		}
	}
	return nil
}

// stepTo returns the newest step that leads to a set, or nil.
func (c *Chain) stepTo(members []string) *step {
	var newest *step
	for i, s := range c.steps {
		if !slices.Equal(s.to.members, members) {
			continue
		}
		// One vote is a step from each electorate with the same members. Some have lost track of who is awaited.
		if newest == nil || s.votes[0].At > newest.votes[0].At || (s.votes[0].At == newest.votes[0].At && len(s.to.awaited) > len(newest.to.awaited)) {
			newest = &c.steps[i]
		}
	}
	return newest
}

// Awaited returns those of the members in a service's list who are inactive there, and awaited in the chain.
// So the service's word can end a wait, but cannot begin one.
func (c *Chain) Awaited(listed []Member) []string {
	keys, inactive := Keys(listed), InactiveKeys(listed)
	last := c.stepTo(keys)
	switch {
	case last != nil:
		return among(last.to.awaited, inactive)
	case slices.Equal(keys, c.start.Members):
		return among(c.start.Awaited, inactive)
	}
	return nil
}
