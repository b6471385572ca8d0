package recoverycmd

import (
	"github.com/spf13/cobra"

	"synod/internal/base/words"
	"synod/internal/cli/command"
	"synod/internal/member/state"
)

func newRecoveryImport(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "import FILE",
		Short: "Take your file of a service from another device",
		Long: `A recovery is compared with what you have seen of the service, so a new device
approves nothing without a question. Bring your file of the service: it is in
synod/services on your other machine, below XDG_STATE_HOME or ~/.local/state,
and the portal exports it. Import only your own file, and bring it in a way that
nobody can change it: on a new device, it says which machines may get your share.

An import adds bans, removals, undecided votes and seen transactions, and takes
none away. If this machine knows the key already, it keeps the machines and the
rules that it has accepted. The command contacts no node.`,
		Example: "  synod recovery import 5f3c….json",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p := command.NewPrinter(env, c)
	c.RunE = func(cmd *cobra.Command, args []string) error {
		f, err := state.ReadImport(args[0])
		if err != nil {
			return err
		}
		imported, err := env.State().Import(cmd.Context(), f)
		if err != nil {
			return err
		}
		if f.ReplacedBy != "" {
			command.Warn(env, "the key %s has replaced the key of this file, so also import %s.json", words.ShortID(f.ReplacedBy), f.ReplacedBy)
		}
		return p.Line(imported, "%s", imported)
	}
	return c
}
