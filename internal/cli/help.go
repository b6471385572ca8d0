package cli

import (
	"slices"

	"github.com/spf13/cobra"
)

// helpGroups sorts the commands in synod --help by who needs them.
var helpGroups = []struct {
	title    string
	commands []string
}{
	{"Every day:", []string{"context", "portal", "status"}},
	{"For members:", []string{"charter", "constitution", "jwt", "keeper", "member", "proposal", "recovery", "trust", "user"}},
	{"For developers and users:", []string{"app", "entry", "proxy", "sandbox"}},
	{"For operators:", []string{"backup", "image", "logs", "migrate", "network", "node", "operation", "seat", "selftest", "server", "upgrade"}},
	{"For auditors:", []string{"attest", "identity", "ledger", "monitor", "receipt"}},
	{aboutSynod, []string{"bench", "completion", "sim", "version"}},
}

const aboutSynod = "About Synod itself:"

// groupByRole puts each command into its group.
func groupByRole(root *cobra.Command) {
	for _, group := range helpGroups {
		root.AddGroup(&cobra.Group{ID: group.title, Title: group.title})
		for _, c := range root.Commands() {
			if slices.Contains(group.commands, c.Name()) {
				c.GroupID = group.title
			}
		}
	}
	root.SetHelpCommandGroupID(aboutSynod)
}

// summarize starts the help of each command with its short description.
func summarize(commands []*cobra.Command) {
	for _, c := range commands {
		if c.Long != "" {
			c.Long = c.Short + ".\n\n" + c.Long
		}
		summarize(c.Commands())
	}
}
