package azure

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"synod/internal/base/redact"
	"synod/internal/managed/model"
)

// Principal is an authenticated caller.
type Principal struct {
	// Name is the name in role assignments and in the audit log: token (the static token),
	// oidc:ISSUER#SUBJECT or cert:NAME.
	Name string
	// Others are further names to which roles can be assigned: email:ADDRESS, if the issuer has
	// verified the address, group:NAME for each group in the token, and oidc:ISSUER#OBJECT-ID at Entra.
	Others []string
	// Kind is User or Application, as in ARM.
	Kind string
	// Via describes the credentials of the caller, for messages.
	Via string

	all   bool               // may do everything, because the static token is in the server's own data directory
	token *model.AccessToken // limits the roles; nil without an access token
	needs string             // the value of api.HeaderRole, which the caller has chosen; only for messages
}

func (p Principal) names() []string { return append([]string{p.Name}, p.Others...) }

// AuthConfig lists the accepted credentials. With none configured, every request is rejected,
// except those with a client certificate that TLS has verified.
type AuthConfig struct {
	redact.Struct

	// Token is the static token. Its holder may do everything. "" means that there is none.
	Token string
	// Issuer is the address of an OpenID Connect provider, or "".
	Issuer string
	// Audience is the audience that the tokens of the issuer must have.
	Audience string
	// GroupsClaim is the claim with the caller's groups. The default is "groups".
	GroupsClaim string
	// SignIn has the settings for signing in at the issuer with a browser.
	SignIn SignIn
	// CLIClientID is the public client of synod login at the issuer, if it is not that of SignIn.
	CLIClientID string
	// CLIClientSecret is what the issuer demands as that client's secret, or "". Everybody may read it.
	CLIClientSecret string
	// ClientCertificates says that TLS asks clients for a certificate.
	ClientCertificates bool
	// Client fetches the keys of the issuer. nil stands for the default client.
	Client *http.Client
	// Serves reports whether the server's certificate is valid for a host. nil accepts any host.
	Serves func(host string) bool
	Now    func() time.Time
}

// Auth authenticates callers. TLS has already verified client certificates: see
// credentials.ServerTLS.
type Auth struct {
	redact.Struct

	config AuthConfig
	token  [sha256.Size]byte
	issuer *issuer
}

// NewAuth returns an Auth. It sends no request to the issuer: the first token does. So the server
// can start while the issuer is down.
func NewAuth(c AuthConfig) (*Auth, error) {
	a := &Auth{config: c, token: sha256.Sum256([]byte(c.Token))}
	if c.Issuer != "" {
		if c.Audience == "" {
			return nil, errors.New("oidc.audience is missing: set it to the client ID of this server at the issuer. Without it, the server would accept tokens for other applications")
		}
		err := c.checkCLISecret()
		if err != nil {
			return nil, err
		}
		c.GroupsClaim = cmp.Or(c.GroupsClaim, "groups")
		a.issuer = &issuer{config: c}
	}
	return a, nil
}

// authenticate returns the sender of a request, or an *Error with status 401, 403 or 503. If a page
// of another site sent the request, it returns both the error and the owner of the client
// certificate.
func (s *Server) authenticate(r *http.Request) (Principal, error) {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	switch {
	case strings.EqualFold(scheme, "Bearer"):
		return s.Token(r.Context(), strings.TrimSpace(token))
	case scheme != "":
		return Principal{}, errorf(http.StatusUnauthorized, CodeAuthenticationFailed, "Authorization", "Unsupported authentication scheme. Use: Authorization: Bearer TOKEN.")
	case r.TLS != nil && len(r.TLS.VerifiedChains) > 0:
		cert := r.TLS.VerifiedChains[0][0]
		name := cert.Subject.CommonName
		if name == "" || strings.ContainsAny(name, " \t\r\n") {
			return Principal{}, errorf(http.StatusUnauthorized, CodeAuthenticationFailed, "", "The client certificate has no common name, or one with spaces. Use a certificate with a common name without spaces: roles are assigned to this name.")
		}
		return Principal{Name: "cert:" + name, Kind: "Application", Via: "a client certificate of " + cert.Issuer.String()}, s.Auth.checkSite(r)
	default:
		return Principal{}, errorf(http.StatusUnauthorized, CodeAuthenticationFailed, "Authorization",
			"Authentication failed. The 'Authorization' header is missing.")
	}
}

func (a *Auth) bearer(ctx context.Context, token string) (Principal, error) {
	sum := sha256.Sum256([]byte(token))
	if a.config.Token != "" && subtle.ConstantTimeCompare(sum[:], a.token[:]) == 1 {
		return Principal{Name: "token", Kind: "User", Via: "the server's static token", all: true}, nil
	}
	if a.issuer == nil {
		return Principal{}, errorf(http.StatusUnauthorized, CodeInvalidToken, "Authorization", "The access token is invalid: it is not the server's static token, and no issuer is configured.")
	}
	return a.issuer.verify(ctx, token)
}

// challenge returns the header WWW-Authenticate of a 401: the issuer of tokens, and their audience.
func (s *Server) challenge(c *call) string {
	authority, resource := c.link(""), c.link("")
	if a := s.Auth.config; a.Issuer != "" {
		authority, resource = a.Issuer, a.Audience
	}
	return fmt.Sprintf("Bearer authorization_uri=%q, resource=%q, error=\"invalid_token\"", authority, resource)
}
