package appcmd

import (
	"context"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
	"synod/internal/member/appdiff"
)

func newAppShow(env *command.Env) *cobra.Command {
	return command.NewQuery(env, &cobra.Command{
		Use:     "show",
		Short:   "Show the endpoints of the deployed application",
		Long:    "To compare the application with its source, use synod app verify.",
		Example: "  synod app show",
		Args:    command.Args(cobra.NoArgs),
	}, func(ctx context.Context, cl *client.Client, p *command.Printer, _ []string) error {
		deployed, err := appdiff.FromService(ctx, cl.Governance)
		if err != nil {
			return err
		}
		var rows [][]string
		for _, name := range slices.Sorted(maps.Keys(deployed.Endpoints)) {
			properties := deployed.Endpoints[name]
			rows = append(rows, []string{name, properties["mode"], properties["authn_policies"]})
		}
		return p.Table(map[string]any{"endpoints": deployed.Endpoints}, []string{"endpoint", "mode", "authentication"}, rows)
	})
}

func newAppRemove(env *command.Env) *cobra.Command {
	return propose.NewCommand(env, propose.Spec{
		Use: "remove", Short: "Propose to remove the deployed application, and vote for it",
		Long:    "Proposes remove_js_app. The application's data stays, and synod app rollback\nbrings the application back.",
		Example: "  synod app remove --as keys/member0 --as keys/member1",
		Args:    cobra.NoArgs, ReuseOpen: true,
		Action: func(*cobra.Command, []string) (client.Action, string, error) {
			return client.Action{Name: "remove_js_app"}, "application removed", nil
		},
	})
}
