package govcmd

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/printable"
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
	"synod/internal/govwire/displayname"
)

// resolveEntity replaces the first argument by the full ID of the member or user that it stands for.
func resolveEntity(c *cobra.Command, what string, a []string) (err error) {
	resolve := command.ResolveUser
	if what == "member" {
		resolve = command.ResolveMember
	}
	a[0], err = command.Lookup(c, resolve, a[0])
	return err
}

// dataColumn is the data of a member or user in a list.
func dataColumn(data json.RawMessage) string {
	if len(data) == 0 || string(data) == "null" {
		return "-"
	}
	return string(data)
}

// nameColumn is the last of a list, and shorter than an ID, because scripts count columns and search for IDs.
func nameColumn(data json.RawMessage, certificate string) string {
	name := fmt.Sprintf("%.48s", displayname.OfJSON(data, certificate))
	return printable.OneLine(printable.Escape(name))
}

// removalOf describes the command that removes a member or user.
func removalOf(what, long string) propose.Spec {
	return propose.Spec{
		Use: "remove ID", Short: "Propose to remove a " + what + ", and vote for it", Long: long,
		Example: fmt.Sprintf("  synod %s remove 5f3c… --as keys/member0 --as keys/member1", what), Args: cobra.ExactArgs(1),
		Action: func(c *cobra.Command, a []string) (client.Action, string, error) {
			err := resolveEntity(c, what, a)
			return client.Action{Name: "remove_" + what, Args: map[string]any{what + "_id": a[0]}},
				fmt.Sprintf("%s %s removed", what, a[0]), err
		},
	}
}

// newSetData makes the command that sets a member's or user's data.
func newSetData(env *command.Env, what string) *cobra.Command {
	return propose.NewCommand(env, propose.Spec{
		Use: "set-data ID JSON|FILE", Short: "Propose new data for a " + what + ", and vote for it",
		Long:    fmt.Sprintf("Proposes set_%s_data, which replaces all of the %s's data.", what, what),
		Example: fmt.Sprintf("  synod %s set-data 5f3c… '{\"group\":\"ops\"}' --as keys/member0 --as keys/member1", what), Args: cobra.ExactArgs(2),
		Action: func(c *cobra.Command, a []string) (client.Action, string, error) {
			if err := resolveEntity(c, what, a); err != nil {
				return client.Action{}, "", err
			}
			data, err := jsonArgument(c, "data", a[1])
			return client.Action{Name: "set_" + what + "_data", Args: map[string]any{what + "_id": a[0], what + "_data": data}},
				fmt.Sprintf("data of %s %s set", what, a[0]), err
		},
	})
}

// newShow makes a command that prints one response of /gov.
func newShow(env *command.Env, use, short, example string, path func(c *cobra.Command, a []string) (string, error)) *cobra.Command {
	c := &cobra.Command{Use: use, Short: short, Example: example, Args: command.Args(cobra.MaximumNArgs(1))}
	p, n := command.NewPrinter(env, c), command.NewConn(env, c)
	c.RunE = func(cmd *cobra.Command, a []string) error {
		at, err := path(cmd, a)
		if err != nil {
			return err
		}
		ctx, cl, done, err := n.Dial(cmd.Context())
		if err != nil {
			return err
		}
		defer done()
		var out any
		if err := cl.Governance(ctx, at, &out); err != nil {
			return err
		}
		return p.JSON(out)
	}
	return c
}

// entityPath is where /gov shows one member or user.
func entityPath(what string) func(*cobra.Command, []string) (string, error) {
	return func(c *cobra.Command, a []string) (string, error) {
		if len(a) != 1 {
			return "", command.Usagef(c, "pass the ID or name of one %s", what)
		}
		err := resolveEntity(c, what, a)
		return "service/" + what + "s/" + a[0], err
	}
}

// idArguments are the arguments of built-in actions that name something which the service lists.
var idArguments = map[[2]string]command.Resolver{
	{"remove_member", "member_id"}:               command.ResolveMember,
	{"set_member_data", "member_id"}:             command.ResolveMember,
	{"set_member", "replaces"}:                   command.ResolveMember,
	{"set_user", "replaces"}:                     command.ResolveUser,
	{"remove_user", "user_id"}:                   command.ResolveUser,
	{"set_user_data", "user_id"}:                 command.ResolveUser,
	{"remove_node", "node_id"}:                   command.ResolveNode,
	{"set_node_data", "node_id"}:                 command.ResolveNode,
	{"set_node_certificate_validity", "node_id"}: command.ResolveNode,
	{"transition_node_to_trusted", "node_id"}:    command.ResolveNode,
}

// resolveArgument completes an ID in --arg. It leaves any other value to the constitution.
func resolveArgument(c *cobra.Command, action, name, value string) (string, error) {
	resolve := idArguments[[2]string{action, name}]
	isFileOrJSON := strings.HasPrefix(value, "@") || strings.HasPrefix(value, `"`)
	if resolve == nil || isFileOrJSON || !command.ConnOf(c).Given() {
		return value, nil
	}
	id, err := command.Lookup(c, resolve, value)
	if errors.Is(err, command.ErrUnknownID) {
		return value, nil
	}
	return id, err
}
