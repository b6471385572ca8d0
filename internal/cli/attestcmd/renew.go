package attestcmd

import (
	"time"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
)

// backdated is how long before now renewed certificates become valid, because clocks differ.
const backdated = 5 * time.Minute

func newIdentityRenew(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "renew --as MEMBER",
		Short: "Renew the certificates of a service and of all its nodes",
		Long: `Proposes new certificates for the same keys, and votes as each member named. This
also works after they have expired: the command implies --allow-expired. A
managed service renews the certificates of its networks by itself.

Synod's own tools go on with their saved service certificate. For curl and other
tools, fetch the new one with synod identity get.

Exit code 6: the proposal is submitted and needs votes of other members.`,
		Example: "  synod identity renew --as keys/member0 --as keys/member1",
		Args:    command.Args(cobra.NoArgs),
	}
	p, n := command.NewPrinter(env, c), command.NewConn(env, c)
	as := c.Flags().StringArray("as", nil, propose.AsHelp+"; may be repeated to cast several votes")
	days := c.Flags().Int("days", 0, "validity in days; by default the longest that the service allows")
	propose.AddReasonFlags(c)
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		validity := map[string]any{"valid_from": time.Now().Add(-backdated).UTC().Format(time.RFC3339)}
		if cmd.Flags().Changed("days") {
			if *days < 1 {
				return command.Usagef(cmd, "--days %d: want 1 or more", *days)
			}
			validity["validity_period_days"] = *days
		}
		body, err := client.ProposalBody(
			client.Action{Name: "set_service_certificate_validity", Args: validity},
			client.Action{Name: "set_all_nodes_certificate_validity", Args: validity})
		if err != nil {
			return err
		}
		n.AllowExpired = true
		prop, waits, err := propose.DecideAs(cmd, n, *as, body)
		if err != nil {
			return err
		}
		result := map[string]any{"proposal": prop, "transactionId": prop.TxID.String()}
		if waits != nil {
			return hint.Add(waits.Print(p, result, "renewed"), "if the certificates have expired, they pass --allow-expired to synod proposal vote")
		}
		return p.Brief().Line(result, "certificates renewed by proposal %s (transaction %s)", prop.ID, prop.TxID)
	}
	return c
}
