package cli

import (
	"slices"

	"github.com/spf13/cobra"
)

// verbs are the names that work in every group, each with the other names that groups have for the same thing.
var verbs = []struct {
	name   string
	others []string
}{
	{"list", []string{"ls", "history"}},
	{"show", []string{"get", "status"}},
	{"remove", []string{"delete", "revoke", "withdraw"}},
}

// addVerbs makes a verb an alias in each group that has only another name for it.
func addVerbs(groups []*cobra.Command) {
	for _, group := range groups {
		children := group.Commands()
		for _, verb := range verbs {
			taken := slices.ContainsFunc(children, func(c *cobra.Command) bool { return c.Name() == verb.name || c.HasAlias(verb.name) })
			i := slices.IndexFunc(children, func(c *cobra.Command) bool { return slices.Contains(verb.others, c.Name()) })
			if !taken && i >= 0 {
				children[i].Aliases = append(children[i].Aliases, verb.name)
			}
		}
		addVerbs(children)
	}
}
