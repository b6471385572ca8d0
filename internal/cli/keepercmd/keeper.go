package keepercmd

import (
	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/monitorcmd"
	"synod/internal/member/keeper"
	"synod/internal/member/monitor"
)

// New makes synod keeper.
func New(env *command.Env) *cobra.Command {
	return command.NewGroup("keeper", "Let a program take your part in a recovery, so that a reboot needs no person",
		newSetup(env), newRun(env), newStatus(env), newAccept(env), newRevoke(env), newVouch(env))
}

// dirFlag adds --dir.
func dirFlag(env *command.Env, c *cobra.Command) *keeper.Options {
	o := &keeper.Options{MemberState: env.State(), Roots: env.Roots, KeyHelper: env.Keys().HelperDecrypter}
	c.Flags().StringVar(&o.Dir, "dir", "", "the keeper's directory; one for each member and service")
	return o
}

func needsDir(c *cobra.Command) error {
	return command.Usagef(c, "pass the keeper's directory with --dir")
}

func urlsFlag(c *cobra.Command) *[]string {
	return c.Flags().StringSlice("url", nil, "address of a node, instead of those of the set-up; may be repeated")
}

func newAccept(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "accept --dir DIR", Short: "Accept a keeper's alerts, so that it acts again",
		Long: `Prints the keeper's alerts, and removes them. The keeper may keep running. From
then on, it demands the changed rules of a recovery, and allows their code.

If members have signed a recovery that has lost transactions, the command names
them, and asks you; without a terminal, pass their number with --accept-loss.`,
		Example: "  synod keeper accept --dir keeper", Args: command.Args(cobra.NoArgs),
	}
	p, o, urls, consent := command.NewPrinter(env, c), dirFlag(env, c), urlsFlag(c), monitorcmd.NewConsent(env, c)
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		if o.Dir == "" {
			return needsDir(cmd)
		}
		accepted, err := keeper.Accept(cmd.Context(), *o, *urls, *consent)
		if monitor.LacksFloor(err) {
			return hint.Add(err, "the node lacks transactions of this keeper's trust file, and no recovery that members have signed explains that: pass another node with --url")
		}
		if err != nil {
			return err
		}
		return p.Line(accepted, "%s", monitorcmd.AcceptedText(accepted))
	}
	return c
}
