package keepercmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/consortium/delegation"
	"synod/internal/member/keeper"
	"synod/internal/store/tables"
)

func newStatus(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "status", Short: "Show whether enough keepers are running and up to date",
		Long: `Shows what each member's keeper has last reported to the service. A keeper is up
to date if it has verified the last change of the rules, the users and the shares.
HOLDS is the last transaction that the keeper has verified. You need no key.

Exit code 3: too few keepers are running and up to date to open the service after
a reboot. During a recovery, your trust file does not accept the new key yet. The
command then marks the reports as unverified, and also exits with code 3.`,
		Example: "  synod keeper status --url https://127.0.0.1:8000 --policy trust.json", Args: command.Args(cobra.NoArgs),
	}
	p, conn := command.NewPrinter(env, c), command.NewConn(env, c)
	conn.NeedsPresentNode = true
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		ctx, cl, done, err := conn.Dial(cmd.Context())
		if errors.As(err, new(*command.UnverifiedError)) || client.StageOf(err) == client.StageIdentity {
			_ = printUnverified(cmd.Context(), env, conn, p) // the refusal stays the command's result
		}
		if err != nil {
			return err
		}
		defer done()
		summary, err := keeper.Status(ctx, cl)
		if err != nil {
			return err
		}
		err = printSummary(p, summary)
		if err != nil || summary.Enough {
			return err
		}
		return hint.Add(command.Unverified(errors.New("too few keepers are running and up to date, so keepers could not open the service after a reboot")),
			"members without a keeper run synod keeper setup. The other members read their keeper's log")
	}
	return c
}

func printSummary(p *command.Printer, s *delegation.Summary) error {
	var rows [][]string
	for _, k := range s.Keepers {
		rows = append(rows, keeperRow(k))
	}
	err := p.Table(s, []string{"MEMBER", "ID", "KEEPER", "HOLDS", "REPORTED"}, rows)
	if err != nil || p.WantsJSON() {
		return err
	}
	text := s.String()
	if s.Enough {
		text += "\nenough keepers are running and up to date: they would open the service after a reboot"
	}
	_, err = fmt.Fprintln(p.Out, text)
	return err
}

// printUnverified shows why keepers wait while a recovery has a key that the user cannot trust yet. It prints
// nothing for a service that is not being recovered.
func printUnverified(ctx context.Context, env *command.Env, conn *command.Conn, p *command.Printer) error {
	ctx, cancel := ctxtime.WithTimeout(ctx, conn.Timeout)
	defer cancel()
	cl, err := command.DialUnknown(ctx, conn.URL)
	if err != nil {
		return err
	}
	defer cl.Close()
	recovery, err := cl.Recovery(ctx)
	if err != nil {
		return err
	}
	status := tables.ServiceStatus(recovery.Status)
	if status != tables.ServiceRecovering && status != tables.ServiceWaitingForRecoveryShares {
		return nil
	}
	summary, err := keeper.Status(ctx, cl)
	if err != nil {
		return err
	}
	command.Warn(env, "these reports are unverified: they come from a recovering node whose key you do not trust yet")
	var rows [][]string
	for _, k := range summary.Keepers {
		rows = append(rows, append(keeperRow(k), k.Reason))
	}
	// The JSON has none of the usual keys, so that no script takes it for the service's word.
	result := map[string]any{"unverified_keepers": summary.Keepers}
	return p.Table(result, []string{"MEMBER", "ID", "KEEPER (UNVERIFIED)", "HOLDS", "REPORTED", "REASON"}, rows)
}

func keeperRow(k delegation.Keeper) []string {
	holds, reported := "-", "-"
	if !k.Reported.IsZero() {
		holds, reported = k.Holds.String(), k.Reported.Format(time.RFC3339)
	}
	return []string{k.Name, command.ShortID(string(k.Member)), string(k.State), holds, reported}
}
