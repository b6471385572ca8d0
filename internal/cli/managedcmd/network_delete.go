package managedcmd

import (
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/managed/armclient"
	"synod/internal/managed/model"
)

// deletion is the result of synod network delete.
type deletion struct {
	Name        string              `json:"name"`
	State       string              `json:"state"`
	FinalBackup *model.BackupRecord `json:"finalBackup,omitempty"`
}

func newNetworkDelete(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "delete [NAME]",
		Short: "Delete a network and its nodes' data",
		Long: `Keeps a final backup for seven days, stops the nodes and removes their files.
Other backups stay until you delete them. If the final backup fails, nothing is
deleted. Without --yes, the network's name must be typed on standard input.

With --skip-final-backup, and on Kubernetes, there is no final backup. If other
backups lack transactions, a warning then comes first, also with --yes.
An attached network is only forgotten: its nodes run on.

` + azureCLIHelp,
		Example: "  synod network delete bank --yes",
		Args:    command.Args(cobra.MaximumNArgs(1)),
	}
	p := command.NewPrinter(env, c)
	n, name := newNetworkControl(env, c)
	yes := c.Flags().BoolP("yes", "y", false, "do not ask")
	skip := c.Flags().Bool("skip-final-backup", false, "keep no final backup")
	noWait := c.Flags().Bool("no-wait", false, "do not wait for the end of the operation")
	c.RunE = func(cmd *cobra.Command, argv []string) error {
		path, err := name.path(cmd, argv)
		if err != nil {
			return err
		}
		short := path[strings.LastIndex(path, "/")+1:]
		warning, days := n.deletionWarning(cmd.Context(), path, *skip)
		if warning != "" {
			command.Warn(env, "%s", warning)
		}
		if days > 0 && warning == "" && (!*yes || *noWait) { // otherwise the result says so
			command.Note(env, "the deletion first makes a final backup, and removes nothing if that fails. The network can then be restored for %d days", days)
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
		call := armclient.Call{Method: http.MethodDelete, Path: path}
		if *skip {
			call.Path += queryOf("skipFinalBackup", "true")
		}
		response, err := cl.Do(ctx, call, nil)
		if err != nil {
			return err
		}
		op, err := n.follow(ctx, cl, response, *noWait)
		if err != nil {
			return err
		}
		n.forgetCharter(path)
		out := deletion{Name: short, State: "deleted"}
		var result model.MessageResult
		switch {
		case response.Operation == "": // as in Azure, that is no error
			out.State = "not found"
		case op == nil:
			out.State = "is being deleted"
		case days > 0:
			result.Message = "no final backup was made, because the network had no data"
			_ = op.Result(&result) // it then has no result
			out.FinalBackup = result.Backup
		}
		return p.Line(out, "%s: %s%s", short, out.State, command.Prefixed("; ", result.Message))
	}
	return c
}
