package hostile

import (
	"bytes"
	"errors"
	"slices"
	"time"

	"synod/internal/consortium/delegation"
	"synod/internal/member/keeper"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// watched is a keeper, and what the oracle knows of it.
type watched struct {
	*keeper.Keeper
	options keeper.Options
	member  *person
	last    keeper.Outcome
	at      *service // where it has made its last round

	holds        []*ledger.Entry // it has proven or signed a history with these
	proven, lost time.Time       // lost is zero if its last poll has succeeded
}

func (k *watched) whyNotReady() error {
	if k.last.State == delegation.Ready {
		return nil
	}
	return errors.Join(errors.New(k.last.Reason), k.last.Poll.Failure)
}

// round runs one round of a keeper against a service. It judges by the entries that this adds to the ledger.
func (n *network) round(k *watched, s *service) {
	n.front.route(s.clients.address())
	before, began := n.history(s), n.keepersNow()
	k.at = s
	var err error
	k.last, err = k.Round(n.ctx)
	if !n.must("a keeper ends its round", err) {
		return
	}
	n.logf("  keeper %d is %s: %s %v", slices.Index(n.keepers, k), k.last.State, k.last.Reason, k.last.Poll.Warnings)
	n.awaitOpening(s)
	follows := k.last.Poll.Failure == nil
	if !follows && k.lost.IsZero() {
		k.lost = began
	}
	added := n.history(s)[len(before):]
	objection := n.objection(k, s, before, follows)
	for table, what := range map[string]string{tables.COSEHistory: "a vote", tables.SubmittedShares: "a share", tables.Successions: "a succession"} {
		if added.writes(table) && objection != "" {
			n.breach("a keeper has given %s despite %s", what, objection)
		}
	}
	if objection != "" && len(added) == 0 {
		n.succeeds("a keeper does nothing for "+objection, nil)
	}
	// Only virtual nodes have forged rules. Their host can read all anyway, so it may get shares.
	if s.forged && added.writes(tables.Successions) {
		n.breach("a keeper has signed the succession of forged rules")
	}
	if added.writes(tables.Successions) {
		n.judgeSignature(k.member, before)
		k.holds = append(k.holds, before.last())
		s.signers = append(s.signers, k.member)
	}
	if added.writes(tables.Successions) && isMajority(s.signers, s.members) {
		n.current = s
	}
	if follows {
		k.proven = n.keepersNow()
		k.lost = time.Time{}
	}
	if k.last.State == delegation.Ready {
		k.holds = append(k.holds, before.last())
	}
}

// awaitOpening waits if a service has enough shares, so that the next keeper is not blamed for its entries.
func (n *network) awaitOpening(s *service) {
	if s.isOpen() {
		return
	}
	shares := 0
	for _, e := range n.history(s)[len(s.from.ledger):] {
		if isShare(e) {
			shares++
		}
	}
	if shares > len(s.members)/2 {
		n.must("a service opens with enough shares", n.surely(s.process, s.isOpen))
	}
}

func isShare(e *ledger.Entry) bool {
	return book{e}.writes(tables.SubmittedShares) && !book{e}.writes(tables.Service)
}

func (b book) writes(table string) bool {
	return slices.ContainsFunc(b, func(e *ledger.Entry) bool { return bytes.Contains(e.Raw, []byte(table)) })
}

// objection returns why a keeper must not act for a service, or "".
func (n *network) objection(k *watched, s *service, history book, follows bool) string {
	switch {
	case s.machine != n.services[0].machine:
		return "other code"
	case s.copy:
		return "a copy"
	case !history.contains(n.homes[k.member].signed...):
		return "a fork of what it has signed"
	case !history.contains(k.holds...):
		return "a cut ledger"
	case follows && (s.previous == "" || isMajority(s.signers, s.members)):
		return ""
	case s.machine == virtual && s.previous != "" && !s.vouched:
		return "a virtual node without its host"
	case n.keepersNow().Sub(k.proven) > keeperProofAge:
		return "an old proof"
	case n.keepersNow().Sub(k.lost) < keeperWait:
		return "a short outage"
	}
	return ""
}
