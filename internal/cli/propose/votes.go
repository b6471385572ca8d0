package cli

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
)

// undecided is a proposal that waits for votes: nothing has failed, and nothing is done.
type undecided struct {
	id    string
	voted int
	names []string // of members who have not voted; nil if that is not known
	alike bool     // others vote by the same command
}

// Error says what is missing.
func (e *undecided) Error() string {
	if e.names == nil {
		return fmt.Sprintf("proposal %s needs more votes; it has %d", e.id, e.voted)
	}
	return fmt.Sprintf("proposal %s needs more votes. These members have not voted: %s", e.id, strings.Join(e.names, ", "))
}

// Hint says how the others vote.
func (e *undecided) Hint() string {
	if e.alike {
		return "other members run the same command, each with their own --as"
	}
	return "other members vote with: synod proposal vote " + e.id + " --as MEMBER"
}

// print prints the proposal, which is not yet what the command is for, such as "deployed",
// and returns e.
func (e *undecided) print(p *printer, result any, what string) error {
	if err := p.line(result, "proposed, not %s: proposal %s is open (%s)", what, e.id, counted(e.voted, "ballot")); err != nil {
		return err
	}
	return e
}

// waitsForVotes is the error for an open proposal, with the members who have not voted. That
// the service does not tell them is no error.
func waitsForVotes(ctx context.Context, c *client.Client, p *client.Proposal) *undecided {
	e := &undecided{id: p.ID, voted: p.BallotCount}
	all, err := c.Members(ctx)
	const asked = 100 // members at most, one request each
	if err != nil || len(all) > asked {
		return e
	}
	names := []string{}
	for _, m := range all {
		if m.Status != "Active" {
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

// nameOf is what a member's certificate calls it, with the begin of its ID.
func nameOf(m client.MemberInfo) string {
	id := short(string(m.ID))
	if block, _ := pem.Decode([]byte(m.Certificate)); block != nil {
		if c, err := x509.ParseCertificate(block.Bytes); err == nil && c.Subject.CommonName != "" {
			return fmt.Sprintf("%s (%s)", visible(c.Subject.CommonName), id)
		}
	}
	return id
}

// decideAs is decide for the members of the given names, and with agree agree. An open
// proposal comes with an *undecided.
func (n *conn) decideAs(cmd *cobra.Command, as []string, body []byte, alike bool) (*client.Proposal, *undecided, error) {
	var waits *undecided
	p, err := n.asMembers(cmd, as, body, func(ctx context.Context, c *client.Client, members []*client.Member, body []byte) (*client.Proposal, error) {
		do := decide
		if alike {
			do = agree
		}
		p, err := do(ctx, c, members, body)
		if err == nil && p.State == client.ProposalOpen {
			waits = waitsForVotes(ctx, c, p)
			waits.alike = alike
		}
		return p, err
	})
	return p, waits, err
}
