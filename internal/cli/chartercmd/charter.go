package chartercmd

import (
	"cmp"
	"fmt"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"synod/internal/base/printable"
	"synod/internal/cli/activate"
	"synod/internal/cli/command"
	"synod/internal/consortium/charter"
	"synod/internal/consortium/readers"
	"synod/internal/member/activation"
	"synod/internal/store/tables"
)

// New makes the command synod charter.
func New(env *command.Env) *cobra.Command {
	return command.NewGroup("charter", "What founders mean to found, and whether a service is that", newWrite(env), newShow(env), newCheck(env))
}

func newCheck(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "check FILE",
		Short: "Compare a service with a charter",
		Long: `Compares the service's founding statement and its present state with the
charter, as synod member activate does, and changes nothing. Exit code 3: the
service differs.`,
		Example: "  synod charter check charter.json --service-cert service_cert.pem",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p, n := command.NewPrinter(env, c), command.NewConn(env, c)
	accept := c.Flags().String("accept-changes", "", "accept the changes since the founding that a refusal has listed under this `digest`")
	c.RunE = func(cmd *cobra.Command, a []string) error {
		_, text, err := activate.ReadCharter(env, a[0])
		if err != nil {
			return err
		}
		policy, err := n.ReadPolicy()
		if err != nil {
			return err
		}
		ctx, cl, done, err := n.Dial(cmd.Context())
		if err != nil {
			return err
		}
		defer done()
		result, err := activation.Check(ctx, cl, charter.Input{Charter: text, Policy: policy, AcceptChanges: *accept, Roots: env.Roots})
		if err != nil {
			return err
		}
		refusal := activate.Report(env, result)
		if refusal != nil && !p.WantsJSON() {
			return refusal
		}
		return cmp.Or(p.Line(result, "%s", result.Verdict), refusal)
	}
	return c
}

func newShow(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "show FILE",
		Short:   "Show a charter for review",
		Long:    "Shows each member with the SHA-256 of its certificate and of its encryption key,\nand all else that the charter names.",
		Example: "  synod charter show charter.json",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p := command.NewPrinter(env, c)
	c.RunE = func(_ *cobra.Command, a []string) error {
		parsed, _, err := activate.ReadCharter(env, a[0])
		if err != nil {
			return err
		}
		if p.WantsJSON() {
			return p.JSON(parsed)
		}
		err = show(p, parsed)
		sealed := parsed.SealedDisks()
		if sealed != "" { // scripts know the lines of standard output
			fmt.Fprintf(env.Stderr, "%s\n  %s\n", readers.Question, sealed)
		}
		return err
	}
	return c
}

func show(p *command.Printer, c *charter.Charter) error {
	w := tabwriter.NewWriter(p.Out, 0, 0, 2, ' ', 0)
	line := func(name string, value any) {
		if text := fmt.Sprint(value); text != "" {
			fmt.Fprintf(w, "%s\t%s\n", name, printable.LogLine(text))
		}
	}
	line("name", c.Name)
	for _, m := range c.Members {
		line("member", string(m.ID())+command.Prefixed(" ", m.Name))
		line("  encryption key", charter.KeyFingerprint(m.EncryptionKey))
		line("  recovery role", m.Role())
		line("  data", compact(m.Data))
	}
	if c.Operator != nil {
		share := "one member, without a recovery share"
		if c.Operator.Share {
			share = "one member, WITH a recovery share"
		}
		line("operator", share)
		line("  data", compact(c.Operator.Data))
	}
	line("recovery threshold", c.Threshold)
	line("constitution", c.Constitution)
	if c.Application != nil {
		line("application", c.Application.Digest+" "+c.Application.Name)
	}
	for _, action := range c.LedgerSetup {
		line("ledger", action)
	}
	line("code", cmp.Or(compact(c.Code), "not named, so not compared"))
	if c.AllowVirtualNodes {
		line("virtual nodes", "members may give them the service's key")
	}
	line("after a reboot", c.AfterReboot)
	line("limits", compact(c.Limits))
	line("service data", compact(c.ServiceData))
	return w.Flush()
}

// compact returns a part of a parsed charter as JSON on one line, or "" if it is empty.
func compact(value any) string {
	text, err := tables.Marshal(value)
	if err != nil || string(text) == "null" || string(text) == "{}" {
		return ""
	}
	return string(text)
}
