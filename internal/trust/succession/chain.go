package succession

import (
	"cmp"
	"fmt"
	"slices"

	"synod"
	"synod/internal/crypto/trusted"
	"synod/receipt"
)

// Chain is all that members have signed since a trust file was written. It is not safe for concurrent use.
type Chain struct {
	file  *Consortium
	start Seen
	// electorates has the first members, and each later set. None replaces another: whoever carries the statements
	// can leave out the newest, and a proposal that a majority has signed can still fail. Only Seen ends a set.
	electorates []electorate
	steps       []step
	inferred    int                    // the number of steps that inferredMax bounds
	signedAt    map[string]synod.SeqNo // the newest root at which each set was signed, by nameOf
	keys        map[string]*Key        // by fingerprint
	oldKeys     map[string][]string    // those that each key replaces directly
	pending     []agreement            // not accepted, and all about changes and firmware
}

// Key is a key of the service that follows from a trust file.
type Key struct {
	Identity trusted.Identity
	// Replaces has the fingerprints of the keys before it, from the file's key on, oldest first.
	Replaces []string
	// LastKept is the last transaction from before the recovery that made the key; zero for the file's key.
	LastKept synod.TxID
	// Root is the newest root that a signer has seen of it. For the file's key, it is the floor.
	Root *receipt.SignedRoot
}

// agreement has the statements with one subject, newest root first. It is not empty.
type agreement []*Signed

// Follow finds the keys and sets of members that the messages prove. The consortium must have passed Validate.
func (c *Consortium) Follow(messages [][]byte) (*Chain, error) {
	return c.FollowGroups(Group(messages))
}

// FollowGroups is Follow for a caller that follows the same messages from many files.
func (c *Consortium) FollowGroups(groups Groups) (*Chain, error) {
	service, err := c.Service()
	if err != nil {
		return nil, err
	}
	chain := c.chainOf(c.Seen(), groups)
	chain.keys[service.Fingerprint()] = &Key{Identity: service, Root: c.Floor}
	chain.acceptAll()
	return chain, nil
}

// newChain begins with one set of members, and no key.
func (c *Consortium) newChain(start Seen, messages [][]byte) *Chain {
	return c.chainOf(start, Group(messages))
}

func (c *Consortium) chainOf(start Seen, groups Groups) *Chain {
	return &Chain{
		file:        c,
		start:       start,
		electorates: []electorate{{start.Members, start.Awaited}},
		signedAt:    map[string]synod.SeqNo{},
		keys:        map[string]*Key{},
		oldKeys:     map[string][]string{},
		pending:     c.agreements(groups),
	}
}

func (c *Chain) acceptAll() {
	// In the order of the history, one pass usually accepts all. Another one finds what members have signed late.
	for {
		pending, steps := len(c.pending), len(c.steps)
		c.pending = slices.DeleteFunc(c.pending, c.accept)
		if len(c.pending) == pending && len(c.steps) == steps {
			return
		}
	}
}

// Groups has statements by their subject, in the order of their roots.
type Groups []agreement

// Group leaves out the messages that are no statements.
func Group(messages [][]byte) Groups {
	var all Groups
	index := map[string]int{}
	for _, message := range messages {
		s, err := Parse(message)
		if err != nil {
			continue
		}
		subject := s.Subject()
		i, known := index[subject]
		if !known {
			i = len(all)
			index[subject] = i
			all = append(all, nil)
		}
		all[i] = append(all[i], s)
	}
	for _, a := range all {
		slices.SortStableFunc(a, func(x, y *Signed) int { return cmp.Compare(y.Root.TxID.SeqNo, x.Root.TxID.SeqNo) })
	}
	slices.SortStableFunc(all, func(a, b agreement) int { return cmp.Compare(a[0].Root.TxID.SeqNo, b[0].Root.TxID.SeqNo) })
	return all
}

// agreements returns a copy of the groups, without what the file supersedes.
func (c *Consortium) agreements(groups Groups) []agreement {
	var all []agreement
	for _, a := range groups {
		a = slices.DeleteFunc(slices.Clone(a), c.supersedes)
		if len(a) > 0 {
			all = append(all, a)
		}
	}
	return all
}

// supersedes reports whether the file is newer than a set of members, or a firmware. Otherwise the signatures that once
// added a member would bring it back after its removal.
func (c *Consortium) supersedes(s *Signed) bool {
	wasOpen := s.Proposal != "" && slices.Contains(c.OpenProposals, s.Proposal)
	return s.Kind != KindSuccession && s.Root.TxID.SeqNo < c.Floor.TxID.SeqNo && !wasOpen
}

// accept adds what an agreement says to the chain, if it begins there and enough members have signed it.
func (c *Chain) accept(a agreement) bool {
	if a[0].Kind == KindChange {
		c.acceptChange(a)
		return false // it may count for a set that is accepted later, too
	}
	if a[0].Kind == KindFirmware {
		return false // it leads nowhere, so only FirmwareVotes spends time on its signatures
	}
	if !c.continues(a[0]) || c.cutsFloor(a[0]) {
		return false
	}
	signers, needed := c.count(a)
	if len(signers) < needed {
		return false
	}
	newest := signers[0]
	if newest.Kind == KindMembers {
		if c.isBeforeFloor(newest) {
			return false
		}
		c.addElectorate(electorate{members: newest.Members})
		name := nameOf(newest.Members)
		c.signedAt[name] = max(c.signedAt[name], newest.Root.TxID.SeqNo)
		return true
	}
	key := newest.Identity.Fingerprint()
	c.oldKeys[key] = append(c.oldKeys[key], newest.OldKey)
	if c.keys[key] == nil {
		c.keys[key] = &Key{Identity: newest.Identity, LastKept: newest.LastKept, Root: newest.Root}
	}
	return true
}

// isBeforeFloor is for the newest statement under a set. OpenProposals is the service's word, and it could list
// the proposal that once added a former member. One that was really open gets a vote after the floor.
func (c *Chain) isBeforeFloor(newest *Signed) bool {
	return newest.Root.TxID.SeqNo < c.file.Floor.TxID.SeqNo
}

func (c *Chain) addElectorate(e electorate) {
	if !slices.ContainsFunc(c.electorates, e.equal) {
		c.electorates = append(c.electorates, e)
	}
}

// continues reports whether a statement is about this service. Members may use their keys in others too.
func (c *Chain) continues(s *Signed) bool {
	if s.Kind == KindSuccession {
		return c.keys[s.OldKey] != nil
	}
	return c.keys[s.Identity.Fingerprint()] != nil
}

func (c *Chain) cutsFloor(s *Signed) bool {
	return s.Kind == KindSuccession && s.LastKept.SeqNo < c.file.Floor.TxID.SeqNo
}

// count returns the valid statements from the set of members that is nearest to agreeing, one for each signer,
// and how many this set needs. Signers of different sets do not add up.
func (c *Chain) count(a agreement) (signers []*Signed, needed int) {
	a = slices.DeleteFunc(slices.Clone(a), func(s *Signed) bool { return s.Delegation != nil && !c.keeperCounts(s) })
	for _, e := range slices.Backward(c.electorates) {
		have, want := a.signedBy(e, c.file)
		if needed == 0 || want-len(have) < needed-len(signers) {
			signers, needed = have, want
		}
		if len(signers) >= needed {
			break
		}
	}
	return signers, needed
}

// signedBy returns valid statements of different members, newest root first, and how many the file needs. A signature
// takes milliseconds in WebAssembly, so it stops when it has enough, and verifies only the root that a Key keeps.
func (a agreement) signedBy(e electorate, file *Consortium) (signers []*Signed, needed int) {
	counted := map[string]bool{}
	for _, s := range a {
		if len(signers) >= file.needed(e, signers) {
			break
		}
		_, isMember := slices.BinarySearch(e.members, s.SignerKey)
		if !isMember || counted[s.SignerKey] {
			continue
		}
		err := s.verifySigner()
		if err == nil && len(signers) == 0 {
			// Verifiers demand a history that extends this root. One member must not be able to make that impossible.
			err = s.verifyRoot()
		}
		if err == nil {
			counted[s.SignerKey] = true
			signers = append(signers, s)
		}
	}
	return signers, file.needed(e, signers)
}

// HasMembers reports whether these keys, as Keys returns them, are the file's members or a later set.
func (c *Chain) HasMembers(keys []string) bool {
	return slices.ContainsFunc(c.electorates, func(e electorate) bool { return slices.Equal(e.members, keys) })
}

// Fingerprints returns the file's key and all that follow from it, oldest first.
func (c *Chain) Fingerprints() []string {
	var all []string
	for key := range c.keys {
		all = append(all, key)
	}
	slices.SortFunc(all, func(a, b string) int {
		return cmp.Or(cmp.Compare(c.keys[a].LastKept.SeqNo, c.keys[b].LastKept.SeqNo), cmp.Compare(a, b))
	})
	return all
}

// Key returns the key with a fingerprint. The error is an *UnsignedError or a *FloorError.
//
// A caller that talks to the service must still demand a history that extends the floor and Key.Root.
func (c *Chain) Key(fingerprint string) (*Key, error) {
	if c.keys[fingerprint] == nil {
		return nil, c.explain(fingerprint)
	}
	replaced := map[string]bool{}
	for queue := []string{fingerprint}; len(queue) > 0; queue = queue[1:] {
		for _, old := range c.oldKeys[queue[0]] {
			if !replaced[old] && old != fingerprint {
				replaced[old] = true
				queue = append(queue, old)
			}
		}
	}
	key := *c.keys[fingerprint]
	key.Replaces = slices.DeleteFunc(c.Fingerprints(), func(old string) bool { return !replaced[old] })
	return &key, nil
}

// explain says why the chain lacks a key.
func (c *Chain) explain(fingerprint string) error {
	nearest := &UnsignedError{Key: fingerprint, Needed: c.file.needed(c.electorates[len(c.electorates)-1], nil)}
	for _, a := range c.pending {
		if a[0].Kind != KindSuccession || a[0].Identity.Fingerprint() != fingerprint || !c.continues(a[0]) {
			continue
		}
		signers, needed := c.count(a)
		if len(signers) >= needed {
			return &FloorError{LastKept: a[0].LastKept, Floor: c.file.Floor.TxID}
		}
		if len(signers) > len(nearest.Signers) {
			nearest.Signers, nearest.Needed = nil, needed
			for _, s := range signers {
				nearest.Signers = append(nearest.Signers, s.SignerKey)
			}
		}
	}
	return nearest
}

// UnsignedError says that too few members have signed a succession to a key. More may still sign.
type UnsignedError struct {
	Key     string
	Signers []string // the keys of the members who have signed
	Needed  int
}

// Error says how many signatures there are.
func (e *UnsignedError) Error() string {
	return fmt.Sprintf("the succession to the key %s has %d of the %d members' signatures that it needs", e.Key, len(e.Signers), e.Needed)
}

// FloorError says that members have signed a recovery which has lost the trust file's floor.
type FloorError struct{ LastKept, Floor synod.TxID }

// Error names both transactions.
func (e *FloorError) Error() string {
	if e.LastKept == GivenUp {
		return fmt.Sprintf("members have restored a ledger from before a recovery, so it lacks transaction %s, which the trust file requires", e.Floor)
	}
	return fmt.Sprintf("the recovery has kept the ledger only up to %s, but the trust file requires transaction %s", e.LastKept, e.Floor)
}
