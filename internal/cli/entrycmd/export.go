package entrycmd

import (
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/ledgerapp/entries"
)

func newExport(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "export FILE",
		Short: "Write entries to a JSON Lines file",
		Long: `Writes committed entries in the ledger's order, to a file that only you can read
("-" for standard output). Run the command again to resume, or to add newer entries.
With --receipts, "synod entry verify" checks the file offline.`,
		Example: "  synod entry export audit.jsonl --receipts\n  synod entry export reports.jsonl --collection reports --tag q4",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p := newPrinter(env, c)
	n := newAccess(env, c)
	addFilters(c)
	receipts := c.Flags().Bool("receipts", false, "verify and include the receipt of each entry")
	c.RunE = func(cmd *cobra.Command, a []string) error {
		query, err := selection(cmd)
		if err != nil {
			return err
		}
		l, err := n.connect(cmd)
		if err != nil {
			return err
		}
		defer l.Close()
		options := entries.ExportOptions{Query: query, Receipts: *receipts, Label: exportLabel(query, *receipts)}
		if a[0] == "-" {
			return l.Export(cmd.Context(), env.Stdout, options)
		}
		result, err := l.ExportFile(cmd.Context(), a[0], options)
		if err != nil {
			return err
		}
		return p.Line(result, "exported %s; %s has %d", command.Counted(result.Exported, "entry"), a[0], result.Entries)
	}
	return c
}

// exportLabel returns the flags that decide what an export has. Existing files have this text, and
// could not be continued if its form changed.
func exportLabel(query url.Values, receipts bool) string {
	var words []string
	for _, f := range filters {
		if query.Has(f.parameter) {
			words = append(words, "--"+f.flag, hint.Quote(query.Get(f.parameter)))
		}
	}
	if receipts {
		words = append(words, "--receipts")
	}
	return strings.Join(words, " ")
}
