package govcmd

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
	"synod/internal/store/tables"
)

func newHideOperator(env *command.Env) *cobra.Command {
	args := map[string]any{}
	return propose.NewCommand(env, propose.Spec{
		Use: "hide-operator [ID]", Short: "Propose to hide the operator member from applications",
		Long: `Proposes set_member_data, which adds "` + tables.HiddenMark + `": true to the data
of the operator member. Applications then no longer see it as a member, but it
still runs the nodes. New managed networks start like this.

The ID is only needed if applications see several operator members.`,
		Example: "  synod member hide-operator --as keys/member0",
		Args:    cobra.MaximumNArgs(1), ReuseOpen: true,
		Action: func(*cobra.Command, []string) (client.Action, string, error) {
			return client.Action{Name: "set_member_data", Args: args}, "operator member marked as hidden from applications", nil
		},
		Before: func(c *cobra.Command, n *command.Conn, _ bool) error {
			ctx, cl, done, err := n.Dial(c.Context())
			if err != nil {
				return err
			}
			defer done()
			members, err := cl.Members(ctx)
			if err != nil {
				return err
			}
			id := c.Flags().Arg(0)
			if id != "" {
				id, err = command.ResolveMember(ctx, c, cl, id)
			}
			if errors.Is(err, command.ErrUnknownID) {
				id, err = c.Flags().Arg(0), nil // visibleOperator refuses it
			}
			if err != nil {
				return err
			}
			operator, err := visibleOperator(members, id)
			if err != nil {
				return err
			}
			var data map[string]json.RawMessage
			if err := json.Unmarshal(operator.Data, &data); err != nil {
				return fmt.Errorf("read the operator's data: %w", err)
			}
			data[tables.HiddenMark] = json.RawMessage("true")
			args["member_id"], args["member_data"] = operator.ID, data
			return nil
		},
	})
}

// visibleOperator returns the operator member that applications see. id chooses among several, and may be "".
func visibleOperator(members []client.MemberInfo, id string) (found client.MemberInfo, err error) {
	var ids []string
	for _, m := range members {
		if tables.IsVisibleOperator(m.Data) && (id == "" || id == string(m.ID)) {
			found = m
			ids = append(ids, string(m.ID))
		}
	}
	switch {
	case len(ids) > 1:
		return found, fmt.Errorf("applications see several operator members; run the command with each of these IDs: %s", strings.Join(ids, ", "))
	case len(ids) == 0 && id != "":
		return found, fmt.Errorf("%q is not the ID of an operator member that applications see: look it up with synod member list", id)
	case len(ids) == 0:
		return found, errors.New("there is nothing to propose: no operator member lacks the mark " + tables.HiddenMark)
	}
	return found, nil
}
