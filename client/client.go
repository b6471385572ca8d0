package client

import (
	"context"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"synod/internal/base/redact"
	"synod/internal/base/textfile"
	"synod/internal/crypto/anykey"
	"synod/internal/crypto/identity"
	"synod/internal/net/transport"
)

// Defaults of a Client.
const (
	// DefaultTimeout is the time limit for one attempt of a request. For a request to the
	// application, it starts again whenever the node passes a probe. A service that is asked to
	// wait for commit responds within 10 s.
	DefaultTimeout = 15 * time.Second
	// GovernanceTimeout is the time limit for one attempt to submit a governance message,
	// unless WithTimeout sets another. The service runs the members' scripts before it
	// responds.
	GovernanceTimeout = 2 * time.Minute
	// DefaultRetriesMax is the number of times that a request is repeated.
	DefaultRetriesMax = 5
	// DefaultRetryAfterMax is the longest time that the client waits before a retry, even
	// if the server asks for more.
	DefaultRetryAfterMax = 3 * time.Second
	// DefaultBodyMax is the maximum size of a response body, in bytes.
	DefaultBodyMax = 64 << 20
	// redirectsMax is the maximum number of redirects for one request.
	redirectsMax = 10
)

// Errors of Dial.
var (
	// ErrNotSecure is the error for a URL that is not https.
	ErrNotSecure = errors.New("not an https URL")
	// ErrNoServiceCertificate is the error for a missing service certificate.
	ErrNoServiceCertificate = errors.New("no service certificate to trust")
)

// Client sends requests to one service, first to the node in its URL. It is safe for
// concurrent use.
type Client struct {
	base          *url.URL
	http          *http.Client
	serviceCert   []byte
	token         func(context.Context) (string, error) // nil without WithToken
	timeout       time.Duration                         // for one attempt
	govTimeout    time.Duration                         // for one attempt to submit a governance message
	prober        *prober                               // nil for a node that is not verified yet
	retriesMax    int
	retryAfterMax time.Duration
	observer      func(Observation) // nil without WithObserver
	release       *releaseCheck
	// primaryAt is the host and port of the primary. It is set after a node did not forward
	// a request.
	primaryAt atomic.Pointer[string]
}

// Option changes a Client made by Dial, or a Service made by Connect.
type Option func(*options) error

type options struct {
	redact.Struct
	service       *x509.Certificate
	own           []tls.Certificate
	serviceCert   []byte
	timeout       time.Duration
	govTimeout    time.Duration
	expired       bool // see WithExpiredCertificates
	direct        bool // see WithoutProxy
	dial          func(ctx context.Context, network, address string) (net.Conn, error)
	retriesMax    int
	retryAfterMax time.Duration
	token         func(context.Context) (string, error)
	observer      func(Observation)
	release       *releaseCheck // of all clients with these options

	// Only for Connect:
	needsConnect string // the name of an option that has set one of these
	policy       []byte
	signer       Signer
	state        *State
	stateFile    string
	nodes        []*url.URL
	callTimeout  time.Duration
	logger       *slog.Logger
}

// WithServiceCertificate sets the PEM certificate of the service. Nodes must present a
// certificate that it signed directly, for the host in the URL: intermediate CAs are
// refused. Of several certificates, only the first counts. Its key counts, so a copy that
// has expired will do. Dial requires this option.
func WithServiceCertificate(certPEM []byte) Option {
	return func(o *options) error {
		cert, err := textfile.Certificate(certPEM)
		if err != nil {
			return fmt.Errorf("service certificate: %w", err)
		}
		o.service, o.serviceCert = cert, []byte(identity.CertPEM(cert.Raw))
		return nil
	}
}

// WithClientCertificate presents a user's or member's certificate; both
// arguments are PEM or DER. The certificate may come with its chain, in any order.
func WithClientCertificate(certPEM, keyPEM []byte) Option {
	return func(o *options) error {
		certPEM, keyPEM, err := anykey.Pair(certPEM, keyPEM) // variables of its own: goroutines may share the option
		if err != nil {
			return fmt.Errorf("client certificate: %w", err)
		}
		pair, err := tls.X509KeyPair(certPEM, keyPEM)
		if err != nil {
			return fmt.Errorf("client certificate: %w", err)
		}
		o.own = []tls.Certificate{pair}
		return nil
	}
}

// WithClientKey is WithClientCertificate for a private key that need not be in memory, such as one in a
// hardware security module. The key signs once for each connection.
func WithClientKey(certPEM []byte, key crypto.Signer) Option {
	return func(o *options) error {
		leaf, chain, err := anykey.Chain(certPEM, key)
		if err != nil {
			return fmt.Errorf("client certificate: %w", err)
		}
		own := tls.Certificate{PrivateKey: key, Leaf: leaf}
		for block, rest := pem.Decode(chain); block != nil; block, rest = pem.Decode(rest) {
			own.Certificate = append(own.Certificate, block.Bytes)
		}
		o.own = []tls.Certificate{own}
		return nil
	}
}

// WithExpiredCertificates accepts expired certificates of the service and its nodes.
// Keys and names are still checked. Members need this option to renew expired
// certificates.
func WithExpiredCertificates() Option {
	return func(o *options) error {
		o.expired = true
		return nil
	}
}

// WithoutProxy connects to nodes directly. Without this option, the client uses the proxy in
// HTTPS_PROXY, except for the hosts in NO_PROXY.
func WithoutProxy() Option {
	return func(o *options) error {
		o.direct = true
		return nil
	}
}

// WithDialer opens connections with dial, for example through a tunnel. The client then uses no proxy.
// It makes the same checks of the nodes' certificates.
func WithDialer(dial func(ctx context.Context, network, address string) (net.Conn, error)) Option {
	return func(o *options) error {
		o.dial = dial
		return nil
	}
}

// WithTimeout sets a fixed time limit for one attempt of a request: the client then sends no
// probes. The default is DefaultTimeout, or GovernanceTimeout for governance messages, and a
// second more for each 50 kB of the request's body.
func WithTimeout(d time.Duration) Option {
	return func(o *options) error {
		if d <= 0 {
			return fmt.Errorf("timeout %v: want more than 0", d)
		}
		o.timeout, o.govTimeout = d, d
		return nil
	}
}

// WithRetries sets how often a request is repeated, 0 for never; the default
// is DefaultRetriesMax.
func WithRetries(retriesMax int) Option {
	return func(o *options) error {
		if retriesMax < 0 {
			return fmt.Errorf("%d retries: want 0 or more", retriesMax)
		}
		o.retriesMax = retriesMax
		return nil
	}
}

// Dial returns a client for the service at an https URL such as https://127.0.0.1:8000. It
// does not open a connection yet.
func Dial(rawURL string, opts ...Option) (*Client, error) {
	base, err := parseNode(rawURL)
	if err != nil {
		return nil, err
	}
	o, err := newOptions(opts)
	if err != nil {
		return nil, err
	}
	if o.needsConnect != "" {
		return nil, fmt.Errorf("the option %s has no effect on Dial: use Connect", o.needsConnect)
	}
	if o.service == nil {
		return nil, ErrNoServiceCertificate
	}
	c := o.client(base, o.serviceCert, o.pinned(o.service))
	c.prober = o.prober(o.service)
	return c, nil
}

// parseNode reads the URL of a node.
func parseNode(rawURL string) (*url.URL, error) {
	base, err := url.Parse(rawURL)
	if err != nil {
		return nil, fmt.Errorf("service URL: %w", err)
	}
	if base.Scheme != "https" || base.Host == "" {
		return nil, fmt.Errorf("service URL %q: %w", rawURL, ErrNotSecure)
	}
	if strings.Trim(base.Path, "/") != "" || base.RawQuery != "" || base.User != nil {
		return nil, fmt.Errorf("service URL %q: want scheme, host and port only", rawURL)
	}
	return &url.URL{Scheme: base.Scheme, Host: base.Host}, nil
}

func newOptions(opts []Option) (*options, error) {
	o := &options{
		timeout:       DefaultTimeout,
		govTimeout:    GovernanceTimeout,
		callTimeout:   DefaultCallTimeout,
		retriesMax:    DefaultRetriesMax,
		retryAfterMax: DefaultRetryAfterMax,
		release:       &releaseCheck{answered: make(chan struct{})},
	}
	for _, opt := range opts {
		if err := opt(o); err != nil {
			return nil, err
		}
	}
	return o, nil
}

// transport returns a transport with the proxy and the time limits of o.
func (o *options) transport(config *tls.Config) *http.Transport {
	web := transport.New(config)
	if web.DialContext = (transport.Dialer{Timeout: o.timeout}).DialContext; o.direct {
		web.DialContext = (&net.Dialer{Timeout: o.timeout}).DialContext
	}
	if o.dial != nil {
		web.DialContext = o.dial
	}
	web.TLSHandshakeTimeout = o.timeout
	web.DisableCompression = true
	web.MaxIdleConnsPerHost = 16
	web.IdleConnTimeout = 30 * time.Second
	return web
}

// pinned returns a transport that connects only to nodes of a service.
func (o *options) pinned(service *x509.Certificate) *http.Transport {
	config := transport.Pinned(service)
	config.Certificates = o.own
	web := o.transport(config)
	if o.expired {
		transport.IgnoreDates(web)
	}
	return web
}

func (o *options) client(base *url.URL, serviceCert []byte, web *http.Transport) *Client {
	return &Client{
		base:        base,
		serviceCert: serviceCert,
		http: &http.Client{
			Transport: web,
			// Redirects are handled in follow, because a POST must keep its body.
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
		token:         o.token,
		observer:      o.observer,
		release:       o.release,
		timeout:       o.timeout,
		govTimeout:    o.govTimeout,
		retriesMax:    o.retriesMax,
		retryAfterMax: o.retryAfterMax,
	}
}

// URL returns the address that was passed to Dial.
func (c *Client) URL() string { return c.base.String() }

// ServiceCertificate returns the PEM certificate that the client trusts.
func (c *Client) ServiceCertificate() []byte { return append([]byte{}, c.serviceCert...) }

// Close closes idle connections. Running requests continue.
func (c *Client) Close() { c.http.CloseIdleConnections() }
