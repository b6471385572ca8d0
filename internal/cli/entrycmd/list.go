package entrycmd

import (
	"fmt"
	"strconv"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/ledgerapp/entries"
	"synod/internal/ledgerapp/wire"
)

func newList(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "list",
		Short: "List committed entries, oldest first",
		Long: `The table shows the start of each entry and writer. -o json prints whole entries,
one on each line. Times are in UTC, by the clock of the service's host. The command
checks no receipts. With --lines, each line of a pack is listed by itself, with its number
in the pack, and --limit counts lines.`,
		Example: "  synod entry list --reverse --limit 10\n  synod entry list --collection reports --tag q4\n  synod entry list --since 2026-11-01 --until 2026-12-01 --writer alice_cert.pem",
		Args:    command.Args(cobra.NoArgs),
	}
	p, n := newPrinter(env, c), newAccess(env, c)
	addFilters(c)
	readLimit := command.AddLimit(env, c, 100)
	reverse := c.Flags().Bool("reverse", false, "newest first")
	split := c.Flags().Bool("lines", false, "list each line of a pack by itself")
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		query, err := selection(cmd)
		if err != nil {
			return err
		}
		if *reverse {
			query.Set("order", "desc")
		}
		limit := readLimit()
		if limit > 0 && limit < wire.PageMax {
			query.Set("maxpagesize", fmt.Sprint(limit+1))
		}
		l, err := n.connect(cmd)
		if err != nil {
			return err
		}
		defer l.Close()
		table := tabwriter.NewWriter(p.Out, 0, 0, 2, ' ', 0)
		if !p.WantsJSON() {
			fmt.Fprintln(table, placeCells(*split, "TRANSACTION", "LINE")+"\tTIME\tWRITER\tCOLLECTION\tTAGS\tCONTENTS")
		}
		listed, next := uint(0), ""
		err = l.Pages(cmd.Context(), query, func(page []wire.Entry) (bool, error) {
			for e := range entries.Rows(page, *split, *reverse) {
				if listed++; limit > 0 && listed > limit {
					next = e.TransactionID
					if e.Line > 0 {
						next = fmt.Sprintf("line %d of %s", e.Line, next)
					}
					break
				}
				if !p.WantsJSON() {
					fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\t%s\n", placeCells(*split, e.TransactionID, lineNumber(e)), oneLine(e.Time, 20), oneLine(e.Writer, 11),
						oneLine(e.CollectionID, 60), oneLine(strings.Join(e.Tags, ","), 40), oneLine(e.Contents, 80))
				} else if err := p.JSONLine(e); err != nil {
					return false, err
				}
			}
			return next == "", table.Flush()
		})
		if err != nil {
			return err
		}
		if next == "" || !*reverse { // otherwise the list has stopped above the horizon
			noteHorizon(cmd.Context(), env, l, query)
		}
		if next != "" && !cmd.Flags().Changed("limit") {
			command.Warn(env, "the list stops before %s; --limit 0 lists all entries", next)
		}
		return table.Flush()
	}
	return c
}

// placeCells returns the first cells of a row of the table. Only a list of lines has their numbers.
func placeCells(split bool, transaction, line string) string {
	if !split {
		return transaction
	}
	return transaction + "\t" + line
}

func lineNumber(e entries.Row) string {
	if e.Line == 0 {
		return "-"
	}
	return strconv.Itoa(e.Line)
}
