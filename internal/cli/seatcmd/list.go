package seatcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/printable"
	"synod/internal/cli/command"
	"synod/internal/member/seats"
)

const statesHelp = `A seat is voting, joining, silent (its node does not respond to the primary, or
stores nothing), leaving or empty. Its state is unknown if the primary cannot be
asked. The command then prints what it knows, and fails.`

// primaryTimeout ends the search for a primary that may be dead, so that the seats are still listed. It is enough
// for ten round trips between continents.
const primaryTimeout = 6 * time.Second

func newList(env *command.Env) *cobra.Command {
	return command.NewQuery(env, &cobra.Command{
		Use: "list", Short: "List the seats of a service", Long: statesHelp,
		Example: "  synod seat list", Args: command.Args(cobra.NoArgs),
	}, func(ctx context.Context, cl *client.Client, p *command.Printer, _ []string) error {
		all, unknown := readStandings(ctx, cl)
		if unknown != nil && len(all) == 0 {
			return unknown
		}
		err := command.PrintList(p, all, []string{"seat", "state", "host", "node", "address"}, func(s seats.Standing) []string {
			return []string{cell(s.Name), string(s.State), cell(command.ShortID(string(s.HostID))), cell(command.ShortID(presentNode(s))), cell(s.Address)}
		})
		return cmp.Or(err, unknown)
	})
}

func newShow(env *command.Env) *cobra.Command {
	return command.NewQuery(env, &cobra.Command{
		Use: "show NAME", Short: "Show a seat, its host and its node", Long: statesHelp,
		Example: "  synod seat show bank-a", Args: command.Args(cobra.ExactArgs(1)),
	}, func(ctx context.Context, cl *client.Client, p *command.Printer, a []string) error {
		all, unknown := readStandings(ctx, cl)
		if unknown != nil && len(all) == 0 {
			return unknown
		}
		i := slices.IndexFunc(all, func(s seats.Standing) bool { return s.Name == a[0] })
		if i < 0 {
			return noSuchSeat(a[0])
		}
		s := all[i]
		err := p.Line(s, "%s", strings.Join([]string{
			"seat      " + cell(s.Name),
			"state     " + string(s.State),
			"host      " + cell(string(s.HostID)),
			"host key  " + cmp.Or(s.HostKey, "none: the host is no longer a member"),
			"node      " + cell(presentNode(s)),
			"address   " + cell(s.Address),
		}, "\n"))
		return cmp.Or(err, unknown)
	})
}

// readStandings returns the seats also with the error for a missing primary, because that is when members look for the hosts' addresses.
func readStandings(ctx context.Context, cl *client.Client) ([]seats.Standing, error) {
	all, err := seats.List(ctx, cl)
	if err != nil || len(all) == 0 {
		return nil, err
	}
	ctx, cancel := command.WithTimeout(ctx, primaryTimeout)
	defer cancel()
	view, err := seats.Observe(ctx, cl)
	if err != nil {
		view = &seats.View{Seats: all}
		return view.Standings(), hint.Add(fmt.Errorf("the states of the seats are unknown: %s", err.Error()), "synod status shows whether the service has a primary")
	}
	return view.Standings(), nil
}

// presentNode returns "" if the seat's last node has left.
func presentNode(s seats.Standing) string {
	if s.NodeStatus == "" {
		return ""
	}
	return string(s.NodeID)
}

// cell makes a value safe to print, because a host chooses its address.
func cell(text string) string {
	return cmp.Or(printable.OneLine(printable.Escape(fmt.Sprintf("%.100s", text))), "-")
}

func noSuchSeat(name string) error {
	return hint.Add(fmt.Errorf("the service has no seat %q", name), "synod seat list shows the seats")
}
