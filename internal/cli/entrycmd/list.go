package entrycmd

import (
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"synod"
	"synod/internal/cli/command"
	"synod/internal/ledgerapp/wire"
)

// filters are the flags that select entries, with their query parameters.
var filters = []struct{ flag, parameter, help string }{
	{"collection", "collectionId", "only this collection, instead of all"},
	{"tag", "tag", "only entries with this tag"},
	{"from", "fromTransactionId", "first transaction, such as 2.41"},
	{"to", "toTransactionId", "last transaction"},
}

func addFilters(c *cobra.Command) {
	for _, f := range filters {
		c.Flags().StringArray(f.flag, nil, f.help)
	}
}

// selection returns the query of a command's filters.
func selection(cmd *cobra.Command) (url.Values, error) {
	query := url.Values{"maxpagesize": {strconv.Itoa(wire.PageMax)}}
	for _, f := range filters {
		if !cmd.Flags().Changed(f.flag) {
			continue
		}
		values, _ := cmd.Flags().GetStringArray(f.flag) // one empty value gives none
		if len(values) != 1 || values[0] == "" {
			return nil, command.Usagef(cmd, "--%s needs a value, and can be passed only once", f.flag)
		}
		value := values[0]
		if _, err := synod.ParseTxID(value); err != nil && (f.flag == "from" || f.flag == "to") {
			return nil, command.Usagef(cmd, "--%s: %w", f.flag, err)
		}
		query.Set(f.parameter, value)
	}
	if !query.Has("collectionId") {
		query.Set("allCollections", "true")
	}
	return query, nil
}

func newList(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "list",
		Short: "List committed entries, oldest first",
		Long: `The table shows the start of each entry. -o json prints whole entries, one on each
line. The command checks no receipts.`,
		Example: "  synod entry list --reverse --limit 10\n  synod entry list --collection reports --tag q4",
		Args:    command.Args(cobra.NoArgs),
	}
	p, n := newPrinter(env, c), newAccess(env, c)
	addFilters(c)
	limit, reverse := c.Flags().Uint("limit", 100, "most entries to list; 0: all"), c.Flags().Bool("reverse", false, "newest first")
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		query, err := selection(cmd)
		if err != nil {
			return err
		}
		if *reverse {
			query.Set("order", "desc")
		}
		if *limit > 0 && *limit < wire.PageMax {
			query.Set("maxpagesize", fmt.Sprint(*limit+1))
		}
		l, err := n.connect(cmd)
		if err != nil {
			return err
		}
		defer l.Close()
		table := tabwriter.NewWriter(p.Out, 0, 0, 2, ' ', 0)
		if !p.WantsJSON() {
			fmt.Fprintln(table, "TRANSACTION\tCOLLECTION\tTAGS\tCONTENTS")
		}
		listed, next := uint(0), ""
		err = l.Pages(cmd.Context(), query, func(page []wire.Entry) (bool, error) {
			for _, e := range page {
				if listed++; *limit > 0 && listed > *limit {
					next = e.TransactionID
					break
				}
				if !p.WantsJSON() {
					fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", e.TransactionID, oneLine(e.CollectionID, 60), oneLine(strings.Join(e.Tags, ","), 40), oneLine(e.Contents, 80))
				} else if err := p.JSONLine(e); err != nil {
					return false, err
				}
			}
			return next == "", table.Flush()
		})
		if err != nil {
			return err
		}
		if next != "" && !cmd.Flags().Changed("limit") {
			command.Warn(env, "the list stops before %s; --limit 0 lists all entries", next)
		}
		return table.Flush()
	}
	return c
}
