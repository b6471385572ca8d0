package managedcmd

import (
	"errors"
	"net/http"
	"net/url"

	"github.com/spf13/cobra"

	"synod/internal/base/progress"
	"synod/internal/cli/command"
	"synod/internal/managed/armclient"
	"synod/internal/managed/portal"
)

// NewPortal makes the command synod portal.
func NewPortal(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "portal",
		Short: "Sign in to a managed service's portal, or serve it from this machine",
		Long: `Prints the portal's address with a code that signs in once, within ten minutes.
With --as, it signs in as that member's key, which may be in an HSM. The key must
have accepted an invitation. Without --as, it needs the administrator's token.

With --connect, this binary serves the portal's pages on a loopback address and
forwards only API requests to the managed service. Members who do not trust the
operator of the service can thus sign with their own copy of the pages. Sign in
with a token.`,
		Example: "  synod portal --sign-in\n  synod portal --connect https://synod.example:8400 --server-ca ca.pem",
		Args:    command.Args(cobra.NoArgs),
	}
	p := command.NewPrinter(env, c)
	n := newControl(env, c)
	f := c.Flags()
	f.Bool("sign-in", true, "print an address that signs in, valid once")
	connect := f.String("connect", "", "serve the portal of the managed service at this address")
	listen := f.String("listen", "127.0.0.1:8480", "loopback address to listen on")
	as := f.String("as", "", "sign in with the member's key of this `name`")
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		if *connect != "" {
			n.url = *connect
			return n.servePortal(cmd, p, *listen)
		}
		err := env.KeepOutputPrivate()
		if err != nil {
			return err
		}
		if *as != "" {
			_, made, err := n.signInWithKey(cmd.Context(), *as, "")
			if err != nil {
				return err
			}
			address := n.signInAddress(made.Code)
			return p.Line(map[string]string{"url": address}, "%s", address)
		}
		ctx, cl, done, err := n.dial(cmd.Context())
		if err != nil {
			return err
		}
		defer done()
		var made struct {
			Code string `json:"code"`
		}
		if _, err := cl.Do(ctx, armclient.Call{Method: http.MethodPost, Path: "/portal/v1/codes", In: struct{}{}}, &made); err != nil {
			return err
		}
		address := n.signInAddress(made.Code)
		return p.Line(map[string]string{"url": address}, "%s", address)
	}
	return c
}

// servePortal serves the portal on a loopback address until interrupted.
func (n *control) servePortal(cmd *cobra.Command, p *command.Printer, listen string) error {
	upstream, err := url.Parse(n.url)
	if err != nil || upstream.Scheme != "https" || upstream.Host == "" {
		return command.Usagef(cmd, "--connect: want https://host:port")
	}
	cfg, err := n.connection(withoutToken)
	if err != nil {
		return err
	}
	trust, err := armclient.TLS(cfg.Authority, cfg.AlsoSystem)
	if err != nil {
		return err
	}
	pages := portal.LocalServer{Files: n.env.PortalFiles, Listen: listen, Server: upstream, Trust: trust, Log: n.env.Stderr}
	err = pages.Run(progress.Unheard(cmd.Context()), func(address string) error {
		return p.Line(map[string]string{"url": address}, "%s", address)
	})
	if errors.Is(err, portal.ErrNotLoopback) {
		return command.Usagef(cmd, "--listen: %w", err)
	}
	return err
}
