package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// helpGroups sorts the commands in synod --help by who needs them.
var helpGroups = []struct {
	title    string
	commands []string
}{
	{"Every day:", []string{"context", "login", "logout", "portal", "status"}},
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

// shortHelp has the subcommands that a command's help lists without --all. Other commands list all of theirs.
var shortHelp = map[string][]string{
	"synod":          {"app", "backup", "entry", "keeper", "ledger", "member", "network", "portal", "proposal", "recovery", "sandbox", "server", "status"},
	"synod recovery": {"approve", "offers", "status"},
}

// shortenHelp applies shortHelp, and adds synod help --all. The other commands are hidden only while the help is
// printed, because completions, corrections and manuals leave hidden ones out.
func shortenHelp(root *cobra.Command) {
	root.InitDefaultHelpCmd()
	at := slices.IndexFunc(root.Commands(), func(c *cobra.Command) bool { return c.Name() == "help" })
	help := root.Commands()[at]
	root.RemoveCommand(help) // cobra adds it again when it runs a command
	all := help.Flags().Bool("all", false, "also list the commands that few people need")
	printHelp := root.HelpFunc()
	root.SetHelpFunc(func(c *cobra.Command, args []string) {
		listed, isShort := shortHelp[c.CommandPath()]
		if *all || !isShort {
			printHelp(c, args)
			return
		}
		others := slices.DeleteFunc(slices.Clone(c.Commands()), func(child *cobra.Command) bool {
			return child.Hidden || child == help || slices.Contains(listed, child.Name())
		})
		setHidden(others, true)
		printHelp(c, args)
		setHidden(others, false)
		group := strings.TrimPrefix(c.CommandPath(), root.Name())
		c.Printf("Use \"synod help%s --all\" to list %d more commands.\n", group, len(others))
	})
}

func setHidden(commands []*cobra.Command, hidden bool) {
	for _, c := range commands {
		c.Hidden = hidden
	}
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
