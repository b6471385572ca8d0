package todo

import (
	"slices"
	"strings"

	"synod"
	"synod/internal/base/words"
	"synod/internal/store/tables"
)

// ShowProposal begins a Task.Command that takes no key.
const ShowProposal = "proposal show "

// Remedy is a warning that a proposal would end.
type Remedy struct {
	Warning string
	Command string // as in Task
	Then    string // a sentence about a later step, or ""
	// Actions has the names of those with which an open proposal deals with the warning.
	Actions []string
}

// withRepairs adds the undone removals and the remedies to the tasks for votes. If a proposal for one of them
// is open, its vote says why it matters, and nobody is asked to propose it again.
func (in *Input) withRepairs(tasks []Task) []Task {
	for _, r := range in.Undone {
		t := Task{Kind: KindRemoval, Members: in.voters(), Text: r.String() + ". Propose it again", Command: r.Command(), Covers: []string{r.String()}}
		p := in.openProposal(r.IsRepeatedBy)
		if p != nil {
			explainVote(tasks, p.ID, r.String(), r.String()+". ")
			t.Members = slices.DeleteFunc(t.Members, p.Votes.WaitsFor)
			t.Text = r.String() + ". The proposal that repeats it waits for other members (" + p.Votes.String() + ")"
			t.Command = ShowProposal + words.ShortID(p.ID)
		}
		tasks = append(tasks, t)
		if p == nil && len(r.Lift) > 0 {
			text := "Only if members want " + r.Who + " back, end the removal on this machine. Until then, each recovery asks you"
			tasks = append(tasks, Task{Kind: KindRemedy, Members: in.voters(), Text: text, Command: LiftCommand(r.Lift)})
		}
	}
	for _, r := range in.Remedies {
		p := in.openProposal(r.isProposedBy)
		if p != nil {
			explainVote(tasks, p.ID, r.Warning, sentence(r.Warning)+" ")
			continue
		}
		text := strings.TrimSpace(sentence(r.Warning) + " " + r.Then)
		tasks = append(tasks, Task{Kind: KindRemedy, Members: in.voters(), Text: text, Command: r.Command, Covers: []string{r.Warning}})
	}
	return tasks
}

func (r Remedy) isProposedBy(body []byte) bool {
	actions, _ := tables.ProposedActions(body) // an unreadable proposal has none
	return slices.ContainsFunc(actions, func(a tables.ProposedAction) bool { return slices.Contains(r.Actions, a.Name) })
}

// openProposal returns the first that matches and can still pass, or nil.
func (in *Input) openProposal(matches func(body []byte) bool) *Proposal {
	for i, p := range in.Proposals {
		if !p.Votes.CannotPass && !in.hasNoEffect(p.Body) && matches(p.Body) {
			return &in.Proposals[i]
		}
	}
	return nil
}

func explainVote(tasks []Task, proposal, warning, text string) {
	for i, t := range tasks {
		if t.Kind == KindVote && t.Proposal == proposal {
			tasks[i].Text = text + t.Text
			tasks[i].Covers = append(tasks[i].Covers, warning)
		}
	}
}

func (in *Input) voters() []synod.MemberID {
	return in.those(func(m Member) bool { return in.isActive(m) && in.Electorate.HasVote(*in.listed(m.ID)) })
}

// sentence gives a warning a capital and a full stop.
func sentence(text string) string {
	return strings.ToUpper(text[:1]) + strings.TrimSuffix(text[1:], ".") + "."
}
