package oidc

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"synod/internal/crypto/identity"
	"synod/internal/net/transport"
)

const (
	// Timeout limits the time to fetch the keys of one issuer.
	Timeout = 10 * time.Second
	// headerMax is the maximum size of a response's header, in bytes. It equals CCF's
	// default for requests.
	headerMax = 16 << 10
)

// Errors of Fetch.
var (
	// ErrNoResponse means that the issuer was not reached, or that its certificate was refused.
	ErrNoResponse = errors.New("no response of the token issuer")
	// ErrHeader means that a response began, but its header is too large or not HTTP.
	ErrHeader = errors.New("unreadable header from the token issuer")
	// ErrResponse means that the issuer sent an invalid response.
	ErrResponse = errors.New("invalid response of the token issuer")
)

// Keys are the signing keys that an issuer publishes.
type Keys struct {
	Set json.RawMessage // JSON web key set (RFC 7517 §5), unchecked
	// Issuer is the iss claim of the issuer's tokens according to its metadata, or "".
	Issuer string
}

// Fetch reads the issuer's metadata, and then the keys from the address that they name.
// bundle holds certificates in PEM. The server's certificate must be one of them, or be
// issued by one of them for the host name in the URL. CCF does not check the host name:
// there, any holder of a certificate from an authority in the bundle can respond for the
// issuer (CCF: src/node/jwt_key_auto_refresh.h). bodyMax is the maximum size of each of the
// two responses, in bytes.
func Fetch(ctx context.Context, issuer string, bundle []byte, bodyMax int64) (*Keys, error) {
	trusted, err := parseBundle(bundle)
	if err != nil {
		return nil, err
	}
	target, err := parseURL(strings.TrimRight(issuer, "/") + "/.well-known/openid-configuration")
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	body, err := get(ctx, target, trusted, bodyMax)
	if err != nil {
		return nil, err
	}
	next, name, err := parseMetadata(body)
	if err != nil {
		return nil, fmt.Errorf("%w: OpenID metadata: %s", ErrResponse, err)
	}
	if body, err = get(ctx, next, trusted, bodyMax); err != nil {
		return nil, err
	}
	if !json.Valid(body) {
		return nil, fmt.Errorf("%w: JWKS is not JSON", ErrResponse)
	}
	return &Keys{Set: body, Issuer: name}, nil
}

func parseBundle(bundle []byte) ([]*x509.Certificate, error) {
	var trusted []*x509.Certificate
	for _, der := range identity.CertsDER(bundle) {
		cert, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, fmt.Errorf("the CA certificate bundle: %w", err)
		}
		trusted = append(trusted, cert)
	}
	if len(trusted) == 0 {
		return nil, errors.New("the CA certificate bundle holds no certificate")
	}
	return trusted, nil
}

// parseURL accepts only URLs of servers with TLS.
func parseURL(text string) (*url.URL, error) {
	u, err := url.Parse(text)
	if err != nil {
		return nil, errors.New("not a URL") // the error of url.Parse would contain the URL
	}
	if u.Scheme != "https" || u.Hostname() == "" || u.User != nil {
		return nil, errors.New("not a URL of the form https://host/path")
	}
	return u, nil
}

// parseMetadata returns the needed values of a provider's metadata (OpenID Connect
// Discovery 1.0 §3).
func parseMetadata(body []byte) (keys *url.URL, issuer string, err error) {
	var metadata struct {
		JWKSURI string `json:"jwks_uri"`
		Issuer  string `json:"issuer"`
	}
	if err := json.Unmarshal(body, &metadata); err != nil {
		return nil, "", errors.New("not valid OpenID metadata")
	}
	if keys, err = parseURL(metadata.JWKSURI); err != nil {
		return nil, "", fmt.Errorf("jwks_uri: %w", err)
	}
	return keys, metadata.Issuer, nil
}

// get returns the body of a response with status 200. It does not follow redirects, because
// only members and the issuer's metadata may choose the source of keys.
func get(ctx context.Context, target *url.URL, trusted []*x509.Certificate, bodyMax int64) ([]byte, error) {
	web := transport.New(clientTLS(target.Hostname(), trusted))
	web.MaxResponseHeaderBytes, web.DisableKeepAlives = headerMax, true
	client := &http.Client{
		Transport:     web,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	var began atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotFirstResponseByte: func() { began.Store(true) }})
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, target.String(), nil)
	if err != nil {
		return nil, err
	}
	resp, err := client.Do(req)
	if err != nil && began.Load() {
		return nil, fmt.Errorf("%w: %w", ErrHeader, err)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoResponse, err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%w: status %d from %s", ErrResponse, resp.StatusCode, target.Host)
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, bodyMax+1))
	if err != nil {
		return nil, err
	}
	if int64(len(body)) > bodyMax {
		return nil, fmt.Errorf("%w: more than %d bytes from %s (jwt.key_refresh_max_response_size)", ErrResponse, bodyMax, target.Host)
	}
	return body, nil
}

func clientTLS(host string, trusted []*x509.Certificate) *tls.Config {
	return &tls.Config{
		MinVersion:         tls.VersionTLS12,
		ServerName:         host,
		InsecureSkipVerify: true, //nolint:gosec // VerifyConnection does more: a certificate may be named itself
		VerifyConnection: func(state tls.ConnectionState) error {
			return verifyServer(state.PeerCertificates, host, trusted, time.Now())
		},
	}
}

// verifyServer reports whether the trusted certificates confirm a server's certificate
// chain. If the server's own certificate is one of them, its name is not checked.
func verifyServer(chain []*x509.Certificate, host string, trusted []*x509.Certificate, now time.Time) error {
	leaf := chain[0]
	options := x509.VerifyOptions{DNSName: host, CurrentTime: now, Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool()}
	for _, cert := range trusted {
		if cert.Equal(leaf) {
			if now.Before(leaf.NotBefore) || now.After(leaf.NotAfter) {
				return errors.New("the issuer's certificate has expired or is not valid yet")
			}
			return nil
		}
		options.Roots.AddCert(cert)
	}
	for _, cert := range chain[1:] {
		options.Intermediates.AddCert(cert)
	}
	_, err := leaf.Verify(options)
	return err
}
