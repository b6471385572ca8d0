package managedcmd

import (
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/managed/armclient"
)

func newNetworkDelete(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "delete [NAME]",
		Short: "Delete a network and its nodes' data",
		Long: `Stops the nodes and removes their files. Backups stay. Without --yes, the
network's name must be typed on standard input. If the network has no backup that
can be restored, or newer transactions, a warning comes first, also with --yes.

` + azureCLIHelp,
		Example: "  synod network delete bank --yes",
		Args:    command.Args(cobra.MaximumNArgs(1)),
	}
	p := command.NewPrinter(env, c)
	n, name := newNetworkControl(env, c)
	yes := c.Flags().BoolP("yes", "y", false, "do not ask")
	noWait := c.Flags().Bool("no-wait", false, "do not wait for the end of the operation")
	c.RunE = func(cmd *cobra.Command, argv []string) error {
		path, err := name.path(cmd, argv)
		if err != nil {
			return err
		}
		short := path[strings.LastIndex(path, "/")+1:]
		warning := n.deletionWarning(cmd.Context(), path)
		if warning != "" {
			command.Warn(env, "%s", warning)
		}
		if !*yes {
			if err := confirm(env, "This deletes the network and its nodes' data. Type its name to continue: ", short, "nothing was deleted"); err != nil {
				return err
			}
		}
		ctx, cl, done, err := n.dial(cmd.Context())
		if err != nil {
			return err
		}
		defer done()
		if _, err := n.operate(ctx, cl, armclient.Call{Method: http.MethodDelete, Path: path}, *noWait, nil); err != nil {
			return err
		}
		n.forgetCharter(path)
		verb := "deleted"
		if *noWait {
			verb = "is being deleted"
		}
		return p.Line(map[string]string{"name": short, "state": verb}, "%s: %s", short, verb)
	}
	return c
}
