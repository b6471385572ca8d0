package constitutioncmd

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"synod/constitutions"
	"synod/internal/base/glob"
	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/script/conlint"
)

// Read reads the parts that the arguments name.
func Read(cmd *cobra.Command, a []string) ([]conlint.File, error) {
	if len(a) == 1 {
		if slices.Contains(constitutions.Names(), a[0]) {
			return shippedConstitution(a[0])
		}
		info, err := os.Stat(a[0])
		if err == nil && info.IsDir() {
			return constitutionDir(cmd, a[0])
		}
		if err != nil && !strings.ContainsAny(a[0], "./") {
			return nil, command.Usagef(cmd, "unknown constitution %q: want a file, a directory, or one of %s", a[0], strings.Join(constitutions.Names(), ", "))
		}
	}
	var files []conlint.File
	for _, name := range a {
		b, err := textfile.Read(name)
		if err != nil {
			return nil, fmt.Errorf("read constitution: %w", err)
		}
		files = append(files, conlint.File{Name: filepath.ToSlash(name), Text: string(b)})
	}
	return files, nil
}

// shippedConstitution is one of package constitutions, in its parts.
func shippedConstitution(name string) ([]conlint.File, error) {
	parts, err := constitutions.Parts(name)
	if err != nil {
		return nil, err
	}
	var files []conlint.File
	for _, part := range parts {
		directory, file, _ := strings.Cut(part, "/")
		in, err := constitutions.Files(directory)
		if err != nil {
			return nil, err
		}
		b, err := fs.ReadFile(in, file)
		if err != nil {
			return nil, err
		}
		files = append(files, conlint.File{Name: part, Text: string(b)})
	}
	return files, nil
}

// constitutionDir is a directory's files in the order in which the default
// constitution's are joined.
func constitutionDir(cmd *cobra.Command, dir string) ([]conlint.File, error) {
	found, err := glob.In(dir, "*.js")
	if err != nil || len(found) == 0 {
		return nil, command.Usagef(cmd, "directory has no *.js file: %s", dir)
	}
	order := []string{"actions.js", "", "validate.js", "resolve.js", "apply.js"}
	rank := func(name string) int {
		if i := slices.Index(order, filepath.Base(name)); i >= 0 {
			return i
		}
		return slices.Index(order, "")
	}
	slices.SortStableFunc(found, func(x, y string) int { return rank(x) - rank(y) })
	return Read(cmd, found)
}

// NewActionsFlag adds --actions to a command.
func NewActionsFlag(c *cobra.Command) *[]string {
	return c.Flags().StringArray("actions", nil, "further actions for the constitution: a file, or a directory of *.js files; may be repeated")
}

// ReadWithActions reads a constitution, and puts the files of --actions after its own
// actions: before validate.js, or at the end if no part has this name.
func ReadWithActions(cmd *cobra.Command, named, actions []string) ([]conlint.File, error) {
	files, err := Read(cmd, named)
	if err != nil {
		return nil, err
	}
	at := slices.IndexFunc(files, func(f conlint.File) bool { return path.Base(f.Name) == "validate.js" })
	if at < 0 {
		at = len(files)
	}
	for _, name := range actions {
		if _, err := os.Stat(name); err != nil {
			return nil, command.Usagef(cmd, "--actions: %w", err)
		}
		if !strings.ContainsAny(name, "./") {
			name = "./" + name // a directory, even if a shipped constitution has its name
		}
		more, err := Read(cmd, []string{name})
		if err != nil {
			return nil, err
		}
		files = slices.Insert(files, at, more...)
		at += len(more)
	}
	return files, nil
}

// Join joins the parts as a node does.
func Join(files []conlint.File) string {
	texts := make([]string, len(files))
	for i, f := range files {
		texts[i] = f.Text
	}
	return strings.Join(texts, "\n")
}
