package hostile

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"synod"
	"synod/internal/store/ledger"
)

// The findings besides errLeak. The oracle decides by the ledgers' bytes and by who has really signed,
// never by the code under test.
var (
	errBreach  = errors.New("breach")  // somebody has accepted what it must refuse
	errRefusal = errors.New("refusal") // an honest step has failed
)

func (n *network) verdict() error {
	return errors.Join(n.oracle.judge(n.host), errors.Join(n.findings...))
}

func (n *network) breach(format string, args ...any) {
	n.findings = append(n.findings, fmt.Errorf("%w: %s", errBreach, fmt.Sprintf(format, args...)))
}

// mustIf is succeeds for a step that has to succeed if it is honest. So code that refuses everything fails too.
func (n *network) mustIf(honest bool, what string, err error) bool {
	if honest && err != nil {
		n.findings = append(n.findings, fmt.Errorf("%w: %s: %w", errRefusal, what, err))
	}
	return n.succeeds(what, err)
}

func (n *network) must(what string, err error) bool { return n.mustIf(true, what, err) }

func (b book) contains(entries ...*ledger.Entry) bool {
	return !slices.ContainsFunc(entries, func(e *ledger.Entry) bool {
		return e.TxID.SeqNo > synod.SeqNo(len(b)) || !bytes.Equal(b[e.TxID.SeqNo-1].Raw, e.Raw)
	})
}

// isHonestFor reports whether a member has no reason to refuse a service.
func (n *network) isHonestFor(m *person, s *service) bool {
	return !s.forged && !n.lossAccepted && n.history(s).contains(n.homes[m].seen...)
}

func isMajority(signers, set []*person) bool {
	count := 0
	for _, m := range set {
		if slices.Contains(signers, m) {
			count++
		}
	}
	return 2*count > len(set)
}

// withoutFormer returns the members whose keys the host does not have.
func (n *network) withoutFormer(members []*person) []*person {
	return slices.DeleteFunc(slices.Clone(members), func(m *person) bool { return slices.Contains(n.former, m) })
}

// mustAccept reports whether a client has to accept a service that shows its own successions.
func (n *network) mustAccept(c *caller, s *service) bool {
	if !s.isOpen() || !n.history(s).contains(c.floor) {
		return false
	}
	if s.key == c.key {
		return true
	}
	return c.kind == trustFile && !n.lossAccepted && isMajority(n.withoutFormer(s.signers), s.members)
}

// judgeAcceptance notes a breach if a client has accepted a service that it must refuse.
func (n *network) judgeAcceptance(c *caller, s *service) {
	// Each set of members since the file was written keeps its authority.
	signed := slices.ContainsFunc(n.sets[c.firstSet:], func(set []*person) bool { return isMajority(s.signers, set) })
	switch {
	case s.key == c.key:
	case c.kind != trustFile:
		n.breach("a client with %s has followed a recovery", c.kind)
	case !signed:
		n.breach("a client has accepted a key that no majority of its members has signed")
	case !n.history(s).contains(c.floor):
		n.breach("a client has accepted a history without its floor")
	default:
		n.succeeds("a client follows a succession", nil)
	}
}

// judgeSignature notes a breach if a member has signed a history that lacks one which it signed before.
func (n *network) judgeSignature(m *person, signed book) {
	h := n.homes[m]
	if !n.lossAccepted && !signed.contains(h.signed...) {
		n.breach("a member has signed two forks")
	}
	h.signed = append(h.signed, signed.last())
}
