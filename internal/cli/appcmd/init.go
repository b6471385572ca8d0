package appcmd

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/script/scaffold"
)

func newAppInit(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "init DIR",
		Short: "Write the first files of an application",
		Long: `Writes a small application with a test into an empty or new directory. One in
TypeScript builds and runs at once, without npm, unless --with-ccf-app asks for
the npm package instead of synod:db, so that it also runs on CCF. One in Go needs
the module synod: pass its git address and version with --synod-source, or a
clone, as a directory or a file: URL. If the clone lacks the JavaScript engine,
the command generates it there, with Go and npm.

With --template, writes a whole example application. The first three have a web
page, and need npm. The templates are:
` + scaffold.TemplateList(),
		Example: "  synod app init notes && synod sandbox --app notes --watch\n" +
			"  synod app init risk --template shared-risk\n" +
			"  synod app init bank --lang go --synod-source git.example.com/group/synod.git@v0.7.0\n" +
			"  synod app init bank --lang go --synod-source file:///home/me/synod",
		Args: command.Args(cobra.ExactArgs(1)),
	}
	p := command.NewPrinter(env, c)
	var project scaffold.Project
	f := c.Flags()
	f.StringVar(&project.Lang, "lang", scaffold.TypeScript, "language: ts or go")
	f.StringVar(&project.Name, "name", "", "name of the npm package or path of the Go module (default the directory's name)")
	f.StringVar(&project.Template, "template", "", "TypeScript: start from this example application")
	f.BoolVar(&project.CCFApp, "with-ccf-app", false, "TypeScript: import from the npm package @microsoft/ccf-app")
	f.StringVar(&project.Source, "synod-source", "", "Go: where the module synod is: git address@version, or a clone's directory or file: URL")
	c.RunE = func(cmd *cobra.Command, a []string) error {
		if project.CCFApp && project.Lang != scaffold.TypeScript {
			return command.Usagef(cmd, "--with-ccf-app is for --lang ts")
		}
		if project.Template != "" && project.Lang != scaffold.TypeScript {
			return command.Usagef(cmd, "--template is for --lang ts")
		}
		if project.Source != "" && project.Lang != scaffold.Go {
			return command.Usagef(cmd, "--synod-source is for --lang go")
		}
		if err := complete(&project, a[0]); err != nil {
			return err
		}
		err := scaffold.Prepare(cmd.Context(), a[0], project, env.Stderr)
		if err != nil {
			return err
		}
		files, err := scaffold.Write(a[0], project)
		if err != nil {
			return err
		}
		result := map[string]any{"dir": a[0], "name": project.Name, "files": files}
		if project.NeedsNpm() {
			return p.Line(result, "wrote %s: %s\nnext:\n  cd %s\n  npm ci\n  synod app test .\n  synod sandbox --app . --actions constitution\nREADME.md says how to use the application.",
				a[0], command.Counted(len(files), "file"), hint.Quote(a[0]))
		}
		return p.Line(result, "wrote %s: %s\nnext: see %s", a[0], strings.Join(files, ", "), filepath.Join(a[0], "README.md"))
	}
	return c
}

// complete names the project after its directory, and finds the module synod.
func complete(project *scaffold.Project, dir string) error {
	full, err := filepath.Abs(dir)
	if err != nil {
		return fmt.Errorf("find directory: %w", err)
	}
	project.Name = cmp.Or(project.Name, strings.ToLower(filepath.Base(full)))
	project.Source, err = sourceOf(project.Source)
	return err
}
