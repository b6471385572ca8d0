package command

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
)

// Show describes a command that prints one element of a list.
type Show struct {
	Use, Short, Example string
	What                string // a noun, such as "backup"
	IDColumn            string
	NameColumn          string // can be empty
}

// selection is the element that a command of NewShow was asked for.
type selection struct {
	Show
	cmd  *cobra.Command
	text string
}

// NewShow turns a command that ends in PrintList into one that prints only the element in its last argument.
// It is for things of which the list has all that is known.
func NewShow(list *cobra.Command, s Show) *cobra.Command {
	printer := list.Flags().Lookup("output").Value.(outputFlag).printer
	runList := list.RunE
	list.Use, list.Short, list.Long, list.Example = s.Use, s.Short, "", s.Example
	arguments, optional := strings.Count(s.Use, " "), strings.Count(s.Use, "[")
	list.Args = Args(cobra.RangeArgs(arguments-optional, arguments))
	list.RunE = func(cmd *cobra.Command, a []string) error {
		last := len(a) - 1
		printer.only = &selection{Show: s, cmd: cmd, text: a[last]}
		return runList(cmd, a[:last])
	}
	return list
}

// printSelected prints an element with a line for each column.
func printSelected[T any](p *Printer, list []T, header []string, rows [][]string) error {
	s := p.only
	idAt, nameAt := slices.Index(header, s.IDColumn), slices.Index(header, s.NameColumn)
	candidates := make([]Candidate, len(rows))
	for i, row := range rows {
		candidates[i].ID = row[idAt]
		if nameAt >= 0 {
			candidates[i].Name = row[nameAt]
		}
	}
	id, err := Match(s.cmd, s.What, s.text, candidates)
	if err != nil {
		return err
	}
	if id == "" {
		return hint.Add(fmt.Errorf("there is no %s %q", s.What, s.text), "see "+s.cmd.Parent().CommandPath()+" list")
	}
	at := slices.IndexFunc(candidates, func(c Candidate) bool { return c.ID == id })
	if p.WantsJSON() {
		return p.JSON(list[at])
	}
	w := tabwriter.NewWriter(p.Out, 0, 0, 2, ' ', 0)
	for i, column := range header {
		_, _ = fmt.Fprintf(w, "%s:\t%s\n", column, rows[at][i]) // Flush reports errors
	}
	return w.Flush()
}
