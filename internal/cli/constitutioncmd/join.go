package cli

import (
	"io"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/script/conlint"
)

func newConstitutionJoin(env *Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "join FILE...|DIR|NAME",
		Short: "Print a constitution as one text, with further actions",
		Long: `Prints the parts of a constitution as one text, for the action set_constitution
or for a new service. The arguments are those of synod constitution lint.`,
		Example: "  synod constitution join default --actions constitution > constitution.js",
		Args:    args(cobra.MinimumNArgs(1)),
	}
	p := newPrinter(env, c)
	actions := newActionsFlag(c)
	c.RunE = func(cmd *cobra.Command, a []string) error {
		files, err := constitutionWith(cmd, a, *actions)
		if err != nil {
			return err
		}
		text := joinConstitution(files)
		if p.format == formatJSON {
			return p.json(map[string]string{"constitution": text}) // the arguments of set_constitution
		}
		_, err = io.WriteString(p.out, text)
		return err
	}
	return c
}

func newActionsFlag(c *cobra.Command) *[]string {
	return c.Flags().StringArray("actions", nil, "further actions for the constitution: a file, or a folder of *.js files; may be repeated")
}

// constitutionWith reads a constitution, and puts the files of --actions after its own
// actions: before validate.js, or at the end if no part has this name.
func constitutionWith(cmd *cobra.Command, named, actions []string) ([]conlint.File, error) {
	files, err := constitutionFiles(cmd, named)
	if err != nil {
		return nil, err
	}
	at := slices.IndexFunc(files, func(f conlint.File) bool { return path.Base(f.Name) == "validate.js" })
	if at < 0 {
		at = len(files)
	}
	for _, name := range actions {
		if _, err := os.Stat(name); err != nil {
			return nil, usagef(cmd, "--actions: %w", err)
		}
		if !strings.ContainsAny(name, "./") {
			name = "./" + name // a folder, even if a shipped constitution has its name
		}
		more, err := constitutionFiles(cmd, []string{name})
		if err != nil {
			return nil, err
		}
		files = slices.Insert(files, at, more...)
		at += len(more)
	}
	return files, nil
}

func joinConstitution(files []conlint.File) string {
	texts := make([]string, len(files))
	for i, f := range files {
		texts[i] = f.Text
	}
	return strings.Join(texts, "\n")
}
