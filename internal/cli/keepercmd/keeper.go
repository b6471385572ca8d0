package keepercmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/monitorcmd"
	"synod/internal/verify/delegation"
	"synod/internal/verify/keeper"
	"synod/internal/verify/monitor"
)

// New makes synod keeper.
func New(env *command.Env) *cobra.Command {
	return command.NewGroup("keeper", "Let a program take your part in a recovery, so that a reboot needs no person",
		newSetup(env), newRun(env), newStatus(env), newAccept(env), newRevoke(env), newVouch(env))
}

// dirFlag adds --dir.
func dirFlag(env *command.Env, c *cobra.Command) *keeper.Options {
	o := &keeper.Options{Getenv: env.Getenv, Roots: env.Roots}
	c.Flags().StringVar(&o.Dir, "dir", "", "the keeper's directory; one for each member and service")
	return o
}

func needsDir(c *cobra.Command) error {
	return command.Usagef(c, "pass the keeper's directory with --dir")
}

func urlsFlag(c *cobra.Command) *[]string {
	return c.Flags().StringSlice("url", nil, "address of a node, instead of those of the set-up; may be repeated")
}

func newStatus(env *command.Env) *cobra.Command {
	return command.NewQuery(env, &cobra.Command{
		Use: "status", Short: "Show whether enough keepers are alive and current",
		Long: `Shows what each member's keeper has last reported to the service. A keeper is
current if it holds the last change of the rules, the users and the shares.
You need no key.

Exit code 3: too few are alive and current, so a reboot would need people.`,
		Example: "  synod keeper status --url https://127.0.0.1:8000 --policy trust.json", Args: command.Args(cobra.NoArgs),
	}, func(ctx context.Context, cl *client.Client, p *command.Printer, _ []string) error {
		summary, err := keeper.Status(ctx, cl)
		if err != nil {
			return err
		}
		err = printSummary(p, summary)
		if err != nil || summary.Enough {
			return err
		}
		return hint.Add(command.Unverified(errors.New("too few keepers are alive and hold the last change of the rules, so a reboot would need people")),
			"members without a keeper run synod keeper setup. The others look at the output of synod keeper run")
	})
}

func printSummary(p *command.Printer, s *delegation.Summary) error {
	var rows [][]string
	for _, k := range s.Keepers {
		holds, reported := "-", "-"
		if !k.Reported.IsZero() {
			holds, reported = k.Holds.String(), k.Reported.Format(time.RFC3339)
		}
		rows = append(rows, []string{k.Name, command.ShortID(string(k.Member)), string(k.State), holds, reported})
	}
	err := p.Table(s, []string{"MEMBER", "ID", "KEEPER", "HOLDS", "REPORTED"}, rows)
	if err != nil || p.WantsJSON() {
		return err
	}
	text := s.String()
	if s.Enough {
		text += "\nenough keepers hold the last change of the rules: they would open the service after a reboot"
	}
	_, err = fmt.Fprintln(p.Out, text)
	return err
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
			return hint.Add(err, "the ledger is older than this keeper's trust file: run synod keeper setup with a new trust file and a new --dir")
		}
		if err != nil {
			return err
		}
		return p.Line(accepted, "%s", monitorcmd.AcceptedText(accepted))
	}
	return c
}
