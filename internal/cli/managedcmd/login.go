package managedcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os/exec"
	"runtime"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/base/oldest"
	"synod/internal/cli/command"
	"synod/internal/managed/api"
	"synod/internal/managed/armclient"
	"synod/internal/managed/login"
	"synod/internal/net/forward"
)

// signIn is the command synod login.
type signIn struct {
	*control
	device bool
	listen string
}

// NewLogin makes the command synod login.
func NewLogin(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "login",
		Short: "Sign in to a managed service with your company's account",
		Long: `Signs you in at the OpenID Connect issuer that the managed service names. Later
commands for this server then have your roles, also those of your groups. They
renew the sign-in by themselves. SYNOD_TOKEN and --token-file take precedence.

The command first shows the issuer and the client. Continue only if they belong
to this server: it can use your token wherever that client is accepted.

It opens a browser, or the program in BROWSER. If your browser runs on another
machine, pass --device. The CA in --server-ca also counts for the issuer, and is
saved with the sign-in.`,
		Example: "  synod login --server https://synod.example\n  synod login --device",
		Args:    command.Args(cobra.NoArgs),
	}
	p := command.NewPrinter(env, c)
	s := &signIn{control: newTokenlessControl(env, c)}
	c.Flags().Lookup("timeout").Usage = "time limit"
	c.Flags().BoolVar(&s.device, "device", false, "print a code to enter in a browser on any machine")
	c.Flags().StringVar(&s.listen, "listen", "127.0.0.1:0", "loopback address to which the browser returns; port 0: any free port")
	command.AddYes(c)
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		session, err := s.run(cmd)
		if errors.Is(err, forward.ErrNotLoopback) {
			return command.Usagef(cmd, "--listen: %s is no loopback address. If your browser runs on another machine, pass --device", s.listen)
		}
		if err != nil {
			return err
		}
		err = p.Line(map[string]string{"server": session.Server, "issuer": session.Issuer, "name": session.Name}, "signed in to %s as %.200q", session.Server, session.Name)
		s.advise(cmd, session)
		return err
	}
	return c
}

func (s *signIn) run(cmd *cobra.Command) (*login.Session, error) {
	store := login.Open(s.env.State())
	err := store.CheckWritable()
	if err != nil {
		return nil, err
	}
	cl, err := s.connect(withoutToken)
	if err != nil {
		return nil, err
	}
	defer cl.Close()
	ctx, cancel := command.WithTimeout(cmd.Context(), s.timeout)
	defer cancel()
	offer, err := readOffer(ctx, cl)
	if err != nil {
		return nil, err
	}
	err = s.confirm(cmd, offer, store)
	if err != nil {
		return nil, err
	}
	session, err := s.atIssuer(ctx, offer)
	if err != nil {
		return nil, err
	}
	_, err = cl.Do(ctx, armclient.Call{Method: http.MethodGet, Path: "/subscriptions", Token: session.IDToken}, nil)
	refused, ok := errors.AsType[*armclient.Error](err)
	switch {
	case ok && refused.Status == http.StatusForbidden: // the sign-in works, and an owner can give a role later
		command.Warn(s.env, "the server says: %.600s", refused.Message)
	case ok && refused.Status == http.StatusUnauthorized:
		return nil, hint.Add(err, "the issuer has signed you in, but the server refuses its token. The server's operator must check the oidc settings and the server's clock")
	case err != nil:
		return nil, err
	}
	return session, store.Save(ctx, session)
}

func readOffer(ctx context.Context, cl *armclient.Client) (offer api.Login, err error) {
	_, err = cl.Do(ctx, armclient.Call{Method: http.MethodGet, Path: "/metadata/login"}, &offer)
	refused, ok := errors.AsType[*armclient.Error](err)
	if ok && refused.Status/100 == 4 {
		return offer, hint.Add(err, "synod login needs a server of release "+oldest.Release+" or newer with an issuer. Otherwise, put a token into SYNOD_TOKEN")
	}
	if err != nil {
		return offer, err
	}
	return offer, login.CheckOffer(offer)
}

// confirm shows what the server has chosen. A hostile server could name the client of another application,
// and a browser that is signed in already would give it a token for that application without any question.
func (s *signIn) confirm(cmd *cobra.Command, offer api.Login, store login.Store) error {
	fmt.Fprintf(s.env.Stderr, "server  %s\nissuer  %s\nclient  %s\nscopes  %s\n", s.address(), offer.Issuer, offer.ClientID, login.DescribeScopes(offer))
	sharing := store.Sharing(s.address(), offer.Issuer, offer.ClientID)
	for _, other := range sharing {
		command.Warn(s.env, "your sign-in for %s has the same issuer and client, so this server could act as you there. Continue only if the same people run both servers", other)
	}
	const question = "Sign in at this issuer, and send this server a token for this client?"
	if len(sharing) > 0 {
		return command.ConfirmWarning(s.env, cmd, question)
	}
	return command.Confirm(s.env, cmd, question)
}

func (s *signIn) atIssuer(ctx context.Context, offer api.Login) (*login.Session, error) {
	authority, err := s.namedCA()
	if err != nil {
		return nil, err
	}
	issuer, err := login.Discover(ctx, s.address(), offer, authority)
	if err != nil {
		return nil, err
	}
	if s.device {
		return issuer.WithDevice(ctx, func(address, code string) {
			fmt.Fprintf(s.env.Stderr, "open %.500s in a browser, and enter the code %.100s\n", address, code)
		})
	}
	return issuer.WithBrowser(ctx, s.listen, func(address string) {
		fmt.Fprintf(s.env.Stderr, "sign in at this address, in a browser on this machine:\n%s\n", address)
		s.openBrowser(address)
	})
}

// openBrowser does not wait: a browser may run for days. In a script, nobody has confirmed the issuer, so only BROWSER counts.
func (s *signIn) openBrowser(address string) {
	program := strings.Fields(s.env.Getenv("BROWSER"))
	if len(program) == 0 && s.env.Interactive() {
		usual := map[string]string{"darwin": "open", "windows": "rundll32 url.dll,FileProtocolHandler"}
		program = strings.Fields(cmp.Or(usual[runtime.GOOS], "xdg-open"))
	}
	if len(program) == 0 {
		return
	}
	browser := exec.Command(program[0], append(program[1:], address)...) //nolint:gosec,noctx // the user's own program, which outlives the command
	err := browser.Start()
	if err != nil {
		command.Note(s.env, "cannot start %s: open the address yourself, or pass --device", program[0])
		return
	}
	_ = browser.Process.Release() // this process ends soon
}

// advise says what would keep later commands from using a new session.
func (s *signIn) advise(cmd *cobra.Command, session *login.Session) {
	if session.RefreshToken == "" {
		command.Note(s.env, "the issuer gave no refresh token, so you must sign in again after %s", session.Expires.Format(time.DateTime))
	}
	s.noteCredential()
	if cmd.Flags().Changed("server") && armclient.Origin(s.env.Getenv("SYNOD_SERVER")) != session.Server {
		fmt.Fprintf(s.env.Stderr, "next: name this server for later commands: export SYNOD_SERVER=%s\n", hint.Quote(session.Server))
	}
}

// NewLogout makes the command synod logout.
func NewLogout(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "logout",
		Short: "End the sign-in of synod login",
		Long: `Deletes this machine's sign-in for a managed service, and asks the issuer to
revoke it. You stay signed in to the issuer and the portal in your browser.`,
		Example: "  synod logout --server https://synod.example",
		Args:    command.Args(cobra.NoArgs),
	}
	p := command.NewPrinter(env, c)
	n := newTokenlessControl(env, c)
	c.Flags().Lookup("timeout").Usage = "time limit"
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		ctx, cancel := command.WithTimeout(cmd.Context(), n.timeout)
		defer cancel()
		server := n.address()
		session, err := login.Open(env.State()).Remove(ctx, server)
		if errors.Is(err, login.ErrNone) {
			return hint.Add(fmt.Errorf("%w to %s", err, server), "name the server with --server, as you did for synod login")
		}
		if err != nil {
			return err
		}
		err = session.Revoke(ctx)
		if err != nil {
			command.Warn(env, "the sign-in is deleted here, but not revoked: %v. If somebody may have a copy, end your sessions at %s", err, session.Issuer)
		}
		n.noteCredential()
		return p.Line(map[string]any{"server": server, "revoked": err == nil && session.RefreshToken != ""}, "signed out of %s", server)
	}
	return c
}
