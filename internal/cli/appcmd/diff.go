package appcmd

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/member/appdiff"
	"synod/internal/script/bundle"
	"synod/internal/trust/evidence"
	"synod/serve"
)

// errDifferent makes the exit code 1.
var errDifferent = errors.New("the deployed application differs from the local one")

func newAppDiff(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "diff DIR|BUNDLE",
		Short: "Compare the deployed application with a local one",
		Long: `Builds the application in a directory, or reads a bundle.json, and shows what a
deployment would change: endpoints, and source files as a unified diff. If either
side has no source, it compares the modules. Lines with ! change a dependency, or
the authentication, the mode or the code of an endpoint. The last lines say what
happens to the tables and jobs of synod:db. Exit code 0: the same endpoints and
modules; 1: differences.`,
		Example: "  synod app diff examples/logging-ts --url https://127.0.0.1:8000 --service-cert service_cert.pem",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p, n := command.NewPrinter(env, c), command.NewConn(env, c)
	modules := c.Flags().Bool("bundle", false, "compare the modules that run, not the stated source")
	c.RunE = func(cmd *cobra.Command, a []string) error {
		built, err := bundle.Load(a[0])
		if err != nil {
			return err
		}
		if _, err := built.AttachSource(cmd.Context(), serve.Version); err != nil {
			return err
		}
		text, err := encodeApp(env.Stderr, built)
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
		d.Migration = appdiff.PlanMigration(cmd.Context(), before, after)
		if *modules {
			d.Source = nil
		}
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
		_, err := fmt.Fprintf(p.Out, "no difference: %s, %s\n", command.Counted(len(local.Endpoints), "endpoint"), command.Counted(len(appdiff.Code(local)), "module"))
		return err
	}
	var out strings.Builder
	for _, e := range d.Endpoints {
		if e.Change != appdiff.Changed {
			fmt.Fprintf(&out, "%s %s\n", appdiff.Sign[e.Change], e.Endpoint)
		}
		for _, c := range e.Properties {
			mark := appdiff.Sign[appdiff.Changed]
			if c.Important {
				mark = "!"
			}
			fmt.Fprintf(&out, "%s %s %s: %s -> %s\n", mark, e.Endpoint, c.Property, c.Before, c.After)
		}
	}
	if d.Source != nil {
		out.WriteString(d.Source.Text())
	}
	for _, m := range d.Modules {
		if d.Source.HasCode() {
			m.Diff = "  (--bundle shows its lines)\n"
		}
		fmt.Fprintf(&out, "%s module %s\n%s", appdiff.Sign[m.Change], m.Module, m.Diff)
	}
	out.WriteString(d.Migration.Text())
	_, err := io.WriteString(p.Out, out.String())
	return err
}
