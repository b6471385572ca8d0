package pagecheck

import (
	"testing"

	"github.com/spf13/cobra"

	"synod/internal/cli"
)

func TestEachCommandHasAGroupInTheHelp(t *testing.T) {
	for _, c := range cli.Command().Commands() {
		if c.GroupID == "" {
			t.Errorf("%s has no group: add it to helpGroups", c.CommandPath())
		}
	}
}

func TestWhatIsListedCanBeShownAndRemoved(t *testing.T) {
	absent := map[string]string{
		"synod entry remove":           "a ledger only grows",
		"synod entry user show":        "the list has all that a ledger knows of a user",
		"synod ledger remove":          "a ledger only grows",
		"synod identity remove":        "old receipts need old identities",
		"synod operation remove":       "they are a record of what happened",
		"synod server releases remove": "backups are restored with the release that wrote them",
	}
	has := func(group *cobra.Command, verb string) bool {
		found, _, err := group.Find([]string{verb})
		return err == nil && found != group
	}
	for _, leaf := range leaves(cli.Command()) {
		if leaf.Name() != "list" && !leaf.HasAlias("list") {
			continue
		}
		for _, verb := range []string{"show", "remove"} {
			name := leaf.Parent().CommandPath() + " " + verb
			if has(leaf.Parent(), verb) == (absent[name] != "") {
				t.Errorf("%s: want either the command or a reason for its absence", name)
			}
		}
	}
}
