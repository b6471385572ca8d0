package managedcmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/managed/armclient"
)

func newNetworkList(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "list",
		Short:   "List the networks of a subscription, or of a resource group",
		Long:    "Lists networks.\n\n" + azureCLIHelp,
		Example: "  synod network list\n  synod network list -g default -o json",
		Args:    command.Args(cobra.NoArgs),
	}
	p := command.NewPrinter(env, c)
	n := newControl(env, c)
	c.Flags().StringVarP(&n.group, "resource-group", "g", "", "only those of this resource group")
	c.RunE = n.calling(func(ctx context.Context, cl *armclient.Client, _ []string) error {
		path := n.subscriptionPath()
		if n.group != "" {
			path = n.groupPath()
		}
		var nets []networkResource
		err := armclient.List(ctx, cl, path+"/providers/Microsoft.ConfidentialLedger/managedCCFs", func(net networkResource) error {
			nets = append(nets, net)
			return nil
		})
		if err != nil {
			return err
		}
		columns := []string{"name", "group", "state", "nodes", "address"}
		if slices.ContainsFunc(nets, func(net networkResource) bool { return net.Properties.kind() != "" }) {
			columns = append(columns, "kind")
		}
		fixed := len(columns)
		// This column has spaces, so it is the last: scripts split the others.
		anyWaits := slices.ContainsFunc(nets, func(net networkResource) bool { return net.Properties.waitsFor() != "" })
		if anyWaits {
			columns = append(columns, "recovery")
		}
		return command.PrintList(p, nets, columns, func(net networkResource) []string {
			props := &net.Properties
			row := []string{net.Name, groupOf(net.ID), props.state(), fmt.Sprintf("%d/%d", props.healthyNodes(), props.NodeCount), props.AppURI, props.kind()}
			return append(row[:fixed], props.waitsFor())[:len(columns)]
		})
	})
	return c
}

// groupOf is the resource group in a resource ID.
func groupOf(id string) string {
	parts := strings.Split(id, "/")
	for i := range parts[:max(len(parts)-1, 0)] {
		if strings.EqualFold(parts[i], "resourceGroups") {
			return parts[i+1]
		}
	}
	return ""
}
