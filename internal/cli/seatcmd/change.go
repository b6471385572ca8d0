package seatcmd

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
	"synod/internal/consortium/rules"
	"synod/internal/govwire"
	"synod/internal/member/seats"
	"synod/internal/store/tables"
)

// seating is what a proposal about seats depends on.
type seating struct {
	client  *client.Client
	seats   []seats.Seat
	members []client.MemberInfo
}

// newChange makes a command whose actions depend on the service. It asks the service even if the key is elsewhere.
// done completes "seat NAME".
func newChange(env *command.Env, spec propose.Spec, done string, plan func(context.Context, *cobra.Command, *seating, string) ([]client.Action, error)) *cobra.Command {
	var actions []client.Action
	spec.Args = cobra.ExactArgs(1)
	spec.ReuseOpen = true
	spec.Action = func(_ *cobra.Command, a []string) (client.Action, string, error) {
		return client.Action{}, "seat " + a[0] + " " + done, nil
	}
	spec.Before = func(c *cobra.Command, n *command.Conn, _ bool) error {
		ctx, cl, disconnect, err := n.Dial(c.Context())
		if err != nil {
			return err
		}
		defer disconnect()
		now, err := readSeating(ctx, cl)
		if err != nil {
			return err
		}
		actions, err = plan(ctx, c, now, c.Flags().Arg(0))
		if err != nil {
			return err
		}
		body, err := client.ProposalBody(actions...)
		if err != nil {
			return err
		}
		propose.WarnOfNodes(ctx, env, cl, body)
		return propose.ConfirmHistory(ctx, c, cl, body)
	}
	spec.Plan = func(context.Context, *cobra.Command, *client.Client, client.Action) ([]client.Action, error) {
		return actions, nil
	}
	c := propose.NewCommand(env, spec)
	propose.AddHistoryFlags(c)
	return c
}

// readSeating returns an error for a service that cannot have seats.
func readSeating(ctx context.Context, cl *client.Client) (*seating, error) {
	members, err := cl.Members(ctx)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(members, isManagedServer) {
		return nil, hint.Add(errors.New("a managed network cannot have seats, because its server controls all nodes"),
			"start a service without a server, with synod seat found")
	}
	all, err := seats.ListWith(ctx, cl, members)
	if errors.Is(err, seats.ErrUnsupported) {
		return nil, hint.Add(err, "first upgrade all nodes to this release")
	}
	if err != nil {
		return nil, err
	}
	var constitution []byte
	err = cl.Governance(ctx, govwire.ResourceConstitution, &constitution)
	if err != nil {
		return nil, err
	}
	if !rules.Of(string(constitution)).HasSeats {
		return nil, hint.Add(errors.New("the service's constitution has no seats"),
			"write the shipped one with synod constitution join seats > constitution.js, with --actions for the service's own actions. "+
				"Then propose it: synod proposal create --action set_constitution --arg constitution=@constitution.js --as MEMBER --vote")
	}
	return &seating{client: cl, seats: all, members: members}, nil
}

// isManagedServer goes by the same mark as set_seat.
func isManagedServer(m client.MemberInfo) bool {
	var data map[string]any
	_ = json.Unmarshal(m.Data, &data) // other data has no mark
	return data["owner"] == "Synod managed service"
}

func (s *seating) named(name string) (_ seats.Seat, ok bool) {
	i := slices.IndexFunc(s.seats, func(seat seats.Seat) bool { return seat.Name == name })
	if i < 0 {
		return seats.Seat{}, false
	}
	return s.seats[i], true
}

func (s *seating) member(id synod.MemberID) (_ client.MemberInfo, ok bool) {
	i := slices.IndexFunc(s.members, func(m client.MemberInfo) bool { return m.ID == id })
	if i < 0 {
		return client.MemberInfo{}, false
	}
	return s.members[i], true
}

// removeHost returns the action that removes a seat's host. There is none if members have since given it a vote or a share.
func (s *seating) removeHost(seat seats.Seat) []client.Action {
	m, isMember := s.member(seat.HostID)
	if !isMember || !canBeHost(m) {
		return nil
	}
	return []client.Action{{Name: "remove_member", Args: map[string]any{"member_id": m.ID}}}
}

func canBeHost(m client.MemberInfo) bool {
	return tables.IsOperator(m.Data) && tables.HiddenFromApplications(m.Data) && m.PublicEncryptionKey == ""
}

func newRemove(env *command.Env) *cobra.Command {
	return newChange(env, propose.Spec{
		Use: "remove NAME", Short: "Propose to remove a seat, and vote for it",
		Long: `Proposes remove_seat, which retires the seat's node, and remove_member for its
host. With fewer than three seats, each host can stop the service.`,
		Example: "  synod seat remove bank-a --as keys/member0",
	}, "removed", func(_ context.Context, _ *cobra.Command, now *seating, name string) ([]client.Action, error) {
		seat, exists := now.named(name)
		if !exists {
			return nil, noSuchSeat(name)
		}
		if len(now.seats) <= 3 {
			command.Warn(env, "this leaves %s. With fewer than three voting nodes, each host can stop the service", command.Counted(len(now.seats)-1, "seat"))
		}
		return append([]client.Action{{Name: "remove_seat", Args: map[string]any{"seat": name}}}, now.removeHost(seat)...), nil
	})
}
