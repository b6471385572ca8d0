package recoverycmd

import (
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/base/printable"
	"synod/internal/cli/command"
)

func newRecoveryLift(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "lift NAME...",
		Short: "End a ban or a removal on this machine",
		Long: `Your machine remembers each ban that you have voted for or have seen, and sends
no recovery share against it. No vote and no other flag ends such a ban, because
a host could fake the vote. Lift a ban only if its proposal has failed, or if the
other members have told you that they want to allow the value again.

The same holds for each member, user and role of a ledger that you have seen
removed. Until you lift that, your approval of a recovery removes it again.

NAME is in the message that mentions the ban. The command contacts no node. Name
the service with --policy or --service-cert. For a keeper, use synod keeper accept.`,
		Example: "  synod recovery lift 00a00f11:dc19000000000004 --policy trust.json",
		Args:    command.Args(cobra.MinimumNArgs(1)),
	}
	p, n := command.NewPrinter(env, c), command.NewConn(env, c)
	c.RunE = func(cmd *cobra.Command, names []string) error {
		key, err := namedKey(cmd, n)
		if err != nil {
			return err
		}
		err = env.State().Lift(cmd.Context(), key, names)
		if err != nil {
			return err
		}
		return p.Line(map[string]any{"lifted": names}, "lifted: %s", printable.OneLine(strings.Join(names, ", ")))
	}
	return c
}

// namedKey returns the oldest key that the user's files name.
func namedKey(cmd *cobra.Command, n *command.Conn) (string, error) {
	policy, err := n.ReadPolicy()
	if err != nil {
		return "", err
	}
	if policy.NamesService() && !cmd.Flags().Changed("service-cert") {
		return policy.Service[0].Value, nil
	}
	pins, err := n.Pins()
	if err != nil {
		return "", err
	}
	if len(pins) == 0 {
		return "", command.Usagef(cmd, "name the service: pass its trust file with --policy, or its certificate with --service-cert")
	}
	return pins[0].Fingerprint(), nil
}
