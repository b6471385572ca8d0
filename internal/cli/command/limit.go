package command

import (
	"fmt"

	"github.com/spf13/cobra"
)

// AddLimit adds --limit. The result returns the most entries to list, or 0 for all.
//
// A program that reads the list would take a part for the whole. So the default applies only to a terminal.
func AddLimit(env *Env, c *cobra.Command, onTerminal uint) func() uint {
	limit := c.Flags().Uint("limit", 0, fmt.Sprintf("most entries to list; 0: all (default %d on a terminal, and otherwise all)", onTerminal))
	return func() uint {
		isRead := env.AssumeTerminal || IsTerminal(Unwrapped(env.Stdout))
		if isRead && !c.Flags().Changed("limit") {
			return onTerminal
		}
		return *limit
	}
}
