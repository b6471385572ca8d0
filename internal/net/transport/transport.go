package transport

import (
	"crypto/tls"
	"errors"
	"net/http"
	"time"
)

const (
	// handshakeMax bounds a TLS handshake.
	handshakeMax = 10 * time.Second
	// idleMax is how long a connection is kept that nobody uses.
	idleMax = time.Minute
	// quietMax is how long an HTTP/2 connection may say nothing while a response is
	// waited for before it is asked for a sign of life, and then until it is given up:
	// many requests share it, also later ones.
	quietMax = 10 * time.Second
)

// New returns a transport that offers both protocols (RFC 7301). It uses a copy of config,
// which is in TLSClientConfig, and a Dialer. Callers may change the transport before the first use.
func New(config *tls.Config) *http.Transport {
	web := Direct(config)
	web.DialContext = Dialer{}.DialContext
	return web
}

// Direct is New without a proxy, for connections within a service. Its nodes must reach each other
// anyway, and their addresses change too often for NO_PROXY.
func Direct(config *tls.Config) *http.Transport {
	config = config.Clone()
	config.NextProtos = []string{"h2", "http/1.1"}
	return &http.Transport{
		TLSClientConfig:     config,
		ForceAttemptHTTP2:   true, // net/http would leave it out because of the configuration
		HTTP2:               &http.HTTP2Config{SendPingTimeout: quietMax, PingTimeout: quietMax},
		TLSHandshakeTimeout: handshakeMax,
		IdleConnTimeout:     idleMax,
	}
}

// KeepTLS is a CheckRedirect for http.Client. Without it, a redirect to http:// leaves the checks of the TLS configuration behind.
func KeepTLS(req *http.Request, via []*http.Request) error {
	if req.URL.Scheme != "https" {
		return errors.New("the server redirects to an address without TLS")
	}
	if len(via) >= 10 { // as net/http does
		return errors.New("the server redirects in a loop")
	}
	return nil
}
