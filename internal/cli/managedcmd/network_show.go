package managedcmd

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/consortium/readers"
	"synod/internal/managed/armclient"
	"synod/internal/managed/model"
	"synod/internal/member/ask"
)

func newNetworkShow(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "show [NAME]",
		Short: "Show a network",
		Long: "Shows a network: state, addresses, nodes, what a reboot would mean now, and\nactions that someone must take.\n" +
			"It also asks the network who can read its private data.\n\n" + azureCLIHelp,
		Example: "  synod network show bank\n  synod network show bank -o json",
		Args:    command.Args(cobra.MaximumNArgs(1)),
	}
	return newNetworkView(env, c, func(p *command.Printer, net *networkResource) error {
		answer := ask.Quick(c.Context(), net.Properties.AppURI, string(net.Properties.ServiceCertificate))
		if p.WantsJSON() {
			return p.JSON(struct {
				*networkResource
				WhoCanRead *readers.Answer `json:"whoCanRead"`
			}{net, answer})
		}
		printNetwork(p, net)
		fmt.Fprintf(p.Out, "\n%s", answer.Text())
		return nil
	})
}

// newNetworkView completes a command that shows something of one network: it adds the
// flags of the output and those that name the network, and has show print it.
func newNetworkView(env *command.Env, c *cobra.Command, show func(p *command.Printer, net *networkResource) error) *cobra.Command {
	p := command.NewPrinter(env, c)
	_, name := newNetworkControl(env, c)
	c.RunE = func(cmd *cobra.Command, argv []string) error {
		net, err := getNetwork(cmd, name, argv)
		if err != nil {
			return err
		}
		return show(p, net)
	}
	return c
}

// getNetwork asks for the network that arguments and flags name.
func getNetwork(cmd *cobra.Command, name *networkName, argv []string) (*networkResource, error) {
	ctx, cl, path, done, err := name.dialAt(cmd, argv)
	if err != nil {
		return nil, err
	}
	defer done()
	net := &networkResource{}
	_, err = cl.Do(ctx, armclient.Call{Method: http.MethodGet, Path: path}, net)
	name.noteNetwork(path, net)
	return net, err
}

func printNetwork(p *command.Printer, net *networkResource) {
	props := &net.Properties
	fmt.Fprintf(p.Out, "%s: %s%s\n", net.Name, props.state(), command.Prefixed(", ", props.waitsFor()))
	for _, row := range [][2]string{
		{"kind", props.kind()},
		{"curve", props.Curve},
		{"address", props.AppURI},
		{"identity", props.IdentityURI},
		{"release", props.Release},
		{"location", net.Location},
	} {
		if row[1] != "" {
			fmt.Fprintf(p.Out, "  %-9s %s\n", row[0], row[1])
		}
	}
	fmt.Fprintf(p.Out, "  %-9s %s\n", "nodes", healthyOf(props.healthyNodes(), props.NodeCount))
	if healthy, wanted := props.healthyReaders(); healthy+wanted > 0 {
		fmt.Fprintf(p.Out, "  %-9s %s%s\n", "readers", healthyOf(healthy, wanted), command.Prefixed(", at ", props.ReadersURI))
	}
	if props.Reboot != nil {
		fmt.Fprintf(p.Out, "  After a reboot, %s.\n", props.Reboot.Message)
	}
	printConditions(p, props.Conditions)
	if props.Waiting.ForPeople() && props.Waiting.For == model.WaitingForSuccessions { // no condition has the keepers' reasons
		for _, m := range props.Waiting.Members {
			if m.HasKeeper && m.Reason != "" {
				fmt.Fprintf(p.Out, "    %s\n", m.Reason)
			}
		}
	}
}

// healthyOf also fits a replacement, during which the new node runs beside the old one.
func healthyOf(healthy, wanted int) string {
	if healthy > wanted {
		return fmt.Sprintf("%d healthy, of which %d will stay", healthy, wanted)
	}
	return fmt.Sprintf("%d of %d healthy", healthy, wanted)
}

// kind is "attached", "private ledger" or "public ledger", or "" for other networks.
func (p *networkProperties) kind() string {
	if p.Attached != nil {
		return "attached"
	}
	return strings.TrimSpace(strings.ToLower(p.LedgerType) + " " + p.Kind)
}

// printConditions prints the conditions that need attention.
func printConditions(p *command.Printer, conditions []model.Condition) {
	for _, cond := range conditions {
		// What an operation waits for can be a condition of its own.
		isRepeated := cond.Type == model.ConditionProgressing && cond.Message != "" &&
			slices.ContainsFunc(conditions, func(other model.Condition) bool {
				return other.Type != cond.Type && other.Message == cond.Message && severityOf(other) != model.SeverityOk
			})
		if severityOf(cond) != model.SeverityOk && !isRepeated {
			fmt.Fprintf(p.Out, "  %s: %s\n", cond.Type, cmp.Or(cond.Message, cond.Reason))
		}
	}
}

// severityOf is how severe a condition is, as the server reports it. A condition without a severity is rated here,
// so that it never passes for healthy.
func severityOf(c model.Condition) string {
	if c.Severity == "" {
		c.Rate("")
	}
	return c.Severity
}
