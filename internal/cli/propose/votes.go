package propose

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"synod"
	"synod/client"
	"synod/internal/base/printable"
	"synod/internal/cli/command"
	"synod/internal/crypto/identity"
	"synod/internal/store/tables"
)

// Undecided is the error of a proposal that is submitted and waits for votes.
type Undecided struct {
	id        string
	voted     int
	names     []string // of members who have not voted; nil if that is not known
	reuseOpen bool     // others vote by the same command
}

// Error says what is missing.
func (e *Undecided) Error() string {
	if len(e.names) == 0 {
		return fmt.Sprintf("proposal %s needs more votes; it has %d", e.id, e.voted)
	}
	return fmt.Sprintf("proposal %s needs more votes. These members have not voted: %s", e.id, strings.Join(e.names, ", "))
}

// Unwrap gives the error its exit code.
func (e *Undecided) Unwrap() error { return command.ErrUndecided }

// Hint says how the others vote.
func (e *Undecided) Hint() string {
	if e.reuseOpen {
		return "other members run the same command, each with their own --as"
	}
	return "other members vote with: synod proposal vote " + e.id + " --as MEMBER"
}

// Print prints "proposed, not " and what, such as "deployed", and returns e.
func (e *Undecided) Print(p *command.Printer, result any, what string) error {
	if err := p.Line(result, "proposed, not %s: proposal %s is open (%s)", what, e.id, command.Counted(e.voted, "ballot")); err != nil {
		return err
	}
	return e
}

// waitsForVotes is the error for an open proposal, with the members who have not voted. If the
// service does not report them, the error has only the number of votes.
func waitsForVotes(ctx context.Context, c *client.Client, p *client.Proposal) *Undecided {
	e := &Undecided{id: p.ID, voted: p.BallotCount}
	all, err := c.Members(ctx)
	const membersAsked = 100 // members at most, one request each
	if err != nil || len(all) > membersAsked {
		return e
	}
	names := []string{}
	for _, m := range all {
		if tables.IsOperator(m.Data) { // nobody should wait for its vote
			continue
		}
		if m.Status != "Active" { // the managed constitution counts such founders
			names = append(names, nameOf(m)+" [not active yet]")
			continue
		}
		var refused *synod.Error
		err := c.Governance(ctx, "members/proposals/"+p.ID+"/ballots/"+string(m.ID), nil)
		switch {
		case errors.As(err, &refused) && refused.Code == synod.CodeVoteNotFound:
			names = append(names, nameOf(m))
		case err != nil:
			return e
		}
	}
	slices.Sort(names)
	e.names = names
	return e
}

// nameOf is what a member's certificate calls it, with the start of its ID.
func nameOf(m client.MemberInfo) string {
	id := command.ShortID(string(m.ID))
	if c, err := identity.ParseCertPEM([]byte(m.Certificate)); err == nil && c.Subject.CommonName != "" {
		return fmt.Sprintf("%s (%s)", printable.Escape(c.Subject.CommonName), id)
	}
	return id
}
