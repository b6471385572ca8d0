package azure

import (
	"context"
	"crypto/tls"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"

	"synod/internal/managed/api"
)

// Limits for tokens and for requests to an issuer.
const (
	// tokenMax bounds a bearer token, in bytes.
	tokenMax = 16 << 10
	// groupsMax bounds the groups of a token. Further ones are ignored.
	groupsMax = 200
	// discoveryInterval is the time between two attempts to reach an issuer.
	discoveryInterval = 2 * time.Second
	// issuerTimeout bounds one request to an issuer.
	issuerTimeout = 10 * time.Second
	// redirectsMax bounds the redirects of one request.
	redirectsMax = 10
	// keysInterval is the minimum time between two requests for an issuer's keys. Without it, each
	// invalid token would cause a request.
	keysInterval = 5 * time.Second
	// issuerResponseMax bounds an issuer's response, in bytes.
	issuerResponseMax = 1 << 20
)

// issuer verifies tokens of an OpenID Connect provider.
type issuer struct {
	config AuthConfig

	mu        sync.Mutex
	verifier  *oidc.IDTokenVerifier // guarded by mu; nil until the provider has responded
	asked     time.Time             // guarded by mu
	calls     string                // guarded by mu; the issuer's name in its metadata, if it differs from the configured one
	untrusted bool                  // guarded by mu; the certificate of the issuer did not verify

	// The following are set before verifier, and then stay.
	signIn *oidc.IDTokenVerifier // of tokens for this server as a client
	cli    *oidc.IDTokenVerifier // of the ID tokens of synod login; nil if it has no client
	at     endpoints
}

// ready returns the verifier. If there is none yet, it first requests the metadata of the issuer,
// at most once in discoveryInterval.
func (i *issuer) ready(ctx context.Context) (*oidc.IDTokenVerifier, error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.verifier == nil && i.config.Now().Sub(i.asked) >= discoveryInterval {
		i.asked = i.config.Now()
		i.discover(ctx)
	}
	switch {
	case i.verifier != nil:
		return i.verifier, nil
	case i.untrusted:
		return nil, offline("The server cannot verify the certificate of the issuer %s. If it is from a private CA, set oidc.ca in the server's configuration.", i.config.Issuer)
	case i.calls != "":
		return nil, offline("The metadata of the issuer %s names another issuer, %s. Correct oidc.issuer in the server's configuration.", i.config.Issuer, i.calls)
	}
	return nil, offline("The issuer %s does not respond, so its tokens cannot be verified. Retry later.", i.config.Issuer)
}

func offline(format string, args ...any) error {
	return errorf(http.StatusServiceUnavailable, CodeAuthenticationOffline, "", format, args...)
}

// discover requests the metadata of the issuer, and sets the verifier if the response is valid.
func (i *issuer) discover(ctx context.Context) {
	responses := &rateLimited{next: http.DefaultTransport, now: i.config.Now}
	if own := i.config.Client; own != nil && own.Transport != nil {
		responses.next = own.Transport
	}
	// The key set keeps this context for later requests.
	ctx = oidc.ClientContext(context.WithoutCancel(ctx), &http.Client{Timeout: issuerTimeout, Transport: responses, CheckRedirect: checkRedirect})
	provider, err := oidc.NewProvider(ctx, i.config.Issuer)
	i.untrusted = errors.As(err, new(*tls.CertificateVerificationError))
	var other *oidc.IssuerMismatchError
	if i.calls = ""; errors.As(err, &other) {
		i.calls = other.Discovered
	}
	if err != nil {
		return
	}
	var metadata struct {
		Keys       string   `json:"jwks_uri"`
		Algorithms []string `json:"id_token_signing_alg_values_supported"`
	}
	if provider.Claims(&metadata) != nil {
		return
	}
	if provider.Claims(&i.at) != nil {
		return
	}
	keys := &issuerKeys{newKeySet: func() *oidc.RemoteKeySet { return oidc.NewRemoteKeySet(ctx, metadata.Keys) }, responses: responses}
	algorithms := slices.DeleteFunc(metadata.Algorithms, func(a string) bool { return !slices.Contains(api.TokenAlgorithms(), a) })
	verifier := func(audience string) *oidc.IDTokenVerifier {
		return oidc.NewVerifier(i.config.Issuer, keys, &oidc.Config{ClientID: audience, Now: i.config.Now, SupportedSigningAlgs: algorithms})
	}
	if id := i.config.SignIn.ClientID; id != "" {
		i.signIn = verifier(id)
	}
	if id := i.config.cliClient(); id != "" {
		i.cli = verifier(id)
	}
	i.verifier = verifier(i.config.Audience)
}

// checkRedirect allows up to redirectsMax redirects.
func checkRedirect(_ *http.Request, via []*http.Request) error {
	if len(via) >= redirectsMax {
		return errIssuerDown
	}
	return nil
}

func (i *issuer) verify(ctx context.Context, token string) (Principal, error) {
	refused := errorf(http.StatusUnauthorized, CodeInvalidToken, "Authorization",
		"The access token is invalid: it must be an unexpired token of %s for the audience %s.", i.config.Issuer, i.config.Audience)
	if len(token) > tokenMax || strings.Count(token, ".") != 2 {
		return Principal{}, refused
	}
	verifier, err := i.ready(ctx)
	if err != nil {
		return Principal{}, err
	}
	ctx, unjudged := withUnjudged(ctx)
	verified, err := verifier.Verify(ctx, token)
	isOfCLI := err != nil && i.cli != nil && !*unjudged
	if isOfCLI {
		verified, err = i.cli.Verify(ctx, token)
	}
	if *unjudged {
		return Principal{}, offline("The issuer %s does not return its keys, so this token cannot be verified. Retry later.", i.config.Issuer)
	}
	if err != nil {
		return Principal{}, refused // the library's error may contain parts of the token
	}
	var all claims
	if verified.Claims(&all) != nil {
		return Principal{}, refused
	}
	// Another application's token can have the command line's client among its audiences, as at Keycloak.
	party := all.text("azp")
	if isOfCLI && party != "" && party != i.config.cliClient() {
		return Principal{}, refused
	}
	p, ok := all.principal("a token of "+verified.Issuer, i.config.GroupsClaim)
	if !ok {
		return Principal{}, refused
	}
	return p, nil
}
