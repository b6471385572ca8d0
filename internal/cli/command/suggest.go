package command

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"synod/internal/base/hint"
)

// synonyms are the words of other tools for our commands.
var synonyms = map[string][]string{
	"ls": {"list"}, "get": {"show"}, "view": {"show"}, "describe": {"show"}, "status": {"show"}, "rm": {"remove"}, "delete": {"remove"},
	"add": {"create"}, "create": {"add"}, "new": {"add", "create"}, "approve": {"vote"}, "reject": {"vote"},
}

// UnknownCommand is the error for a word that is no subcommand of c. Its hint suggests corrections.
func UnknownCommand(c *cobra.Command, word string) error {
	var names, meant []string
	for _, child := range c.Commands() {
		if !child.IsAvailableCommand() {
			continue
		}
		names = append(append(names, child.Name()), child.Aliases...)
		// The group may be missing, as in "synod vote".
		if slices.ContainsFunc(child.Commands(), func(below *cobra.Command) bool { return below.Name() == word }) {
			meant = append(meant, child.Name()+" "+word)
		}
	}
	for _, name := range synonyms[word] {
		if slices.Contains(names, name) {
			meant = []string{name}
		}
	}
	if len(meant) == 0 {
		meant = similar(word, names)
	}
	return suggest(Usagef(c, "unknown command %q", c.CommandPath()+" "+word), c.CommandPath()+" ", meant)
}

// FlagError makes a usage error of a flag that cannot be parsed, and suggests corrections.
func FlagError(c *cobra.Command, err error) error {
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok {
		return Usagef(c, "%w", err)
	}
	// After a mistyped command, its flags are unknown too.
	if c.HasSubCommands() && c.Use == c.Name() && c.Flags().NArg() > 0 {
		return UnknownCommand(c, c.Flags().Arg(0))
	}
	var names []string
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, f.Name)
		}
	})
	return suggest(Usagef(c, "%w", err), "--", similar(unknown.GetSpecifiedName(), names))
}

// similar returns the names that begin with word, or else those that are fewest typing errors away.
func similar(word string, names []string) []string {
	const shortest, longest, errorsMax = 2, 40, 2
	if len(word) < shortest || len(word) > longest {
		return nil
	}
	// Cobra has the edit distance, but only for commands.
	all := &cobra.Command{}
	for _, name := range names {
		all.AddCommand(&cobra.Command{Use: name, RunE: RunGroup})
	}
	for distance := range min(errorsMax, len(word)/2) + 1 {
		all.SuggestionsMinimumDistance = distance
		found := all.SuggestionsFor(word)
		if len(found) > 0 {
			return found
		}
	}
	return nil
}

func suggest(err error, prefix string, names []string) error {
	const shownMax = 5
	if len(names) == 0 || len(names) > shownMax {
		return err
	}
	return hint.Add(err, "did you mean "+prefix+strings.Join(names, ", or "+prefix)+"?")
}
