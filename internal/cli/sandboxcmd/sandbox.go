//go:build linux && !nonodes

package sandboxcmd

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"synod/constitutions"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/constitutioncmd"
	"synod/internal/cli/contexts"
	"synod/internal/lab/sandbox"
	"synod/serve"
)

// New makes the command synod sandbox.
func New(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "sandbox",
		Short: "Run a whole service on this machine, for development",
		Long: `Makes keys for members and users, starts a service of one node, activates the
members, deploys the application by a proposal on which the members vote, opens
the service and prints curl commands to try it.

All files are in a temporary directory, which Ctrl-C removes, or in the
directory of --dir, which is kept. Each run starts a new service. The nodes have
no hardware attestation. The context of --save-context is removed at the end.

With --members 1 each proposal is accepted at once, as in CCF's sandbox; otherwise a
majority of the members decides. --constitution sets other rules: a directory, a
name that synod constitution lint accepts, or several files in order, with one
option for each. --actions adds the actions of an application to these rules.

With --kind ledger the nodes run synod-ledger: the one beside synod, in PATH, or
of --app. user0 and member0 are its administrators; other users have no role yet.
It accepts tokens of --jwt-issuer for https://confidential-ledger.azure.com.

With --nodes 3 two more nodes join as separate processes. Kill or stop them to
test failures. --readers adds read replicas, which serve reads but never vote.

Prints the output and the exceptions of the application's scripts; exceptions
have the lines of the sources. With --watch, builds and deploys each saved
change of the sources. If a build fails, prints the reason and keeps the
previous application. Calls its due jobs, and prints those that fail.

Takes the options of CCF's sandbox.sh; only the common ones are listed here. With
any of them its defaults apply too: one member, each proposal is accepted at
once, and the files are in workspace/sandbox_common and workspace/sandbox_0,
which each run replaces.`,
		Example: "  synod sandbox --app examples/logging-ts --watch\n  synod sandbox --kind ledger",
		Args:    command.Args(cobra.NoArgs),
	}
	p := command.NewPrinter(env, c)
	f := c.Flags()
	app := f.String("app", "", "application: a directory with app.json, a bundle.json, or the binary of a native application")
	dir := f.String("dir", "", "directory for all files, kept at the end; must be new or empty")
	address := f.String("address", "127.0.0.1:8000", "address to listen on, host:port; port 0: any free port")
	members := f.Int("members", 3, "number of members, 1 to 9")
	nodes := f.Int("nodes", 1, "number of nodes, 1 to 9, in zones a, b and c; all but the first are processes of their own")
	readers := f.Int("readers", 0, "number of read replicas, which serve reads but never vote, 0 to 9")
	users := f.Int("users", 1, "number of users, 1 to 100")
	rules := f.StringArray("constitution", nil, "constitution of the service: a directory, a name, or a file; repeat for more files")
	actions := constitutioncmd.NewActionsFlag(c)
	curve := f.String("curve", "", command.ServiceCurveHelp)
	http2 := f.Bool("http2", false, "serve HTTP/2 instead of HTTP/1.1")
	issuers := f.StringArray("jwt-issuer", nil, `token issuer to trust: a JSON file with "issuer" and "jwks", as for CCF's sandbox; may be repeated`)
	watch := f.Bool("watch", false, "deploy again when the sources of --app change")
	noJobs := f.Bool("no-jobs", false, "do not call the application's due jobs; synod app jobs does that then")
	level := f.String("log-level", "info", "level of the node's log in node.log: trace, debug, info, fail or fatal")
	ledger, script := newLedgerFlags(c), newScriptFlags(c)
	saver := command.NewContextSaver(env, c)
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		if err := script.rename(env.Stderr); err != nil {
			return command.Usagef(cmd, "%w", err)
		}
		const membersMax = 9
		if *members < 1 || *members > membersMax {
			return command.Usagef(cmd, "--members %d: want 1 to %d", *members, membersMax)
		}
		if *nodes < 1 || *nodes > membersMax {
			return command.Usagef(cmd, "--nodes %d: want 1 to %d", *nodes, membersMax)
		}
		if *readers < 0 || *readers > membersMax {
			return command.Usagef(cmd, "--readers %d: want 0 to %d", *readers, membersMax)
		}
		const usersMax = 100
		if *users < 0 || *users == 0 && !script.used() || *users > usersMax {
			return command.Usagef(cmd, "--users %d: want 1 to %d", *users, usersMax)
		}
		if _, _, err := net.SplitHostPort(*address); err != nil {
			return command.Usagef(cmd, "--address: %w", err)
		}
		if info, err := os.Stat(*app); *watch && (err != nil || !info.IsDir()) {
			return command.Usagef(cmd, "--watch needs --app with the directory of an application")
		}
		// Whoever reads the output may stop reading; that must not end the process
		// before it has cleaned up.
		signal.Ignore(syscall.SIGPIPE)
		o := sandbox.Options{
			App: *app, Dir: *dir, Addresses: []string{*address}, Members: *members, Nodes: *nodes, Readers: *readers, Users: *users, HTTP2: *http2,
			LogLevel: *level, Version: serve.Version, Watch: *watch, NoJobs: *noJobs, Messages: env.Stderr,
		}
		err := script.apply(&o)
		if err != nil {
			return command.Usagef(cmd, "%w", err)
		}
		err = setCurve(cmd, &o, *curve)
		if err != nil {
			return err
		}
		if err := ledger.apply(cmd, &o); err != nil {
			return err
		}
		if o.Constitution, err = sandboxRules(cmd, script.rules(*rules), *actions, *members); err != nil {
			return err
		}
		if o.Issuers, err = readIssuers(env.Stderr, *issuers); err != nil {
			return err
		}
		return runSandbox(cmd.Context(), p, &o, script, saver)
	}
	return c
}

// setCurve applies --curve. Unlike CCF's --curve-id, it leaves the sandbox's other defaults as they are.
func setCurve(cmd *cobra.Command, o *sandbox.Options, name string) error {
	if name == "" {
		return nil
	}
	if cmd.Flags().Changed("curve-id") {
		return command.Usagef(cmd, "--curve-id and --curve: use only one")
	}
	curve, err := command.ParseCurve(cmd, name)
	if err != nil {
		return err
	}
	if o.Settings == nil {
		o.Settings = sandbox.Settings{}
	}
	o.Settings["node_certificate.curve_id"] = curve
	return nil
}

// runSandbox serves until ctx ends, or until the time of --auto-shutdown.
func runSandbox(ctx context.Context, p *command.Printer, o *sandbox.Options, script scriptFlags, saver *command.ContextSaver) error {
	err := saver.Check(ctx)
	if err != nil {
		return err
	}
	defer saver.Remove(ctx)
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	return sandbox.Run(ctx, *o, func(info *sandbox.Info) error {
		saved := &contexts.Context{URL: info.URL, ServiceCert: info.ServiceCert, Members: slices.Clone(info.Members)}
		if len(info.Users) > 0 {
			saved.User = info.User
		}
		err := saver.Save(ctx, saved)
		if err != nil {
			return err
		}
		if script.on("auto-shutdown") {
			time.AfterFunc(time.Duration(script.number("auto-shutdown-delay-s"))*time.Second, stop)
		}
		if script.used() && !p.WantsJSON() { // scripts wait for these lines of sandbox.sh
			fmt.Fprintf(p.Out, "Started CCF network with the following nodes:\n  Node [0] = %s\n", info.URL)
			for i, other := range info.Others {
				fmt.Fprintf(p.Out, "  Node [%d] = %s\n", i+1, other.URL)
			}
		}
		return printSandbox(p, o, info)
	})
}

// printSandbox prints where the service is, and commands to begin with.
func printSandbox(p *command.Printer, o *sandbox.Options, info *sandbox.Info) error {
	if p.WantsJSON() {
		return p.JSON(info)
	}
	size := "one node"
	if o.Nodes > 1 {
		size = fmt.Sprintf("%d nodes", o.Nodes)
	}
	if o.Readers > 0 {
		size += ", " + command.Counted(o.Readers, "read replica")
	}
	fmt.Fprintf(p.Out, "A service of %s and %s is open at %s (in %.2f s).\nKeys, ledger and log: %s\n\n", size, command.Counted(len(info.Members), "member"), info.URL, info.OpenSeconds, info.Dir)
	if o.Constitution == constitutions.Sandbox() && o.Recover == nil {
		fmt.Fprint(p.Out, "Each proposal is accepted at once.\n\n")
	}
	for _, o := range info.Others {
		place := "Zone"
		if o.Reader {
			place = "Read replica in zone"
		}
		fmt.Fprintf(p.Out, "%s %s: %s, process %d, %s\n", place, o.Zone, o.URL, o.PID, o.Dir)
	}
	for _, command := range info.Commands {
		fmt.Fprintln(p.Raw(), command)
	}
	if o.LedgerType == "" { // the commands of a ledger begin with it
		fmt.Fprintf(p.Raw(), "\nexport SYNOD_URL=%s SYNOD_SERVICE_CERT=%s\n", hint.Quote(info.URL), hint.Quote(info.ServiceCert))
	}
	if info.App == "" && o.Recover == nil {
		as := ""
		for _, m := range info.Members {
			as += " --as " + hint.Quote(m)
		}
		fmt.Fprintf(p.Raw(), "synod app deploy DIR%s   # no application is deployed yet\n", as)
	}
	fmt.Fprintf(p.Raw(), "synod ledger verify %s --service-cert %s\n\n", hint.Quote(info.Ledger), hint.Quote(info.ServiceCert))
	what := "Ctrl-C stops the service; " + info.Dir + " is kept."
	if o.Dir == "" && o.Workspace == "" {
		what = "Ctrl-C stops the service and removes all files."
	}
	_, err := fmt.Fprintln(p.Out, what)
	return err
}
