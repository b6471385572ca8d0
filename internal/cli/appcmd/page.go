package appcmd

import (
	"errors"
	"fmt"
	"net/url"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/script/bundle"
	"synod/internal/script/localpage"
	"synod/internal/script/unittest"
)

func newAppPage(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "page DIR|BUNDLE",
		Short: "Serve an application's web page from this machine",
		Long: `Runs the endpoint GET / of the local application, and serves its response on a
loopback address until Ctrl-C. Forwards the page's requests to the service, and
checks the service's certificate. So the page comes from sources that you can
read, and the browser needs no exception for the certificate.

A browser keeps keys by address: use the same --listen each time.`,
		Example: "  synod app page . --url https://127.0.0.1:8000 --service-cert service_cert.pem",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p, n := command.NewPrinter(env, c), command.NewConn(env, c)
	listen := c.Flags().String("listen", "127.0.0.1:8080", "loopback address to listen on")
	c.RunE = func(cmd *cobra.Command, a []string) error {
		built, err := bundle.Load(a[0])
		if err != nil {
			return err
		}
		var page localpage.Server
		if page.Header, page.Body, err = unittest.Get(cmd.Context(), built.Bundle, "/"); err != nil {
			return hint.Add(fmt.Errorf("the application has no page: %w", err), "a page is the response of the endpoint GET / with the policy no_auth")
		}
		ctx, cl, done, err := n.Dial(cmd.Context())
		if err != nil {
			return err
		}
		defer done()
		if _, err := runsNative(ctx, cl); err != nil { // reports a wrong address or certificate at once
			return err
		}
		if page.Service, err = url.Parse(cl.URL()); err != nil {
			return err
		}
		page.ServiceCert = cl.ServiceCertificate()
		err = page.Run(cmd.Context(), *listen, func(address string) error {
			return p.Line(map[string]string{"url": address}, "%s", address)
		})
		if errors.Is(err, localpage.ErrNotLoopback) {
			return command.Usagef(cmd, "--listen: %w", err)
		}
		return err
	}
	return c
}
