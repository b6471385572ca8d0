package keepercmd

import (
	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/member/keeper"
	"synod/internal/member/state"
)

func newImport(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "import FILE --dir DIR", Short: "Give a keeper your bans and your undecided votes",
		Long: `A keeper learns of your bans from the service, so a host can hide one from it.
This command takes them from your file of the service instead. That file is in
synod/services on your machine, below XDG_STATE_HOME or ~/.local/state, and the
portal exports it.

The command contacts no node, and the keeper may be stopped. An import allows
nothing, and lifts no ban.`,
		Example: "  synod keeper import 5f3c….json --dir keeper", Args: command.Args(cobra.ExactArgs(1)),
	}
	p, o := command.NewPrinter(env, c), dirFlag(env, c)
	c.RunE = func(cmd *cobra.Command, args []string) error {
		if o.Dir == "" {
			return needsDir(cmd)
		}
		imported, err := keeper.Import(cmd.Context(), *o, args[0])
		if err != nil {
			return err
		}
		if state.In(o.Dir).IsOfOldRelease(imported.Key) {
			command.Warn(env, "this keeper has last run on release 0.6.0 or earlier, which ignores an import: keep the keeper stopped until you have upgraded it")
		}
		return p.Line(imported, "%s", imported)
	}
	return c
}
