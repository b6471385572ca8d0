package proxycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/net/forward"
)

const long = `Checks the service's identity and evidence, and then serves plain HTTP on a
loopback address until Ctrl-C. It gives each request an idempotency key, repeats
it through failures, and waits for commit. It verifies the receipt, and that the
service continues the history in the state file.

With a trust file (--policy), it goes on after each recovery that members have
signed. Until they have, requests wait, and then fail with the reason.

If the nodes are down or being recovered when the proxy starts, it refuses
requests until it has verified the service. With --timeout, it exits instead.

The response to a write has the transaction ID in x-ms-ccf-transaction-id, the
receipt in x-synod-cose-receipt (base64), and x-synod-claims-digest. If a check
fails, the response is an error in JSON, and x-synod-stage names the check. If
the outcome is unknown, repeat the request with that response's headers
idempotency-key and x-synod-retry.

For a feed, send "Accept: text/event-stream". If it breaks off, ask again with
Last-Event-ID. With --cose, "x-synod-cose-header: LABEL=TEXT" adds a protected
header.

The proxy serves only programs of the account that runs it, and no web page.
Only Linux names a caller's account, so other systems need --any-account.`

type flags struct {
	urls                         []string
	files                        *command.Trust
	listen, as, tokenFile, state string
	cose, waits, anyAccount      bool
	timeout                      time.Duration
}

// New makes the command synod proxy.
func New(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "proxy [--policy FILE] [--service-cert FILE]",
		Short: "Verify a service for any HTTP client on this machine",
		Long:  long,
		Example: `  synod proxy --url https://127.0.0.1:8000 --policy trust.json --as keys/user0
  synod proxy --service-cert service_cert.pem --listen 127.0.0.1:8100`,
		Args: command.Args(cobra.NoArgs),
	}
	p, f, set := command.NewPrinter(env, c), &flags{}, c.Flags()
	set.StringArrayVar(&f.urls, "url", []string{cmp.Or(env.Getenv("SYNOD_URL"), command.DefaultURL)}, "address of a node; may be repeated (SYNOD_URL)")
	f.files = command.NewTrust(env, c, command.CertUsage)
	set.StringVar(&f.listen, "listen", "127.0.0.1:8100", "loopback address to listen on")
	set.StringVar(&f.as, "as", "", "use the client certificate NAME_cert.pem with NAME_privk.pem")
	set.BoolVar(&f.cose, "cose", false, "also sign request bodies with the key of --as")
	set.BoolVar(&f.anyAccount, "any-account", false, "let all accounts of this machine use your credentials")
	set.StringVar(&f.tokenFile, "token-file", "", "file with a bearer token, read for each request")
	set.StringVar(&f.state, "state", "", "file with the service's identity and newest root (default: in synod/proxy, below XDG_STATE_HOME or ~/.local/state)")
	set.DurationVar(&f.timeout, "timeout", client.DefaultCallTimeout, "time limit of a request, with all its retries")
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		switch {
		case !f.files.Given():
			return command.Usagef(cmd, "nothing says which service to trust: pass --policy, --service-cert or both")
		case f.cose && f.as == "":
			return command.Usagef(cmd, "--cose needs a key: pass --as")
		case !f.anyAccount && !forward.KnowsAccounts:
			return command.Usagef(cmd, "on this system, the proxy cannot tell your programs from those of other accounts. If all of them may use your credentials, pass --any-account")
		case f.timeout <= 0:
			return command.Usagef(cmd, "--timeout is %s, want more than 0", f.timeout)
		}
		f.waits = !set.Changed("timeout")
		err := f.run(cmd.Context(), env, p)
		if errors.Is(err, forward.ErrNotLoopback) {
			return command.Usagef(cmd, "--listen: %w", err)
		}
		return err
	}
	return c
}

func (f *flags) run(ctx context.Context, env *command.Env, p *command.Printer) error {
	listener, err := forward.Listen(ctx, f.listen)
	if err != nil {
		return err
	}
	defer listener.Close()
	opts, err := f.trust(env)
	if err != nil {
		return err
	}
	user, err := command.ReadUser(env, f.as)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go user.WarnDaily(ctx, env) // Goroutine: it only waits and prints, and ends when this function returns.
	credentials, err := f.credentials(env, user.Options)
	if err != nil {
		return err
	}
	h := &handler{env: env, at: listener.Addr(), state: f.state, accept: f.acceptCommand()}
	opts = append(opts, client.WithNodes(f.urls[1:]...), client.WithCallTimeout(f.timeout), client.WithLogger(command.Warnings(env)))
	connect := func(ctx context.Context) (*client.Service, error) {
		return client.Connect(ctx, f.urls[0], append(opts, credentials...)...)
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	ended := make(chan error, 1)
	serve := sync.OnceFunc(func() {
		server := &http.Server{Handler: h, ReadHeaderTimeout: forward.HeaderTimeout, ErrorLog: log.New(io.Discard, "", 0)}
		if !f.anyAccount {
			forward.KeepToOwnAccount(server, "proxy", "To serve all accounts, start it with --any-account.") // they cannot read its key
		}
		go func() { ended <- forward.Serve(ctx, listener, server) }()
	})
	if f.waits {
		h.service, err = h.awaitService(ctx, connect, serve)
	} else {
		h.service, err = connect(ctx)
	}
	if err != nil {
		return f.files.WithPinHint(h.notStarted(err))
	}
	defer h.service.Close()
	h.starting.Store(nil)
	err = f.announce(env, p, h)
	if err != nil {
		return err
	}
	serve()
	return <-ended
}

// announce prints where the proxy listens, and what it has verified.
func (f *flags) announce(env *command.Env, p *command.Printer, h *handler) error {
	address, fingerprint, hardware := "http://"+h.at.String(), h.service.Fingerprint(), h.service.State().Hardware
	if !hardware {
		warning := "no hardware proves which code this service runs"
		if h.service.Trusted() == "" {
			warning += ". If the policy accepts virtual nodes, an impostor can claim a recovery: a trust file follows only those that members have signed"
		}
		command.Warn(env, "%s", warning)
	}
	started := map[string]any{"url": address, "fingerprint": fingerprint, "hardware": hardware, "state": f.state, "trusted": nil}
	trusted := "no key: the policy names only code, so it is not known whose service this is. To check that, pass --service-cert"
	if key := h.service.Trusted(); key != "" {
		started["trusted"], trusted = key, key
	}
	return p.Line(started, "%s\nfingerprint %s\nstate %s\ntrusted %s", address, fingerprint, f.state, trusted)
}

func (f *flags) credentials(env *command.Env, opts []client.Option) ([]client.Option, error) {
	if f.cose {
		key, err := env.Keys().OpenUser(f.as)
		if err != nil {
			return nil, err
		}
		signer, err := key.Signer()
		if err != nil {
			return nil, err
		}
		opts = append(opts, client.WithSigner(signer))
	}
	if f.tokenFile == "" {
		return opts, nil
	}
	_, err := f.token()
	return append(opts, client.WithTokenFunc(func(context.Context) (string, error) { return f.token() })), err
}

func (f *flags) token() (string, error) {
	text, err := textfile.Read(f.tokenFile)
	if err != nil {
		return "", fmt.Errorf("%w: %w", errNoToken, err)
	}
	token := strings.TrimSpace(string(text))
	if token == "" {
		return "", fmt.Errorf("%w: %s is empty", errNoToken, f.tokenFile)
	}
	return token, nil
}
