package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/store/keyfile"
)

// conn is how a command reaches a service.
type conn struct {
	url, serviceCert string
	expired          bool
	timeout          time.Duration
	command          *cobra.Command
	env              *Env // nil: the command saves no anchor
}

// defaultTimeout is the time limit of commands that ask a service.
const defaultTimeout = 30 * time.Second

// nodeURL is where a node is unless somebody says otherwise.
const nodeURL = "https://127.0.0.1:8000"

// newConn adds the flags that name a service.
func newConn(env *Env, c *cobra.Command) *conn {
	n := &conn{command: c, env: env}
	f := c.Flags()
	f.StringVar(&n.url, "url", orDefault(env.Getenv("SYNOD_URL"), nodeURL), "address of a node (SYNOD_URL)")
	f.StringVar(&n.serviceCert, "service-cert", env.Getenv("SYNOD_SERVICE_CERT"), "the service's certificate, PEM (SYNOD_SERVICE_CERT)")
	f.BoolVar(&n.expired, "allow-expired", false, "accept expired certificates, to renew them")
	f.DurationVar(&n.timeout, "timeout", defaultTimeout, "time limit; signed governance requests have "+fmt.Sprint(client.GovernanceTimeout))
	return n
}

// newQuery completes a command that asks a service: it adds the flags of the output and
// of the connection, and runs ask with a client.
func newQuery(env *Env, c *cobra.Command, ask func(ctx context.Context, cl *client.Client, p *printer, a []string) error) *cobra.Command {
	p, n := newPrinter(env, c), newConn(env, c)
	c.RunE = func(cmd *cobra.Command, a []string) error {
		ctx, cl, done, err := n.dial(cmd.Context())
		if err != nil {
			return err
		}
		defer done()
		return ask(ctx, cl, p, a)
	}
	return c
}

// endless makes a command wait for ever unless --timeout says otherwise.
func (n *conn) endless(c *cobra.Command) {
	flag := c.Flags().Lookup("timeout")
	flag.Usage, flag.DefValue, n.timeout = "end after this time; 0: never", "0s", 0
}

func orDefault(s, fallback string) string {
	if s == "" {
		return fallback
	}
	return s
}

// dial makes a client; cancel bounds everything done with it.
func (n *conn) dial(ctx context.Context, opts ...client.Option) (context.Context, *client.Client, func(), error) {
	if n.serviceCert == "" {
		return nil, nil, nil, client.ErrNoServiceCertificate
	}
	cert, err := textfile.ReadPEM(n.serviceCert)
	if err != nil {
		return nil, nil, nil, fmt.Errorf("read service certificate: %w", err)
	}
	n.url = orDefault(n.url, nodeURL)
	opts = append(opts, client.WithServiceCertificate(cert))
	if n.expired {
		opts = append(opts, client.WithExpiredCertificates())
	}
	c, err := client.Dial(n.url, opts...)
	if err != nil {
		return nil, nil, nil, err
	}
	ctx, cancel := bounded(ctx, n.patience())
	return ctx, c, func() {
		if n.env != nil && n.signs() {
			n.keepAnchor(ctx, c)
		}
		cancel()
		c.Close()
	}, nil
}

// signs reports whether the command sends what a member signed.
func (n *conn) signs() bool {
	f := n.command.Flags()
	return f.Lookup("as") != nil || f.Lookup("signature-in") != nil
}

// patience is how long everything may take. Members' scripts run before a service
// answers, so a command that sends what a member signed has longer.
func (n *conn) patience() time.Duration {
	if n.signs() && n.timeout != 0 && !n.command.Flags().Changed("timeout") {
		return max(n.timeout, client.GovernanceTimeout)
	}
	return n.timeout
}

// bounded ends after limit, 0 for never.
func bounded(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	if limit == 0 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, limit)
}

// identityHelp explains --as.
const identityHelp = "sign as the member whose files are NAME_cert.pem and NAME_privk.pem"

// loadSigner reads a member's certificate and key.
func loadSigner(name string) (*client.KeySigner, error) {
	cert, key, err := keyfile.Read(name)
	if errors.Is(err, os.ErrNotExist) {
		return nil, hint.Add(err, "--as is the part of the file names before _cert.pem and _privk.pem, for instance keys/member0")
	}
	if err != nil {
		return nil, err
	}
	s, err := client.NewKeySigner(cert, key)
	if err != nil {
		return nil, fmt.Errorf("keys of %s: %w", name, err)
	}
	return s, nil
}

// loadMembers makes a Member for each name, at least one.
func loadMembers(cmd *cobra.Command, c *client.Client, names []string) ([]*client.Member, error) {
	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name == "" })
	if len(names) == 0 {
		return nil, usagef(cmd, "pass a member with --as")
	}
	members := make([]*client.Member, len(names))
	for i, name := range names {
		s, err := loadSigner(name)
		if err != nil {
			return nil, err
		}
		members[i] = client.NewMember(c, s)
	}
	return members, nil
}

// decide proposes as the first member and has every member vote for the
// proposal until it is decided, then waits for its commit.
func decide(ctx context.Context, c *client.Client, members []*client.Member, body []byte) (*client.Proposal, error) {
	p, err := members[0].Propose(ctx, body)
	if err != nil {
		return nil, err
	}
	for _, m := range members {
		if p.State != client.ProposalOpen {
			break
		}
		if p, err = m.Vote(ctx, p.ID, client.BallotFor); err != nil {
			return nil, err
		}
	}
	return settled(ctx, c, p)
}

// settled waits for the commit of what became of a proposal. One that was not accepted, and
// is not open either, is an error.
func settled(ctx context.Context, c *client.Client, p *client.Proposal) (*client.Proposal, error) {
	if err := c.WaitCommitted(ctx, p.TxID); err != nil {
		return nil, err
	}
	switch p.State {
	case client.ProposalAccepted, client.ProposalOpen:
		return p, nil
	}
	return p, fmt.Errorf("proposal %s is %s%s", p.ID, p.State, failureText(p))
}

func failureText(p *client.Proposal) string {
	if p.Failure != nil {
		return ": " + p.Failure.Reason
	}
	return ""
}

// short is the beginning of an identifier, for tables.
func short(id string) string {
	const shown = 12
	if len(id) > shown {
		return id[:shown]
	}
	return id
}
