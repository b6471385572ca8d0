package monitorcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/cli/command"
	"synod/internal/store/founding"
	"synod/internal/verify/anchors"
	"synod/receipt"
)

// service has the flags that say where a service is, and whom to trust.
type service struct {
	env         *command.Env
	urls        []string
	policy, pin string
	timeout     time.Duration
	// confirmed replaces the pin and the policy's keys, once a member has named a new fingerprint.
	confirmed []client.Option
}

func newService(env *command.Env, c *cobra.Command) *service {
	s := &service{env: env}
	f := c.Flags()
	f.StringSliceVar(&s.urls, "url", []string{cmp.Or(env.Getenv("SYNOD_URL"), command.DefaultURL)}, "address of a node; may be repeated (SYNOD_URL)")
	f.StringVar(&s.pin, "service-cert", env.Getenv("SYNOD_SERVICE_CERT"), "the service's certificate, PEM (SYNOD_SERVICE_CERT)")
	f.StringVar(&s.policy, "policy", "", "file with the code that the service may run; see synod attest policy")
	f.DurationVar(&s.timeout, "timeout", command.DefaultTimeout, "time limit for each question to a node")
	return s
}

func (s *service) check(c *cobra.Command) error {
	switch {
	case s.pin == "" && s.policy == "":
		return command.Usagef(c, "say whom to trust: pass --policy, --service-cert or both")
	case len(s.urls) == 0:
		return command.Usagef(c, "--url is empty: pass the address of a node")
	case s.timeout <= 0:
		return command.Usagef(c, "--timeout is %s, want more than 0", s.timeout)
	}
	return nil
}

// connect checks one node, and that it extends a state, which may be nil. It reads the policy each
// time, so that a member can change it while the monitor runs.
func (s *service) connect(ctx context.Context, url string, state *client.State) (*client.Service, error) {
	opts := []client.Option{client.WithTimeout(s.timeout), client.WithCallTimeout(s.timeout)}
	opts = append(opts, client.WithLogger(slog.New(slog.DiscardHandler))) // the monitor reports an outage once, not at each poll
	if s.pin != "" {
		opts = append(opts, client.WithServiceCertificateFile(s.pin))
	}
	if s.policy != "" {
		opts = append(opts, client.WithPolicyFile(s.policy))
	}
	if state != nil {
		opts = append(opts, client.WithState(*state))
	}
	return client.Connect(ctx, url, append(opts, s.confirmed...)...)
}

// trustedBy returns the member's key that a node has matched, or nil.
func trustedBy(node *client.Service) *string {
	if node == nil || node.Trusted() == "" {
		return nil
	}
	return new(node.Trusted())
}

func trusting(s *client.State) receipt.Options {
	return receipt.Options{ServiceCert: []byte(s.ServiceCertificate)}
}

func fingerprint(s *client.State) string { return fingerprintOf([]byte(s.ServiceCertificate)) }

// same reports whether two states have one identity and one root.
func same(a, b *client.State) bool {
	return a != nil && b != nil && a.ServiceCertificate == b.ServiceCertificate && a.Root.Root == b.Root.Root
}

// newestRoot returns a root that has all that the service had committed before the call. A node that
// the host has cut off from the others cannot give it. The caller verifies the signature.
func newestRoot(ctx context.Context, cl *client.Client) (*receipt.SignedRoot, error) {
	resp, err := cl.Do(ctx, client.Request{Path: "/node/root", Header: http.Header{"X-Synod-Consistency": {"linearizable"}}})
	if err != nil {
		return nil, err
	}
	var out struct {
		Root *receipt.SignedRoot `json:"root"`
	}
	if err := json.Unmarshal(resp.Body, &out); err != nil || out.Root == nil {
		return nil, fmt.Errorf("%s shows no valid signed root", cl.URL())
	}
	return out.Root, nil
}

// watch returns the committed state of a node, which is up to date.
func watch(ctx context.Context, cl *client.Client) (*founding.Watch, error) {
	newest, err := newestRoot(ctx, cl)
	if err != nil {
		return nil, err
	}
	for {
		w := &founding.Watch{}
		if _, err := cl.Get(ctx, "/node/watch", w); err != nil {
			return nil, err
		}
		if w.Root == nil || w.Root.TxID != w.Anchor.Committed || w.Anchor.ServiceKey != fingerprintOf(cl.ServiceCertificate()) {
			return nil, fmt.Errorf("the anchor of %s is not that of its root and its identity", cl.URL())
		}
		if w.Root.TxID.SeqNo >= newest.TxID.SeqNo {
			return w, w.Root.Verify(receipt.Options{ServiceCert: cl.ServiceCertificate()})
		}
		if err := ctxtime.Sleep(ctx, catchUp); err != nil {
			return nil, fmt.Errorf("%s stays behind transaction %s: %w", cl.URL(), newest.TxID, err)
		}
	}
}

// catchUp is the pause for a node that is behind.
const catchUp = 100 * time.Millisecond

// relate asks a node whether two verified roots belong to one history. If they do not, it returns
// the fork.
func relate(ctx context.Context, cl *client.Client, a, b *receipt.SignedRoot) (*receipt.Fork, error) {
	if a.TxID.SeqNo > b.TxID.SeqNo {
		a, b = b, a
	}
	var out struct {
		Proof receipt.ConsistencyProof `json:"proof"`
	}
	if a.TxID.SeqNo != b.TxID.SeqNo {
		if _, err := cl.Get(ctx, fmt.Sprintf("/node/consistency?from=%d&to=%d", a.TxID.SeqNo, b.TxID.SeqNo), &out); err != nil {
			return nil, err
		}
	}
	err := receipt.Consistent(a, b, out.Proof)
	if errors.Is(err, receipt.ErrFork) {
		return &receipt.Fork{Older: a, Newer: b, Proof: out.Proof}, nil
	}
	return nil, err
}

// statementOf returns the founding statement that an anchor names.
func statementOf(ctx context.Context, cl *client.Client, a *founding.Anchor) (*founding.Statement, error) {
	var response founding.Answer
	if _, err := cl.Get(ctx, anchors.FoundingPath, &response); err != nil {
		return nil, err
	}
	if response.Current == nil || founding.Digest(response.Current.Statement) != a.Statement {
		return nil, fmt.Errorf("%s does not show the founding statement of its anchor", cl.URL())
	}
	return founding.Parse(response.Current.Statement)
}
