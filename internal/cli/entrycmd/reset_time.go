package entrycmd

import (
	"time"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/ledgerapp/wire"
)

func newResetTime(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "reset-time",
		Short: "Set a ledger's time back, after a clock was ahead",
		Long: `New entries get the present time again, and earlier ones keep theirs. The reset
is itself an entry, in the collection ` + wire.TimeCollection + `. It does not go back into a
period that a complete export has closed.

Only an administrator may do this. First correct the nodes' clocks.
The command waits for the commit.`,
		Example: "  synod entry reset-time",
		Args:    command.Args(cobra.NoArgs),
	}
	p, n := newPrinter(env, c), newAccess(env, c)
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		l, err := n.connect(cmd)
		if err != nil {
			return err
		}
		defer l.Close()
		reset, err := l.ResetTime(cmd.Context(), time.Now())
		if err != nil {
			return err
		}
		if reset.To > wire.FormatTime(time.Now().Add(time.Minute)) {
			command.Warn(env, "the ledger's time is still ahead: the primary's clock is, or a complete export has closed the period before it")
		}
		return p.Line(reset, "set the ledger's time back from %s to %s: committed", oneLine(reset.From, 40), oneLine(reset.To, 40))
	}
	return c
}
