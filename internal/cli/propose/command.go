package propose

import (
	"context"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/cli/command"
)

// Spec describes a command that proposes one action of the constitution.
type Spec struct {
	Use, Short, Long, Example string
	Args                      cobra.PositionalArgs
	// Action makes the action from the command's arguments; done is what to say
	// once it is accepted, such as "user 5f… removed".
	Action func(c *cobra.Command, a []string) (action client.Action, done string, err error)
	// ReuseOpen is for a command that each member runs on their own machine: if an equal proposal
	// is open, they vote for it and propose nothing.
	ReuseOpen bool
	// Before may ask the service, and then refuse the action or change its arguments; it can be nil.
	Before func(c *cobra.Command, n *command.Conn, offline bool) error
	// Plan returns all actions to propose; it can be nil. cl is nil if the proposal is written for a key that is elsewhere.
	Plan func(ctx context.Context, c *cobra.Command, cl *client.Client, action client.Action) ([]client.Action, error)
	// After may warn, once the action is proposed; it can be nil.
	After func(ctx context.Context, cl *client.Client, a []string)
}

// NewCommand makes the command: it proposes as the first member named and votes as
// each of them, or writes the proposal for a key that is elsewhere.
func NewCommand(env *command.Env, spec Spec) *cobra.Command {
	unless := ""
	if spec.ReuseOpen {
		unless = ", unless an equal proposal is open"
	}
	c := &cobra.Command{
		Use: spec.Use + " --as MEMBER", Short: spec.Short, Example: spec.Example, Args: command.Args(spec.Args),
		Long: spec.Long + `

The first member named proposes` + unless + `, and every
member named votes for it until it is decided. Exit code 6: the proposal is
submitted and needs votes of other members.

If the key is kept elsewhere, --cert and --digest-out write a request to be
signed; see synod proposal submit.`,
	}
	p, n := command.NewPrinter(env, c), command.NewConn(env, c)
	as := c.Flags().StringArray("as", nil, AsHelp+"; may be repeated to cast several votes")
	off := NewOffline(c)
	AddReasonFlags(c)
	c.RunE = func(cmd *cobra.Command, a []string) error {
		action, done, err := spec.Action(cmd, a)
		if err != nil {
			return err
		}
		if spec.Before != nil {
			if err := spec.Before(cmd, n, off.Wanted()); err != nil {
				return err
			}
		}
		if off.Wanted() {
			body, err := spec.body(cmd.Context(), cmd, nil, action)
			if err != nil {
				return err
			}
			return off.Write(cmd, p, "members/proposals:create", client.Message{Kind: client.KindProposal, Payload: body})
		}
		ctx, cl, disconnect, err := n.Dial(cmd.Context())
		if err != nil {
			return err
		}
		defer disconnect()
		body, err := spec.body(ctx, cmd, cl, action)
		if err != nil {
			return err
		}
		prop, waits, err := decideAs(ctx, cmd, cl, *as, body, spec.ReuseOpen)
		if err != nil {
			return err
		}
		if spec.After != nil {
			spec.After(ctx, cl, a)
		}
		result := map[string]any{"proposal": prop, "transactionId": prop.TxID.String()}
		if waits != nil {
			return waits.Print(p, result, "in force")
		}
		return p.Brief().Line(result, "%s by proposal %s (transaction %s)", done, prop.ID, prop.TxID)
	}
	return c
}

func (spec Spec) body(ctx context.Context, c *cobra.Command, cl *client.Client, action client.Action) ([]byte, error) {
	if spec.Plan == nil {
		return client.ProposalBody(action)
	}
	actions, err := spec.Plan(ctx, c, cl, action)
	if err != nil {
		return nil, err
	}
	return client.ProposalBody(actions...)
}
