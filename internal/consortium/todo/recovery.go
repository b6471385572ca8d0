package todo

import (
	"fmt"
	"slices"
	"strings"

	"synod/internal/base/hint"
	"synod/internal/base/printable"
	"synod/internal/consortium/recovery"
	"synod/internal/consortium/tally"
	"synod/internal/store/tables"
)

// CompareOffers is a Task.Command that takes no key.
const CompareOffers = "recovery offers"

const lift = "recovery lift"

// TakesKey reports whether the task's command needs --as.
func (t Task) TakesKey() bool {
	return t.Command != CompareOffers && !strings.HasPrefix(t.Command, ShowProposal) && !strings.HasPrefix(t.Command, lift)
}

// LiftCommand returns the arguments of synod that end the bans with some names.
func LiftCommand(names []string) string {
	command := lift
	for _, name := range names {
		command += " " + hint.Quote(printable.OneLine(name))
	}
	return command
}

// Recovery is a node's word on its last recovery.
type Recovery struct {
	recovery.Progress

	// Unverified says that the member's files do not accept the node's key.
	Unverified bool
	// Longer is the longest offer of the seats, if that is longer than this node's.
	Longer *Offer
	// ByKeepers says that enough keepers report to this node to open the service.
	ByKeepers bool
}

// Offer is a ledger that the host of a seat offers, on a recovering node.
type Offer struct {
	Seat string
	URL  string
}

func (in *Input) recoveryTasks() []Task {
	r := in.Recovery
	if r == nil {
		return nil
	}
	t := Task{Kind: KindRecovery, Command: "recovery approve"}
	t.Members = in.those(func(m Member) bool {
		listed := in.listed(m.ID)
		return listed == nil || in.Electorate.HasVote(*listed)
	})
	switch step := r.Needs(); {
	case r.ByKeepers && r.Status != tables.ServiceOpen:
		return nil
	case step == recovery.StepVote && r.Longer != nil:
		t.Text = fmt.Sprintf("The node says that a recovery waits for votes, but the seat %.32q offers a longer ledger. Check and approve the recovery with the longer ledger", r.Longer.Seat)
		t.URL = r.Longer.URL
	case step == recovery.StepVote:
		t.Text = "The node says that a recovery waits for votes. Check and approve it"
		t.Proposal, t.Votes = in.opening()
	case step == recovery.StepShare:
		t.Kind = KindShare
		t.Members = in.those(func(m Member) bool { return r.Next(m.ID) == recovery.StepShare })
		t.Text = "The node says that a recovery waits for your share"
		if r.Longer != nil { // members have voted for this one, so to approve the other could open two services
			t.Text += fmt.Sprintf(", but the seat %.32q offers a longer ledger. Compare the ledgers, and agree on one with the other members", r.Longer.Seat)
			t.Command = CompareOffers
		}
	case r.Status == tables.ServiceOpen && !r.Resumed && r.Unverified:
		t.Text = "The node says that the service was recovered. Check and approve the recovery"
	default:
		return nil
	}
	return []Task{t}
}

// opening returns the proposal to open this recovery that has most votes in favour, if there is one.
func (in *Input) opening() (id string, votes *tally.Tally) {
	for _, p := range in.Proposals {
		actions, _ := tables.ProposedActions(p.Body) // an unreadable proposal has none
		opens := slices.ContainsFunc(actions, func(a tables.ProposedAction) bool { return a.Name == actionOpen })
		if opens && !in.hasNoEffect(p.Body) && (votes == nil || len(p.Votes.For) > len(votes.For)) {
			id, votes = p.ID, p.Votes
		}
	}
	return id, votes
}
