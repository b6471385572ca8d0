package appcmd

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/script/bundle"
	"synod/internal/verify/appdiff"
	"synod/internal/verify/evidence"
)

// errDifferent makes the exit code 1.
var errDifferent = errors.New("the deployed application differs from the local one")

func newAppDiff(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "diff DIR|BUNDLE",
		Short: "Compare the deployed application with a local one",
		Long: `Builds the application in a directory, or reads a bundle.json, and shows what a
deployment would change: endpoints, and modules as a unified diff. Lines with !
change the authentication, the mode or the code of an endpoint. Exit code 0: no
difference; 1: differences.`,
		Example: "  synod app diff examples/logging-ts --url https://127.0.0.1:8000 --service-cert service_cert.pem",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p, n := command.NewPrinter(env, c), command.NewConn(env, c)
	c.RunE = func(cmd *cobra.Command, a []string) error {
		text, err := bundleFrom(env.Stderr, a[0])
		if err != nil {
			return err
		}
		local, err := bundle.Parse(text)
		if err != nil {
			return err
		}
		after, err := appdiff.FromBundle(local)
		if err != nil {
			return err
		}
		ctx, service, done, err := n.Dial(cmd.Context())
		if err != nil {
			return err
		}
		defer done()
		if native, err := runsNative(ctx, service); err != nil {
			return err
		} else if native {
			fmt.Fprintln(env.Stderr, "warning: the nodes run a native application and ignore deployed JavaScript")
		}
		before, err := appdiff.FromService(ctx, service.Governance)
		if err != nil {
			return err
		}
		d := appdiff.Compare(before, after)
		if err := printDiff(p, d, after); err != nil {
			return err
		}
		if !d.Equal {
			return errDifferent
		}
		return nil
	}
	return c
}

// printDiff shows the differences in full as JSON, or as lines that start with
// +, -, ~ or, for what a voter must not miss, !.
func printDiff(p *command.Printer, d *appdiff.Diff, local *evidence.Application) error {
	if p.WantsJSON() {
		return p.JSON(d)
	}
	if d.Equal {
		_, err := fmt.Fprintf(p.Out, "no difference: %s, %s\n", command.Counted(len(local.Endpoints), "endpoint"), command.Counted(len(local.Modules), "module"))
		return err
	}
	var out strings.Builder
	for _, e := range d.Endpoints {
		if e.Change != appdiff.Changed {
			fmt.Fprintf(&out, "%s %s\n", sign[e.Change], e.Endpoint)
		}
		for _, c := range e.Properties {
			mark := sign[appdiff.Changed]
			if c.Important {
				mark = "!"
			}
			fmt.Fprintf(&out, "%s %s %s: %s -> %s\n", mark, e.Endpoint, c.Property, c.Before, c.After)
		}
	}
	for _, m := range d.Modules {
		fmt.Fprintf(&out, "%s module %s\n%s", sign[m.Change], m.Module, m.Diff)
	}
	_, err := io.WriteString(p.Out, command.Visible(out.String()))
	return err
}

var sign = map[string]string{appdiff.Added: "+", appdiff.Removed: "-", appdiff.Changed: "~"}
