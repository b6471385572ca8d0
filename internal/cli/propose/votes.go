package propose

import (
	"context"
	"fmt"
	"strings"

	"synod/client"
	"synod/internal/cli/command"
	"synod/internal/consortium/tally"
	"synod/internal/store/tables"
)

// Undecided is the error of a proposal that is submitted and waits for votes.
type Undecided struct {
	id        string
	voted     int
	tally     *tally.Tally // nil if the service has not reported the votes
	reuseOpen bool         // others vote by the same command
}

// NewUndecided returns the error for an open proposal. t may be nil.
func NewUndecided(p *client.Proposal, t *tally.Tally) *Undecided {
	return &Undecided{id: p.ID, voted: p.BallotCount, tally: t}
}

// Error says in one line whose votes are missing, and how they vote.
func (e *Undecided) Error() string {
	step := "synod proposal vote " + e.id
	if e.reuseOpen {
		step = "they run the same command, each with their own --as, to vote on proposal " + e.id
	}
	switch t := e.tally; {
	case t == nil:
		return "the proposal needs more votes of other members: " + step
	case t.CannotPass, len(t.Missing) == 0:
		return fmt.Sprintf("proposal %s is still open\nvotes %s", e.id, t)
	}
	var missing []string
	for _, voter := range e.tally.Missing {
		missing = append(missing, voter.Name)
	}
	return fmt.Sprintf("the proposal needs more votes (missing: %s): %s", strings.Join(missing, ", "), step)
}

// ByID returns an error that tells the other members to vote by the proposal's ID.
func (e *Undecided) ByID() *Undecided {
	return &Undecided{id: e.id, voted: e.voted, tally: e.tally}
}

// ProposalID lets command.Fail shorten the ID on a terminal.
func (e *Undecided) ProposalID() string { return e.id }

// Unwrap gives the error its exit code.
func (e *Undecided) Unwrap() error { return command.ErrUndecided }

// Hint is empty unless no vote can help.
func (e *Undecided) Hint() string {
	if e.tally != nil && e.tally.CannotPass {
		return withdrawAdvice(e.id)
	}
	return ""
}

// Print prints "proposed, not " and what, such as "deployed", and returns e. A Result or a map gets the tally.
func (e *Undecided) Print(p *command.Printer, result any, what string) error {
	switch r := result.(type) {
	case map[string]any:
		r["tally"] = e.tally
	case Result:
		r.Tally = e.tally
		result = r
	}
	if err := p.Brief().Line(result, "proposed, not %s: proposal %s is open (%s)", what, e.id, command.Counted(e.voted, "ballot")); err != nil {
		return err
	}
	return e
}

// waitsForVotes is the error for an open proposal.
func waitsForVotes(ctx context.Context, c *client.Client, p *client.Proposal) *Undecided {
	return NewUndecided(p, TallyOf(ctx, c, p))
}

// TallyOf returns the votes on a proposal, or nil if the service does not report them. It is for commands
// that have done their work, and must not fail because a later decision has removed the proposal.
func TallyOf(ctx context.Context, c *client.Client, p *client.Proposal) *tally.Tally {
	t, _ := tally.Read(ctx, c.Governance, p.ID)
	return t
}

// Advice explains a proposal that was rejected or dropped, or that cannot pass. It returns "" for all others. t may be nil.
func Advice(p *client.Proposal, t *tally.Tally) string {
	if t != nil && t.CannotPass {
		return withdrawAdvice(command.ShortID(p.ID))
	}
	return tally.Ending(tables.ProposalState(p.State))
}

func withdrawAdvice(id string) string {
	return fmt.Sprintf("It %s. %s. Run: synod proposal withdraw %s --as PROPOSER", tally.CannotPassText, tally.WithdrawAdvice, id)
}
