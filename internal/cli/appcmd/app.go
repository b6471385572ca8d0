package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/script/bundle"
)

func newApp(env *Env) *cobra.Command {
	return newGroup("app", "Build and deploy a JavaScript or TypeScript application",
		newAppInit(env), newAppBuild(env), newAppDeploy(env), newAppDiff(env), newAppPage(env), newAppRollback(env), newAppTest(env), newAppTrace(env))
}

func newAppBuild(env *Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "build DIR",
		Short: "Make a bundle of the application in a folder",
		Long: `Checks app.json and the sources under src, bundles TypeScript and npm packages,
and writes bundle.json, the argument of a set_js_app action. Plain JavaScript is
packed unchanged. Warns about calls of functions that the ccf object does not
have. Does not check types: use tsc --noEmit.`,
		Example: "  npm ci && synod app build . --out dist/bundle.json",
		Args:    args(cobra.ExactArgs(1)),
	}
	p := newPrinter(env, c)
	out := c.Flags().String("out", "", "where to write the bundle (default DIR/dist/bundle.json)")
	maps := c.Flags().String("source-maps", "", "folder for source maps, which are not part of the bundle")
	c.RunE = func(_ *cobra.Command, a []string) error {
		text, res, err := buildApp(env.Stderr, a[0])
		if err != nil {
			return err
		}
		file := *out
		if file == "" {
			file = filepath.Join(a[0], "dist", "bundle.json")
		}
		if err := writeFile(file, text); err != nil {
			return err
		}
		if *maps != "" {
			for name, content := range res.SourceMaps {
				if err := writeFile(filepath.Join(*maps, filepath.FromSlash(name)), content); err != nil {
					return err
				}
			}
		}
		return p.line(map[string]any{"file": file, "modules": len(res.Bundle.Modules), "size_bytes": len(text), "packed": res.Packed},
			"wrote %s: %s, %d bytes", file, counted(len(res.Bundle.Modules), "module"), len(text))
	}
	return c
}

// buildApp builds the application in dir; warnings go to warn.
func buildApp(warn io.Writer, dir string) ([]byte, *bundle.Result, error) {
	res, err := bundle.Build(dir)
	if err != nil {
		return nil, nil, err
	}
	text, err := encodeApp(warn, res)
	return text, res, err
}

func writeFile(name string, content []byte) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return fmt.Errorf("make directory: %w", err)
	}
	if err := os.WriteFile(name, content, 0o644); err != nil {
		return fmt.Errorf("write output: %w", err)
	}
	return nil
}

func newAppDeploy(env *Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "deploy DIR|BUNDLE --as MEMBER",
		Short: "Build an application, propose it and vote for it",
		Long: `Builds the application in a folder, or reads a bundle.json, proposes set_js_app
as the first member named, votes for it as every member named until the proposal
is decided, and waits for its commit. Exit code 6: the proposal is submitted and
needs votes of other members.

Fails if the nodes run a native application: they cannot run a deployed one.

If the key is kept elsewhere, --cert and --digest-out write a request to be
signed; see synod proposal submit.`,
		Example: "  synod app deploy examples/logging-ts --as keys/member0 --as keys/member1",
		Args:    args(cobra.ExactArgs(1)),
	}
	p, n := newPrinter(env, c), newConn(env, c)
	as := c.Flags().StringArray("as", nil, identityHelp+"; may be repeated to cast several votes")
	off := newOffline(c)
	c.RunE = func(cmd *cobra.Command, a []string) error {
		text, err := bundleFrom(env.Stderr, a[0])
		if err != nil {
			return err
		}
		return n.deploy(cmd, p, off, *as, text, "deployed")
	}
	return c
}

// deploy proposes a bundle and has the members vote for it, or writes the
// proposal for a key that is elsewhere.
func (n *conn) deploy(cmd *cobra.Command, p *printer, off *offline, as []string, bundleJSON []byte, what string) error {
	body, err := client.ProposalBody(setApp(bundleJSON))
	if err != nil {
		return err
	}
	if off.wanted() {
		return off.write(cmd, p, "members/proposals:create", client.Message{Kind: client.KindProposal, Payload: body})
	}
	ctx, c, done, err := n.dial(cmd.Context())
	if err != nil {
		return err
	}
	native, err := runsNative(ctx, c)
	done()
	if err != nil {
		return err
	}
	if native {
		return hint.Add(errors.New("the nodes run a native application and ignore deployed JavaScript; nothing was proposed"),
			"to change a native application, replace the nodes' program. If it accepts JavaScript, deploy through its own endpoints (docs/develop/go.md)")
	}
	prop, waits, err := n.decideAs(cmd, as, body, false)
	if err != nil {
		return err
	}
	if waits != nil {
		return waits.print(p, proposalJSON{prop, prop.TxID.String()}, "deployed")
	}
	return p.line(proposalJSON{prop, prop.TxID.String()}, "%s by proposal %s (transaction %s, %d bytes)", what, prop.ID, prop.TxID, len(bundleJSON))
}

// runsNative says whether the node answers with a native application. Interfaces without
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

// bundleFrom builds a folder, or checks a bundle file. Warnings go to warn.
func bundleFrom(warn io.Writer, name string) ([]byte, error) {
	built, err := bundle.Load(name)
	if err != nil {
		return nil, err
	}
	return encodeApp(warn, built)
}

func encodeApp(warn io.Writer, built *bundle.Result) ([]byte, error) {
	for _, w := range built.Warnings {
		fmt.Fprintf(warn, "warning: %s\n", w)
	}
	return built.Bundle.Encode()
}
