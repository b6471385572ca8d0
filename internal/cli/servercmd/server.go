//go:build linux && !nonodes

package servercmd

import (
	"cmp"
	"fmt"
	"net"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/base/progress"
	"synod/internal/cli/command"
	"synod/internal/managed/armclient"
	"synod/internal/managed/server"
	"synod/internal/node/systemd"
	"synod/serve"
)

// serverFlags are the flags of a server and its doctor.
type serverFlags struct {
	data, config, publicURL, listen, nodeBinary, driver, nodeImage, ledgerBinary, ledgerImage string
}

func (f *serverFlags) add(env *command.Env, c *cobra.Command) {
	c.Flags().StringVar(&f.data, "data", command.ServerData(env), "data directory of the server (SYNOD_SERVER_DATA)")
	c.Flags().StringVar(&f.config, "config", "", "configuration file, JSON; docs/reference/server.md lists its keys")
	c.Flags().StringVar(&f.publicURL, "public-url", "", "address at which other machines reach the server, https://HOST:PORT; the server and its networks then listen for them")
	c.Flags().StringVar(&f.listen, "listen", "", "address to listen on, host:port; port 0: any free port (default "+armclient.DefaultListen+")")
	c.Flags().StringVar(&f.nodeBinary, "node-binary", "", "the nodes' binary (default: synod-node beside this binary, else this binary)")
	c.Flags().StringVar(&f.driver, "driver", "", "how nodes run: process (default), or qemu for virtual machines of a measured image")
	c.Flags().StringVar(&f.nodeImage, "node-image", "", "the nodes' image directory, for the driver qemu")
	c.Flags().StringVar(&f.ledgerBinary, "ledger-binary", "", "the binary of ledgers' nodes (default: synod-ledger beside this binary)")
	c.Flags().StringVar(&f.ledgerImage, "ledger-image", "", "the image directory of ledgers' nodes, for the driver qemu")
}

// options reads the configuration file. Flags override it.
func (f *serverFlags) options(env *command.Env, c *cobra.Command) (server.Options, error) {
	config, err := server.ReadConfig(f.config)
	if err != nil {
		return server.Options{}, hint.Add(err, "docs/reference/server.md lists the keys")
	}
	config.Listen = cmp.Or(f.listen, config.Listen)
	if f.publicURL != "" {
		if err := config.Publish(f.publicURL); err != nil {
			return server.Options{}, command.Usagef(c, "--public-url: %w", err)
		}
	}
	config.Listen = cmp.Or(config.Listen, armclient.DefaultListen)
	config.NodeBinary = cmp.Or(f.nodeBinary, config.NodeBinary)
	config.Nodes.Driver, config.Nodes.Image = cmp.Or(f.driver, config.Nodes.Driver), cmp.Or(f.nodeImage, config.Nodes.Image)
	config.LedgerBinary, config.Nodes.LedgerImage = cmp.Or(f.ledgerBinary, config.LedgerBinary), cmp.Or(f.ledgerImage, config.Nodes.LedgerImage)
	if _, _, err := net.SplitHostPort(config.Listen); err != nil {
		return server.Options{}, command.Usagef(c, "--listen: %w", err)
	}
	return server.Options{Data: f.data, Config: config, Version: serve.Version, Log: env.Stderr, PortalFiles: env.PortalFiles}, nil
}

// New makes the command synod server.
func New(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "server",
		Short: "Run a managed service that creates networks and keeps them healthy",
		Long: `Serves, on one address, the API of Azure Managed CCF (which Azure's own SDKs
call), the identity service and the portal, and manages networks: it starts
their nodes as processes on this machine, replaces failed nodes, renews
certificates, upgrades and makes backups. With --driver qemu, each node is a
virtual machine of a measured image, and confidential if this machine has AMD SEV-SNP.

Only this machine reaches the server, unless you pass --public-url. Existing
networks follow a change of its host.

The first start creates a certificate authority (ca.pem), an administrator token
(token) and the operator member's key in the data directory. Ctrl-C stops the server;
the nodes keep running, but the networks' addresses refuse connections, because the
server forwards them. The next start manages them again. With --temp, all
files are in a temporary directory, and Ctrl-C stops the nodes and removes the
files.`,
		Example: "  synod server --data managed\n  synod server --data managed --public-url https://synod.example:8400\n  synod server --data managed --driver qemu --node-image image",
		Args:    cobra.ArbitraryArgs,
	}
	p := command.NewPrinter(env, c)
	var flags serverFlags
	flags.add(env, c)
	temp := c.Flags().Bool("temp", false, "use a temporary directory, and stop the nodes at the end too")
	portal := c.Flags().Bool("portal", true, "serve the portal")
	noPortal := c.Flags().Bool("no-portal", false, "do not serve the portal")
	c.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 {
			return command.UnknownCommand(cmd, args[0])
		}
		o, err := flags.options(env, cmd)
		if err != nil {
			return err
		}
		if cmd.Flags().Changed("portal") || *noPortal {
			o.Config.Portal = new(*portal && !*noPortal)
		}
		if *temp {
			if cmd.Flags().Changed("data") {
				return command.Usagef(cmd, "--temp and --data exclude each other")
			}
			o.Temporary = true
		}
		// Whoever reads the output may stop reading; that must not end the server
		// before it has cleaned up.
		signal.Ignore(syscall.SIGPIPE)
		s, err := server.New(o)
		if err != nil {
			return err
		}
		ran := false
		err = s.Run(progress.Unheard(cmd.Context()), func(info *armclient.Info) error {
			ran = true
			if err := systemd.Ready(cmd.Context()); err != nil {
				fmt.Fprintln(env.Stderr, "synod:", err)
			}
			return printServer(env, p, *info, o.Temporary)
		})
		if ran && !p.WantsJSON() && !o.Temporary {
			fmt.Fprintf(p.Out, "stopped; nodes keep running, but their networks' addresses refuse connections until the next start on %s\n", s.Data)
		}
		return err
	}
	c.AddCommand(newServerDoctor(env), newServerRoles(env), newServerReleases(env), newServerAlerts(env), newServerAudit(env))
	return c
}

// printServer prints where the server is and how to sign in.
func printServer(env *command.Env, p *command.Printer, info armclient.Info, temporary bool) error {
	// The portal's address has a code that signs in as an owner, so it stays out of a log that others may read.
	err := env.KeepOutputPrivate()
	isJournal := env.Getenv("JOURNAL_STREAM") != "" && !command.IsTerminal(command.Unwrapped(env.Stdout))
	if err != nil || (isJournal && !p.WantsJSON()) {
		info.Portal, _, _ = strings.Cut(info.Portal, "#")
	}
	if p.WantsJSON() {
		return p.JSON(info)
	}
	w := p.Out
	fmt.Fprintf(w, "managed service   %s\n", info.URL)
	if info.Portal != "" {
		fmt.Fprintf(w, "portal            %s\n", info.Portal)
		if strings.Contains(info.Portal, "#") {
			fmt.Fprintf(w, "                  (signs you in once, within ten minutes; later, sign in with the token)\n")
		}
	}
	if info.CA != "" {
		fmt.Fprintf(w, "authority         %s\n                  SHA-256 %s\n", info.CA, info.Fingerprint)
		fmt.Fprintf(w, "                  for --server-ca and --cacert; do not install it\n")
		if info.BehindProxy {
			fmt.Fprintf(w, "                  (if your proxy ends TLS, clients need the proxy's CA instead)\n")
		}
		fmt.Fprintf(w, "for browsers      %s\n                  SHA-256 %s\n", info.BrowserCA, info.BrowserFingerprint)
		fmt.Fprintf(w, "                  install it to end their warning; it is valid only for this server's names\n")
	}
	if info.TokenFile != "" {
		fmt.Fprintf(w, "token             %s (grants every right)\n", info.TokenFile)
	}
	fmt.Fprintf(w, "subscription      %s\n", info.Subscription)
	fmt.Fprintf(w, "data              %s\n", info.Data)
	if temporary {
		_, err := fmt.Fprintf(w, "Ctrl-C stops the server and all nodes, and removes all files\n")
		return err
	}
	_, err = fmt.Fprintf(w, "Ctrl-C stops the server; the nodes keep running, but their networks' addresses refuse connections until it runs again\n")
	return err
}
