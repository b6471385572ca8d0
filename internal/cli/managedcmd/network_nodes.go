package managedcmd

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/managed/api"
	"synod/internal/managed/armclient"
	"synod/internal/managed/model"
)

func newNetworkNodes(env *command.Env) *cobra.Command {
	c := newNodesList(env)
	// "nodes list NAME" is no subcommand, because "nodes list" must keep meaning the network named list.
	withoutVerb := func(next func(*cobra.Command, []string) error) func(*cobra.Command, []string) error {
		return func(cmd *cobra.Command, args []string) error {
			hasOtherName := len(args) == 2 || (len(args) == 1 && env.UsesContext())
			if hasOtherName && args[0] == "list" {
				args = args[1:]
			}
			return next(cmd, args)
		}
	}
	c.Args, c.RunE = withoutVerb(c.Args), withoutVerb(c.RunE)
	c.AddCommand(newNodesReplace(env))
	return c
}

func newNodesList(env *command.Env) *cobra.Command {
	return newNetworkView(env, &cobra.Command{
		Use:     "nodes [NAME]",
		Short:   "List the nodes of a network",
		Long:    "Lists the nodes with their last known state: their role, health with its reason, last transaction and zone.",
		Example: "  synod network nodes bank",
		Args:    command.Args(cobra.MaximumNArgs(1)),
	}, func(p *command.Printer, net *networkResource) error {
		return command.PrintList(p, net.Properties.Nodes, []string{"node", "id", "role", "health", "last", "zone", "address"}, func(node model.NodeStatus) []string {
			why, _, _ := strings.Cut(node.Reason, ";") // synod network health has all of it
			return []string{
				strconv.Itoa(node.Ordinal), command.ShortID(node.NodeID), node.Role, node.Health + command.Prefixed(": ", why),
				fmt.Sprintf("%d.%d", node.View, node.Seqno), node.Zone, node.Address,
			}
		})
	})
}

func newNodesReplace(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "replace NAME NODE",
		Short: "Replace a node with a new one",
		Long: `Adds a new node, waits until it votes, then retires the old one. NODE is its
number or its ID in the list. Failed nodes are replaced automatically.`,
		Example: "  synod network nodes replace bank 2",
		Args:    command.Args(cobra.ExactArgs(2)),
	}
	p := command.NewPrinter(env, c)
	n, name := newNetworkControl(env, c)
	noWait := c.Flags().Bool("no-wait", false, "do not wait for the end of the operation")
	force := c.Flags().Bool("force", false, "retire the node even if the others cannot fetch transactions that only it has")
	c.RunE = func(cmd *cobra.Command, argv []string) error {
		path, err := name.path(cmd, argv[:1])
		if err != nil {
			return err
		}
		if !nodeArgument.MatchString(command.BareID(argv[1])) {
			return invalidNode(cmd, argv[1])
		}
		ctx, cl, done, err := n.dial(cmd.Context())
		if err != nil {
			return err
		}
		defer done()
		argv[1], err = resolveNode(ctx, cmd, cl, path, argv[1])
		if err != nil {
			return err
		}
		call := armclient.Call{Method: http.MethodPost, Path: path + "/nodes/" + argv[1] + "/replace", In: api.ReplaceRequest{Force: *force}}
		_, err = n.operate(ctx, cl, call, *noWait, nil)
		if err != nil {
			return err
		}
		verb := "replaced"
		if *noWait {
			verb = "is being replaced"
		}
		return p.Line(map[string]string{"node": argv[1], "state": verb}, "node %s: %s", argv[1], verb)
	}
	return c
}

func newNetworkHealth(env *command.Env) *cobra.Command {
	return newNetworkView(env, &cobra.Command{
		Use:   "health [NAME]",
		Short: "Show the health of a network and its nodes",
		Long: `Prints each condition with its reason, and each node that is not healthy. Exit
code 1: someone must act.`,
		Example: "  synod network health bank",
		Args:    command.Args(cobra.MaximumNArgs(1)),
	}, func(p *command.Printer, net *networkResource) error {
		props := &net.Properties
		var wrong []string
		if props.condition(model.ConditionAvailable).Status != "True" { // also if that is wanted, or not known yet
			wrong = append(wrong, "not "+model.ConditionAvailable)
		}
		for _, cond := range props.Conditions {
			serious := severityOf(cond) == model.SeverityWarning || severityOf(cond) == model.SeverityError
			switch {
			case !serious || cond.Type == model.ConditionAvailable:
			case cond.Status == "True":
				wrong = append(wrong, cond.Type)
			default:
				wrong = append(wrong, "not "+cond.Type)
			}
		}
		var err error
		if p.WantsJSON() {
			err = p.JSON(struct {
				Healthy    bool               `json:"healthy"`
				Conditions []model.Condition  `json:"conditions"`
				Nodes      []model.NodeStatus `json:"nodes"`
			}{len(wrong) == 0, props.Conditions, props.Nodes})
		} else {
			err = printHealth(p, net)
		}
		if err == nil && len(wrong) > 0 {
			err = fmt.Errorf("%s is not healthy: %s", net.Name, strings.Join(wrong, ", "))
			if props.Attached == nil && slices.ContainsFunc(props.Conditions, func(c model.Condition) bool { return c.Reason == model.ReasonQuorumLost }) {
				err = hint.Add(err, "if the lost nodes cannot return: synod network recover "+hint.Quote(net.Name))
			} else if props.Waiting.ForPeople() && props.Waiting.For != model.WaitingForSuccessions {
				err = hint.Add(err, props.waitsFor()+". Each runs: "+props.Waiting.Command)
			}
		}
		return err
	})
}

func printHealth(p *command.Printer, net *networkResource) error {
	rows := [][]string{}
	for _, cond := range net.Properties.Conditions {
		why := cmp.Or(cond.Message, cond.Reason)
		if severityOf(cond) != model.SeverityOk && cond.Message != "" && cond.Reason != "" {
			why += " (" + cond.Reason + ")" // the manual explains a condition by its reason
		}
		rows = append(rows, []string{cond.Type, cond.Status, cond.Since.Local().Format(time.DateTime), why})
	}
	for _, node := range net.Properties.Nodes {
		if node.Health != model.HealthOk {
			rows = append(rows, []string{fmt.Sprintf("node %d", node.Ordinal), node.Health, "", node.Reason})
		}
	}
	return p.Table(nil, []string{"what", "state", "since", "why"}, rows)
}
