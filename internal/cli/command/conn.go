package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/member/ask"
	"synod/internal/member/state"
)

// Conn is how a command reaches a service.
type Conn struct {
	Trust
	URL          string
	AllowExpired bool
	Timeout      time.Duration
	// HandlesOldTrustFile leaves out the warnings about one, because the command replaces it or reports it.
	HandlesOldTrustFile bool
	// IgnoresCode is for a command with a trust file that sends nothing private: Dial checks only key and history.
	IgnoresCode bool
	// SignsNothing is for a command whose --as only says who the user is.
	SignsNothing bool
	// ReportsConflict is for a command that shows Conflict itself, and is never refused for it.
	ReportsConflict bool
	// ShowsWaiting is for a command that prints for whom a recovery waits, so that its hint does not.
	ShowsWaiting bool
	// NeedsPresentNode is for a command that signs nothing, but would misjudge a node that is too old.
	NeedsPresentNode bool
	// RemembersNothing keeps what the command shows out of the trusted state, at the user's wish.
	RemembersNothing bool

	renewal         *renewal // nil unless the trust file is a context's
	conflict        *state.ConflictError
	failureWarning  sync.Once // that the comparison with the trusted state has failed
	warned          sync.Map  // see warnings.said
	refusedIdentity bool      // the service's key has failed its check; see ExplainRecovery
	witnessOnce     sync.Once
	ownWitness      *state.Witness // see witness
}

// DefaultTimeout is the time limit of commands that ask a service.
const DefaultTimeout = 30 * time.Second

// DefaultURL is the default address of a node.
const DefaultURL = "https://127.0.0.1:8000"

// NewConn adds the flags that name a service.
func NewConn(env *Env, c *cobra.Command) *Conn {
	n := &Conn{}
	f := c.Flags()
	f.StringVar(&n.URL, "url", cmp.Or(env.Getenv("SYNOD_URL"), DefaultURL), "address of a node (SYNOD_URL)")
	n.addFlags(env, c, CertUsage)
	f.BoolVar(&n.AllowExpired, "allow-expired", false, "accept expired certificates, to renew them")
	f.DurationVar(&n.Timeout, "timeout", DefaultTimeout, "time limit; signed governance requests have "+fmt.Sprint(client.GovernanceTimeout))
	c.PreRunE = func(cmd *cobra.Command, _ []string) error {
		ctx := state.WithCredential(cmd.Context(), n.credentialOf(env, cmd))
		cmd.SetContext(context.WithValue(ctx, connKey{}, n))
		return n.Resolve()
	}
	return n
}

// NewQuery completes a command that asks a service: it adds the flags of the output and
// of the connection, and runs query with a client.
func NewQuery(env *Env, c *cobra.Command, query func(ctx context.Context, cl *client.Client, p *Printer, a []string) error) *cobra.Command {
	p, n := NewPrinter(env, c), NewConn(env, c)
	c.RunE = func(cmd *cobra.Command, a []string) error {
		ctx, cl, done, err := n.Dial(cmd.Context())
		if err != nil {
			return err
		}
		defer done()
		return query(ctx, cl, p, a)
	}
	return c
}

// NoTimeout makes a command wait for ever unless --timeout says otherwise.
func (n *Conn) NoTimeout(c *cobra.Command) {
	flag := c.Flags().Lookup("timeout")
	flag.Usage, flag.DefValue, n.Timeout = "end after this time; 0: never", "0s", 0
}

// Dial checks the trusted state. It returns a client, a context with the time limit, and a function to call at the end. After a
// member's command, that function saves the anchor.
func (n *Conn) Dial(ctx context.Context, opts ...client.Option) (context.Context, *client.Client, func(), error) {
	c, err := n.dial(ctx, append(slices.Clip(opts), client.WithObserver(n.witness().Observe)))
	if err != nil {
		return nil, nil, nil, err
	}
	ctx, cancel := WithTimeout(ctx, n.timeLimit())
	ctx, warnOfEnds := n.watchEnds(ctx, c) // before the first request, whose handshake shows the certificates
	err = n.checkRelease(ctx, c)
	if err == nil {
		ctx, err = n.checkState(ctx, c)
	}
	if err != nil {
		cancel()
		c.Close()
		return nil, nil, nil, err
	}
	n.env.used.reached = n.Policy != "" // trust status dials with only the certificate, and checks the trust file later
	n.startWitness(n.Timeout == 0)
	return ctx, c, func() {
		warnOfEnds()
		warnOfBoundShares(ctx, n.env, c)
		if n.signs() {
			n.saveAnchor(ctx, c)
		}
		cancel()
		c.Close()
	}, nil
}

// checkRelease refuses a node that is too old, before a member signs or saves anything. Other commands still
// read from such a node, so that people can save and verify the data of an old service.
func (n *Conn) checkRelease(ctx context.Context, c *client.Client) error {
	if n.NeedsPresentNode || takesMember(n.command) || n.command.Flags().Lookup("signature-in") != nil {
		return ask.CheckRelease(ctx, c)
	}
	return nil
}

// dial returns a client for the pinned key, or for the one that the policy accepts now.
func (n *Conn) dial(ctx context.Context, opts []client.Option) (*client.Client, error) {
	switch {
	case n.Policy == "":
		opts, err := n.trust(opts)
		if err != nil {
			return nil, err
		}
		return client.Dial(n.URL, opts...)
	case n.AllowExpired:
		return n.dialExpired(ctx, opts)
	case n.IgnoresCode:
		service, err := n.Identify(ctx)
		if err != nil {
			return nil, err
		}
		return client.Dial(cmp.Or(n.URL, DefaultURL), append(opts, client.WithServiceCertificate(service.PEM()))...)
	}
	service, err := n.connect(ctx, opts...)
	if err != nil {
		return nil, err
	}
	return service.Client(), nil
}

// dialExpired lets members renew certificates with a trust file. A client.Service refuses expired ones.
func (n *Conn) dialExpired(ctx context.Context, opts []client.Option) (*client.Client, error) {
	policy, err := n.ReadPolicy()
	if err != nil {
		return nil, err
	}
	if !policy.NamesService() && n.ServiceCert == "" {
		return nil, Usagef(n.command, "--allow-expired checks no evidence, and %s names no key: pass a trust file or --service-cert", n.Policy)
	}
	service, err := n.Identify(ctx)
	if err != nil {
		return nil, err
	}
	Warn(n.env, "because expired certificates are accepted, the service's key is checked, but not what the policy says about its code")
	return client.Dial(cmp.Or(n.URL, DefaultURL), append(opts, client.WithServiceCertificate(service.PEM()), client.WithExpiredCertificates())...)
}

// Connect returns a connection that repeats calls through failures, and verifies them. The time
// limit applies to each call. Its callers have state files with their own way back, so the trusted state only warns.
// What they show counts as seen only on a member's machine.
func (n *Conn) Connect(ctx context.Context, opts ...client.Option) (*client.Service, error) {
	service, err := n.connect(ctx, append(slices.Clip(opts), client.WithObserver(n.observeCommitted))...)
	if err != nil {
		return nil, err
	}
	n.env.used.reached = true
	n.WarnOfConflict(ctx, service.Client(), n.followed())
	if n.env.State().HasRecord(service.Client(), n.followed()) {
		n.startWitness(false)
	}
	return service, nil
}

func (n *Conn) connect(ctx context.Context, opts ...client.Option) (*client.Service, error) {
	policy, err := n.RenewedPolicy()
	if err != nil {
		return nil, err
	}
	// A client would wait for the members' signatures until its time limit, and then report no response.
	if IsTrustFile(policy) {
		_, err := n.identifyRenewed(ctx)
		if errors.As(err, new(*UnverifiedError)) {
			return nil, err
		}
	}
	opts, err = n.trust(opts)
	if err != nil {
		return nil, err
	}
	opts = append(opts, client.WithLogger(n.warnings()))
	service, err := client.Connect(ctx, n.URL, append(opts, client.WithCallTimeout(cmp.Or(n.Timeout, math.MaxInt64)))...)
	n.refusedIdentity = client.StageOf(err) == client.StageIdentity
	return service, err
}

// trust adds the options that say which service to trust.
func (n *Conn) trust(opts []client.Option) ([]client.Option, error) {
	files, err := n.ClientOptions()
	if err != nil {
		return nil, err
	}
	n.URL = cmp.Or(n.URL, DefaultURL)
	opts = append(opts, files...)
	if n.AllowExpired {
		opts = append(opts, client.WithExpiredCertificates())
	}
	return opts, nil
}

// signs reports whether the command sends what a member signed.
func (n *Conn) signs() bool {
	f := n.command.Flags()
	return !n.SignsNothing && (f.Lookup("as") != nil || f.Lookup("signature-in") != nil)
}

// timeLimit is how long everything may take. Members' scripts run before a service
// responds, so a command that sends what a member signed has longer.
func (n *Conn) timeLimit() time.Duration {
	if n.signs() && n.Timeout != 0 && !n.command.Flags().Changed("timeout") {
		return max(n.Timeout, client.GovernanceTimeout)
	}
	return n.Timeout
}
