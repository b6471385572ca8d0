package managedcmd

import (
	"context"
	"errors"
	"net/http"
	"net/url"

	"github.com/spf13/cobra"

	"synod/internal/base/progress"
	"synod/internal/cli/command"
	"synod/internal/managed/armclient"
	"synod/internal/managed/azure"
	"synod/internal/managed/model"
	"synod/internal/managed/portal"
)

// PersonalPortal serves the portal of a service under a name, without a server, until ctx ends. It calls started with the
// address of the pages.
type PersonalPortal func(ctx context.Context, env *command.Env, listen, name string, a model.Attachment, started func(address string) error) error

// NewPortal makes the command synod portal.
func NewPortal(env *command.Env, servePersonal PersonalPortal) *cobra.Command {
	c := &cobra.Command{
		Use:   "portal",
		Short: "Sign in to a managed service's portal, or serve it from this machine",
		Long: `Prints the portal's address with a code that signs in once, within ten minutes.
With --as, it signs in as that member's key, which may be in an HSM. The key must
have accepted an invitation. Without --as, it needs the administrator's token.

With --connect, this binary serves the portal's pages on a loopback address and
forwards only API requests to the managed service. Members who do not trust the
operator of the service can thus sign with their own copy of the pages. Sign in
with a token.

With --connect and --policy, it needs no server. It serves the portal of a service
with seats or your own nodes, to your account only (Linux only). --connect is then
a node's address. Your browser remembers the service under --name.`,
		Example: "  synod portal --sign-in\n  synod portal --connect https://synod.example:8400 --server-ca ca.pem\n  synod portal --connect https://192.0.2.1:8000 --policy trust.json --name bank",
		Args:    command.Args(cobra.NoArgs),
	}
	p := command.NewPrinter(env, c)
	n := newControl(env, c)
	f := c.Flags()
	f.Bool("sign-in", true, "print an address that signs in, valid once")
	connect := f.StringSlice("connect", nil, "serve the portal of the managed service at this `address`; with --policy, that of a node, which may be repeated")
	policy := f.String("policy", "", "trust `file` of the service, for a portal without a server")
	name := f.String("name", "service", "with --policy: the service's name in the portal")
	listen := f.String("listen", "127.0.0.1:8480", "loopback address to listen on")
	as := f.String("as", "", "sign in with the member's key of this `name`")
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		started := func(address string) error { return p.Line(map[string]string{"url": address}, "%s", address) }
		switch {
		case *policy != "" && len(*connect) == 0:
			return command.Usagef(cmd, "pass a node's address with --connect")
		case *policy != "":
			trustFile, err := readTrustFile(env, *policy)
			if err != nil {
				return err
			}
			err = servePersonal(progress.Unheard(cmd.Context()), env, *listen, *name, model.Attachment{URLs: *connect, TrustFile: trustFile}, started)
			return portalFailure(cmd, err)
		case f.Changed("name"), len(*connect) > 1:
			return command.Usagef(cmd, "--name and a second --connect need the service's trust file: pass it with --policy")
		case len(*connect) == 1:
			n.url = (*connect)[0]
			return n.servePortal(cmd, *listen, started)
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
			return started(n.signInAddress(made.Code))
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
		return started(n.signInAddress(made.Code))
	}
	return c
}

// servePortal serves the portal on a loopback address until interrupted.
func (n *control) servePortal(cmd *cobra.Command, listen string, started func(address string) error) error {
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
	return portalFailure(cmd, pages.Run(progress.Unheard(cmd.Context()), started))
}

// portalFailure makes a usage error of what the flags have caused.
func portalFailure(cmd *cobra.Command, err error) error {
	refused := azure.ErrorOf(err)
	if refused != nil && refused.Status == http.StatusBadRequest {
		return command.Usagef(cmd, "%s", refused.Message)
	}
	if errors.Is(err, portal.ErrNotLoopback) {
		return command.Usagef(cmd, "--listen: %w", err)
	}
	return err
}
