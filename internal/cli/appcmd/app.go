package appcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/forwardcmd"
	"synod/internal/cli/notecmd"
	"synod/internal/cli/propose"
	"synod/internal/member/appdiff"
	"synod/internal/script/appsource"
	"synod/internal/script/bundle"
	"synod/internal/script/unittest"
	"synod/internal/trust/evidence"
	"synod/serve"
)

// New makes the command synod app.
func New(env *command.Env) *cobra.Command {
	return command.NewGroup("app", "Build and deploy a JavaScript or TypeScript application",
		newAppShow(env), newAppRemove(env),
		newAppInit(env), newAppBuild(env), newAppDeploy(env), newAppDiff(env), newAppPage(env), newAppRollback(env), newAppTest(env), newAppTrace(env), newAppVerify(env),
		newAppJobs(env), forwardcmd.New(env), newAppPending(env), notecmd.NewCIKey(env))
}

func newAppBuild(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "build DIR",
		Short: "Make a bundle of the application in a directory",
		Long: `Checks app.json and the sources under src, bundles TypeScript and npm packages,
and writes bundle.json, the argument of a set_js_app action. Plain JavaScript is
packed unchanged. Adds the parts of the web's API that the code uses, and loads
each module. Warns about globals and functions of the ccf object that a node
lacks. Does not check types: use tsc --noEmit.

With --source, the bundle includes the imported source files and names their git
commit, for members to review. A proposal puts them into the public ledger.`,
		Example: "  npm ci && synod app build . --out dist/bundle.json",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p := command.NewPrinter(env, c)
	out := c.Flags().String("out", "", "where to write the bundle (default DIR/dist/bundle.json)")
	maps := c.Flags().String("source-maps", "", "directory for source maps, which are not part of the bundle")
	load, encode := newLoadCheck(env, c), newEncoder(env, c)
	c.RunE = func(cmd *cobra.Command, a []string) error {
		res, err := bundle.Build(a[0])
		if err != nil {
			return err
		}
		modules := len(res.Bundle.Modules)
		text, err := encode(cmd.Context(), res)
		if err == nil {
			err = load(cmd.Context(), text)
		}
		if err != nil {
			return err
		}
		if err := noteNeeds(env.Stderr, text); err != nil {
			return err
		}
		file := cmp.Or(*out, filepath.Join(a[0], "dist", "bundle.json"))
		if err := command.Save(env.Stderr, file, text); err != nil {
			return err
		}
		if *maps != "" {
			for name, content := range res.SourceMaps {
				if err := command.WriteFile(filepath.Join(*maps, filepath.FromSlash(name)), content); err != nil {
					return err
				}
			}
		}
		return p.Line(map[string]any{"file": file, "modules": modules, "size_bytes": len(text), "packed": res.Packed},
			"wrote %s: %s, %d bytes", file, command.Counted(modules, "module"), len(text))
	}
	return c
}

// newLoadCheck adds --no-load to a command, and returns the check that this flag skips.
func newLoadCheck(env *command.Env, c *cobra.Command) func(ctx context.Context, bundleJSON []byte) error {
	skip := c.Flags().Bool("no-load", false, "do not load the modules to see whether they throw")
	return func(ctx context.Context, bundleJSON []byte) error {
		if *skip {
			return nil
		}
		return loadModules(ctx, env.Stderr, bundleJSON)
	}
}

// loadModules returns what keeps the modules of a bundle from loading. Warnings go to warn.
func loadModules(ctx context.Context, warn io.Writer, bundleJSON []byte) error {
	b, err := bundle.Parse(bundleJSON)
	if err != nil {
		return err
	}
	warnings, err := unittest.Load(ctx, b)
	for _, w := range warnings {
		fmt.Fprintf(warn, "warning: %s\n", w)
	}
	return err
}

// newEncoder adds --source and --no-source to a command, and returns the function that encodes a bundle accordingly.
func newEncoder(env *command.Env, c *cobra.Command) func(context.Context, *bundle.Result) ([]byte, error) {
	add := c.Flags().Bool("source", false, "put the source files, the repository and the commit into the bundle, and so into the public ledger (default: synod.source of package.json)")
	skip := c.Flags().Bool("no-source", false, "keep the source files out of the bundle, even with --source or if the bundle already has them")
	return func(ctx context.Context, built *bundle.Result) ([]byte, error) {
		switch {
		case *skip || c.Flags().Changed("source") && !*add:
			built.Bundle.Modules = slices.DeleteFunc(built.Bundle.Modules, func(m bundle.Module) bool { return appsource.Is(m.Name, m.Source) })
		case *add || built.PublishesSource():
			source, err := built.AttachSource(ctx, serve.Version)
			if err != nil {
				return nil, err
			}
			if source != nil {
				fmt.Fprintf(env.Stderr, "note: the bundle includes its source (%s); --no-source keeps it out of the public ledger\n", source.Describe())
			}
		}
		return encodeApp(env.Stderr, built)
	}
}

func newAppDeploy(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "deploy DIR|BUNDLE --as MEMBER",
		Short: "Build an application, propose it and vote for it",
		Long: `Builds the application in a directory, or reads a bundle.json, proposes set_js_app
as the first member named, votes for it as every member named until the proposal
is decided, and waits for its commit. Exit code 6: the proposal is submitted and
needs votes of other members.

Fails if a module throws while it loads, or if the nodes run a native
application: they cannot run a deployed one. Also fails while a node is too old
for the application; warns if it cannot learn a node's version.

Says first what happens to the tables and jobs of synod:db, and warns of code
that may not work on the stored rows. Without --yes, it stops if a table lacks an
upgrade, gets another key or default, or is no longer declared, if a one-time
job may run again, or if it cannot compare them with the deployed ones.

If the key is kept elsewhere, --cert and --digest-out write a request to be
signed; see synod proposal submit.`,
		Example: "  synod app deploy examples/logging-ts --as keys/member0 --as keys/member1",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p, n := command.NewPrinter(env, c), command.NewConn(env, c)
	as := c.Flags().StringArray("as", nil, propose.AsHelp+"; may be repeated to cast several votes")
	off := propose.NewOffline(c)
	propose.AddReasonFlags(c)
	yes := c.Flags().BoolP("yes", "y", false, "propose even if stored rows would be unreadable or left behind, or a one-time job may run again")
	load, encode := newLoadCheck(env, c), newEncoder(env, c)
	c.RunE = func(cmd *cobra.Command, a []string) error {
		built, err := bundle.Load(a[0])
		if err != nil {
			return err
		}
		text, err := encode(cmd.Context(), built)
		if err == nil {
			err = load(cmd.Context(), text)
		}
		if err != nil {
			return err
		}
		return deploy(cmd, n, p, off, *as, nil, text, "deployed", *yes)
	}
	return c
}

// deploy proposes a bundle and has the members vote for it, or writes the
// proposal for a key that is elsewhere. deployed is the present application, or nil if the caller has not read it.
// Unless anyway is set, it stops where showMigration asks for a confirmation.
func deploy(cmd *cobra.Command, n *command.Conn, p *command.Printer, off *propose.Offline, as []string, deployed *evidence.Application, bundleJSON []byte, what string, anyway bool) error {
	body, err := client.ProposalBody(setApp(bundleJSON))
	if err != nil {
		return err
	}
	proposed := describeProposed(n.Env(), bundleJSON)
	if off.Wanted() {
		if err := noteNeeds(n.Env().Stderr, bundleJSON); err != nil {
			return err
		}
		if deployed == nil {
			deployed = deployedIfNeeded(cmd.Context(), n, proposed)
		}
		err = prepareTables(cmd.Context(), n, deployed, proposed, anyway)
		if err != nil {
			return err
		}
		return off.Write(cmd, p, "members/proposals:create", client.Message{Kind: client.KindProposal, Payload: body})
	}
	ctx, c, done, err := n.Dial(cmd.Context())
	if err != nil {
		return err
	}
	native, err := runsNative(ctx, c)
	if err == nil && !native {
		err = checkNeeds(ctx, n.Env().Stderr, c, bundleJSON)
	}
	if err == nil && !native && deployed == nil {
		deployed = readDeployed(ctx, n.Env(), c)
	}
	done()
	if err != nil {
		return err
	}
	if native {
		return hint.Add(errors.New("the nodes run a native application and ignore deployed JavaScript; nothing was proposed"),
			"to change a native application, replace the nodes' binary. If it accepts JavaScript, deploy through its own endpoints (docs/develop/go.md)")
	}
	err = prepareTables(cmd.Context(), n, deployed, proposed, anyway)
	if err != nil {
		return err
	}
	prop, waits, err := propose.DecideAs(cmd, n, as, body)
	if synod.HasStatus(err, http.StatusRequestEntityTooLarge) {
		return hint.Add(err, "deploy with --no-source for a smaller bundle, or raise the nodes' max_body_size")
	}
	if err != nil {
		return err
	}
	if waits != nil {
		return waits.Print(p, propose.ResultOf(prop), "deployed")
	}
	return p.Line(propose.ResultOf(prop), "%s by proposal %s (transaction %s, %d bytes)", what, prop.ID, prop.TxID, len(bundleJSON))
}

// readDeployed warns and returns nil if the deployed application cannot be read.
func readDeployed(ctx context.Context, env *command.Env, c *client.Client) *evidence.Application {
	deployed, err := appdiff.FromService(ctx, c.Governance)
	if err != nil {
		command.Warn(env, "the deployed application cannot be read, so it is not known what happens to its tables and jobs: %s", err)
	}
	return deployed
}

// runsNative says whether the node runs a native application. Interfaces without
// /node/version do not tell.
func runsNative(ctx context.Context, c *client.Client) (bool, error) {
	application, err := c.Application(ctx)
	if errors.As(err, new(*synod.Error)) {
		return false, nil
	}
	return application == client.ApplicationNative, err
}

// setApp is the action that deploys a bundle.
func setApp(bundleJSON []byte) client.Action {
	return client.Action{Name: "set_js_app", Args: map[string]any{"bundle": json.RawMessage(bundleJSON), "disable_bytecode_cache": false}}
}

func encodeApp(warn io.Writer, built *bundle.Result) ([]byte, error) {
	for _, w := range built.Warnings {
		fmt.Fprintf(warn, "warning: %s\n", w)
	}
	return built.Bundle.Encode()
}
