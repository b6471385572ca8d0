package monitor

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"synod/client"
	"synod/internal/base/textfile"
	"synod/internal/crypto/attest/snp"
	"synod/internal/member/state"
	"synod/internal/store/founding"
	"synod/internal/trust/evidence"
	"synod/receipt"
)

// Config says where a service is, and whom to trust.
type Config struct {
	URLs []string // of nodes
	// At least one of these files is required.
	PolicyFile, ServiceCertFile string
	Timeout                     time.Duration   // for each request to a node
	StateDir                    state.Dir       // has the member's anchors
	Roots                       snp.Roots       // of simulated hardware, in tests
	Keeper                      *Keeper         // nil for a monitor that only watches
	Options                     []client.Option // for the connections of polls
}

func (c *Config) now() time.Time {
	if c.Keeper != nil {
		return c.Keeper.Now()
	}
	return time.Now()
}

// ConfigError says what a Config lacks.
type ConfigError string

func (e ConfigError) Error() string { return string(e) }

// Check returns a ConfigError if no node can be verified with c.
func (c *Config) Check() error {
	switch {
	case c.ServiceCertFile == "" && c.PolicyFile == "":
		return ConfigError("say whom to trust: pass --policy, --service-cert or both")
	case len(c.URLs) == 0:
		return ConfigError("--url is empty: pass the address of a node")
	case c.Timeout <= 0:
		return ConfigError(fmt.Sprintf("--timeout is %s, want more than 0", c.Timeout))
	}
	return nil
}

// readPolicy returns the policy and its text, or nil if there is none.
func (c *Config) readPolicy() (*evidence.Policy, []byte, error) {
	if c.PolicyFile == "" {
		return nil, nil, nil
	}
	text, err := textfile.Read(c.PolicyFile)
	if err != nil {
		return nil, nil, fmt.Errorf("read policy: %w", err)
	}
	policy, err := evidence.ParsePolicy(text)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", c.PolicyFile, err)
	}
	return policy, text, nil
}

// service sends the requests to a service's nodes.
type service struct {
	Config
	// confirmed replaces the pin and the policy's keys, once a member has named a new fingerprint.
	confirmed []client.Option
	// byMembers reports whether the policy of the last connection was a trust file.
	byMembers bool
}

// connect checks one node, and that it extends a state, which may be nil. It reads the policy each
// time, so that a member can change it while the monitor runs.
func (s *service) connect(ctx context.Context, url string, state *client.State) (*client.Service, error) {
	policy, text, err := s.readPolicy()
	if err != nil {
		return nil, err
	}
	s.byMembers = policy != nil && policy.Consortium != nil
	opts := s.clientOptions()
	if s.ServiceCertFile != "" {
		opts = append(opts, client.WithServiceCertificateFile(s.ServiceCertFile))
	}
	if s.Keeper != nil && policy != nil && !policy.NamesCode() {
		text, err = withAnyGracePeriod(*policy)
		if err != nil {
			return nil, err
		}
	}
	if policy != nil {
		opts = append(opts, client.WithPolicy(text))
	}
	if state != nil {
		opts = append(opts, client.WithState(*state))
	}
	return client.Connect(ctx, url, append(opts, s.confirmed...)...)
}

func (s *service) clientOptions() []client.Option {
	return append([]client.Option{
		client.WithTimeout(s.Timeout), client.WithCallTimeout(s.Timeout),
		client.WithLogger(slog.New(slog.DiscardHandler)), // the monitor reports an outage once, not at each poll
	}, s.Options...)
}

// trustedBy returns the member's key that a node has matched, or nil.
func trustedBy(node *client.Service) *string {
	if node == nil || node.Trusted() == "" {
		return nil
	}
	return new(node.Trusted())
}

func receiptOptions(s *client.State) receipt.Options {
	return receipt.Options{ServiceCert: []byte(s.ServiceCertificate)}
}

// Fingerprint returns that of the service whose history a state follows.
func Fingerprint(s *client.State) string { return fingerprintOf([]byte(s.ServiceCertificate)) }

// sameState reports whether two states have one identity and one root.
func sameState(a, b *client.State) bool {
	return a != nil && b != nil && a.ServiceCertificate == b.ServiceCertificate && a.Root.Root == b.Root.Root
}

// watch returns the committed state of a node, which is up to date.
func watch(ctx context.Context, cl *client.Client, withRows bool) (*founding.Watch, error) {
	newest, err := state.NewestRoot(ctx, cl)
	if err != nil {
		return nil, err
	}
	if withRows {
		return state.WatchWithRows(ctx, cl, newest.TxID)
	}
	return state.WatchFrom(ctx, cl, newest.TxID)
}

// statementOf returns the founding statement that an anchor names.
func statementOf(ctx context.Context, cl *client.Client, a *founding.Anchor) (*founding.Statement, error) {
	var response founding.Answer
	if _, err := cl.Get(ctx, state.FoundingPath, &response); err != nil {
		return nil, err
	}
	if response.Current == nil || founding.Digest(response.Current.Statement) != a.Statement {
		return nil, fmt.Errorf("%s does not show the founding statement that its committed state refers to", cl.URL())
	}
	return founding.Parse(response.Current.Statement)
}
