package keepercmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"synod/internal/base/ctxtime"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/monitorcmd"
	"synod/internal/member/keeper"
	"synod/internal/member/monitor"
)

const (
	// restoreTime outlasts the minute for which the original service may run beside a restored one.
	restoreTime = 3 * time.Minute
	restorePoll = time.Second
)

// New makes synod keeper.
func New(env *command.Env) *cobra.Command {
	return command.NewGroup("keeper", "Let a program approve recoveries for you, so that nobody has to act after a reboot",
		newSetup(env), newRun(env), newStatus(env), newAccept(env), newImport(env), newRevoke(env), newVouch(env))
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
	return c.Flags().StringSlice("url", nil, "address of a node, instead of the addresses from synod keeper setup; may be repeated")
}

func newAccept(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "accept --dir DIR", Short: "Accept a keeper's alerts, so that the keeper can approve recoveries again",
		Long: `Prints the keeper's alerts, and removes them. You need not stop the keeper. From
then on, the keeper expects the changed rules in a recovery, and trusts the code
that these rules allow.

If members have signed a recovery that has lost transactions, the command lists
these transactions, and asks you to confirm the loss. In a script, pass their
number with --accept-loss. With that flag, the command waits up to three minutes
until the running keeper has seen the restored service.

A keeper remembers each ban of code, firmware or a chip. If members allow such a
value again, or a ban has failed, end that ban with --lift.`,
		Example: "  synod keeper accept --dir keeper", Args: command.Args(cobra.NoArgs),
	}
	p, o, urls, consent := command.NewPrinter(env, c), dirFlag(env, c), urlsFlag(c), monitorcmd.NewConsent(env, c)
	lifted := c.Flags().StringArray("lift", nil, "end the ban or removal with this `name`, which the keeper's report has; may be repeated")
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		if o.Dir == "" {
			return needsDir(cmd)
		}
		if len(*lifted) > 0 {
			err := keeper.Lift(cmd.Context(), *o, *lifted)
			if err != nil {
				return err
			}
		}
		consent.ExpectsLoss = cmd.Flags().Lookup("accept-loss").Value.String() != "0"
		accepted, err := acceptOrWait(cmd.Context(), env, *o, *urls, *consent)
		if monitor.LacksFloor(err) {
			return hint.Add(err, "the node lacks transactions that the keeper has seen, and members have signed no recovery that explains the loss: pass another node with --url")
		}
		if err != nil {
			return err
		}
		return p.Line(accepted, "%s", monitorcmd.AcceptedText(accepted))
	}
	return c
}

// acceptOrWait repeats keeper.Accept until the keeper has met the restored service.
func acceptOrWait(ctx context.Context, env *command.Env, o keeper.Options, urls []string, consent monitor.Consent) (*monitor.Accepted, error) {
	began := time.Now()
	for first := true; ; first = false {
		accepted, err := keeper.Accept(ctx, o, urls, consent)
		if !errors.Is(err, keeper.ErrNoRestore) {
			return accepted, err
		}
		if time.Since(began) >= restoreTime {
			return nil, hint.Add(fmt.Errorf("nothing was accepted: %w", err),
				"check that the keeper runs, and that members have approved the restore. To accept other alerts, leave out --accept-loss")
		}
		if first {
			command.Note(env, "waiting until the running keeper has seen the restored service")
		}
		err = ctxtime.Sleep(ctx, restorePoll)
		if err != nil {
			return nil, err
		}
	}
}
