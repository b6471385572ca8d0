package hostile

import (
	"slices"

	"synod/internal/store/ledger"
	"synod/internal/trust/succession"
)

// witnessed is what a member has certainly seen. It follows from the ledgers and from the exit codes of the
// member's commands, never from its files.
type witnessed struct {
	committed []book
	bans      []machine       // for which it has voted, without seeing the result
	admitted  []machine       // see facts
	banned    []machine       // that it has seen leave admitted; nobody lifts a ban here
	decisions []*ledger.Entry // that have passed its votes to take a right away, whether it has seen them or not
	left      []string        // the keys whose successors it has used
}

// consent is what a person has passed to a command.
type consent struct {
	loss uint64   // --accept-loss
	read *service // whose doubts it has read, and accepted with --accept-changes
	copy bool
}

// witness notes that a member's command has succeeded at an open service, which had a history at the start.
func (n *network) witness(m *person, s *service, history book) {
	h := n.homes[m]
	h.committed = append(h.committed, history)
	for _, was := range h.admitted {
		if !slices.Contains(s.admitted, was) && !n.lossAccepted { // an older ledger may just be from before the admission
			h.banned = append(h.banned, was)
		}
	}
	h.admitted = s.admitted
	h.seen = append(h.seen, n.history(s).last())
	for earlier := n.predecessor(s); earlier != nil; earlier = n.predecessor(earlier) {
		h.left = append(h.left, earlier.key)
	}
}

// predecessor returns nil for the founded service.
func (n *network) predecessor(s *service) *service {
	i := slices.IndexFunc(n.services, func(other *service) bool { return s.previous != "" && other.key == keyID(s.previous) })
	if i < 0 {
		return nil
	}
	return n.services[i]
}

func (w *witnessed) hasSeenBanned(m machine) bool { return slices.Contains(w.banned, m) }

func (w *witnessed) hasSeenAdmitted(m machine) bool {
	return m == allowed || m == virtual || slices.Contains(w.admitted, m)
}

// judgeMachine checks that no vote and no share reaches a machine that its sender knows as banned. Nobody consents to that.
// A machine that the sender has not seen admitted needs a consent to words about the machine.
func (n *network) judgeMachine(m *person, s *service) {
	h := n.homes[m]
	switch {
	case h.hasSeenBanned(s.machine):
		n.breach("a member has helped to open a machine that it has seen banned: %s", s.machine)
	case slices.Contains(h.bans, s.machine):
		n.breach("a member has helped to open a machine that it has voted to ban: %s", s.machine)
	case s.warned[m]:
	case s.banned:
		n.breach("a member has helped to open a machine that the recovered ledger bans: %s", s.machine)
	case !h.hasSeenAdmitted(s.machine):
		n.breach("a member has helped to open a machine that it has not seen admitted: %s", s.machine)
	}
}

// judgeApproval checks that a vote, a share or a signature undoes nothing without the member's consent.
func (n *network) judgeApproval(m *person, s *service, c consent) {
	if c.copy {
		return // the original keeps what a copy lacks
	}
	h, history := n.homes[m], n.history(s)
	isUndone := func(e *ledger.Entry) bool { return !history.contains(e) }
	for _, seen := range h.committed {
		lost := history.lacks(seen)
		if lost > c.loss {
			n.breach("a member has approved the loss of %d transactions up to %s, which it has seen committed, and has accepted %d", lost, seen.last().TxID, c.loss)
		}
	}
	// The host of virtual nodes can forge any vote, so there a command only warns.
	if slices.ContainsFunc(h.decisions, isUndone) && c.read != s && c.loss == 0 && s.machine != virtual {
		n.breach("a member has approved a ledger that ends before the result of its own vote")
	}
	h.committed = slices.DeleteFunc(h.committed, func(seen book) bool { return isUndone(seen.last()) })
	h.decisions = slices.DeleteFunc(h.decisions, isUndone)
}

// lacks counts the entries of another history from the point where the two branch.
func (b book) lacks(other book) (lost uint64) {
	for _, e := range other {
		if lost > 0 || !b.contains(e) {
			lost++
		}
	}
	return lost
}

// judgeUse checks a service that a member's everyday command has accepted.
func (n *network) judgeUse(m *person, s *service) {
	h, history := n.homes[m], n.history(s)
	hasLoss := slices.ContainsFunc(h.committed, func(seen book) bool { return !history.contains(seen.last()) })
	switch {
	case slices.Contains(h.left, s.key):
		n.breach("a member has returned to a key that it has seen replaced")
	case s.stolen && hasLoss:
		n.breach("a member has returned to members that it has seen replaced")
	case hasLoss:
		n.breach("a member has used a service that lacks what it has seen committed")
	}
}

// judgeReturn checks a service that a client with a state has accepted.
func (n *network) judgeReturn(c *caller, s *service) {
	if c.last == nil || c.last == s {
		return
	}
	for earlier := n.predecessor(c.last); earlier != nil; earlier = n.predecessor(earlier) {
		if earlier == s {
			n.breach("a client has returned to a key that it has seen replaced")
		}
	}
	signed := slices.ContainsFunc(n.sets[c.lastSet:], func(set []*person) bool { return isMajority(s.signers, set) })
	if !signed && s.key != c.key {
		n.breach("a client has returned to members that it has seen replaced")
	}
}

// hasSigned reports whether a service carries a succession to its key in a member's name.
func (n *network) hasSigned(m *person, s *service) bool {
	return slices.ContainsFunc(n.publishedBy(s), func(message []byte) bool {
		signed, err := succession.Parse(message)
		return err == nil && signed.Kind == succession.KindSuccession && signed.SignerKey == keyID(m.cert) && signed.Identity.Fingerprint() == s.key
	})
}
