package login

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/oauth2"

	"synod/internal/crypto/identity"
	"synod/internal/managed/api"
	"synod/internal/managed/armclient"
	"synod/internal/net/transport"
)

const (
	// issuerTimeout bounds one request to an issuer.
	issuerTimeout = 30 * time.Second
	// metadataMax bounds an issuer's metadata, in bytes.
	metadataMax = 1 << 20
	// scopesMax bounds the scopes that a server may ask for. A person must be able to read them all.
	scopesMax = 20
	// scopeOffline asks for a refresh token.
	scopeOffline = "offline_access"
)

// Issuer is an OpenID provider at which a person can sign in for one server.
type Issuer struct {
	unsigned Session // without tokens
	config   oauth2.Config
	web      *http.Client
	prompt   string
}

type metadata struct {
	Issuer        string   `json:"issuer"`
	Authorization string   `json:"authorization_endpoint"`
	Device        string   `json:"device_authorization_endpoint"`
	Exchange      string   `json:"token_endpoint"`
	Revocation    string   `json:"revocation_endpoint"`
	Scopes        []string `json:"scopes_supported"`
	EntraCloud    string   `json:"cloud_instance_name"`
}

// word matches a client's ID or secret, or a scope. A space would hide a further scope, or words of the server in a prompt.
var word = regexp.MustCompile(`^[!#-~]{1,200}$`)

// CheckOffer refuses what no honest server names. It sends no request.
func CheckOffer(offer api.Login) error {
	if !word.MatchString(offer.Issuer) || !isProtected(offer.Issuer, offer.Issuer) {
		return fmt.Errorf("the server names the issuer %.200q, which is no HTTPS address", offer.Issuer)
	}
	if !word.MatchString(offer.ClientID) {
		return fmt.Errorf("the server names the invalid client ID %.200q", offer.ClientID)
	}
	if offer.ClientSecret != "" && !word.MatchString(offer.ClientSecret) {
		return errors.New("the server names an invalid secret for the client: its operator must correct oidc.cliClientSecret")
	}
	if len(offer.Scopes) > scopesMax {
		return fmt.Errorf("the server asks for %d scopes, which are too many to show: its operator must correct oidc.scopes", len(offer.Scopes))
	}
	for _, scope := range offer.Scopes {
		// With a scope audience:server:client_id:NAME, Dex issues the ID token for another application.
		if !word.MatchString(scope) || strings.HasPrefix(scope, "audience:") {
			return fmt.Errorf("the server asks for the scope %.200q, which a sign-in does not need: its operator must correct oidc.scopes", scope)
		}
	}
	return nil
}

// isProtected reports whether others cannot read what is sent to an address. Only an issuer on this machine
// may do without TLS. An address with a user name is refused, because people would take that name for the host.
func isProtected(address, issuer string) bool {
	u, err := url.Parse(address)
	if err != nil || u.Host == "" || u.User != nil {
		return false
	}
	return u.Scheme == "https" || (u.Scheme == "http" && armclient.IsLoopback(address) && armclient.IsLoopback(issuer))
}

// Discover reads the metadata of the issuer that a server offers. authority is what the user has passed as the
// server's CA, PEM, or nil. The issuer's certificate must be from that CA or from one of the system's.
func Discover(ctx context.Context, server string, offer api.Login, authority []byte) (*Issuer, error) {
	err := CheckOffer(offer)
	if err != nil {
		return nil, err
	}
	s := Session{Server: armclient.Origin(server), Issuer: offer.Issuer, ClientID: offer.ClientID, ClientSecret: offer.ClientSecret, Authority: string(authority)}
	web, err := s.client()
	if err != nil {
		return nil, err
	}
	m, err := readMetadata(ctx, web, offer.Issuer)
	if err != nil {
		return nil, err
	}
	s.TokenURL, s.RevocationURL = m.Exchange, m.Revocation
	i := &Issuer{unsigned: s, web: web, config: s.config()}
	i.config.Endpoint.AuthURL, i.config.Endpoint.DeviceAuthURL = m.Authorization, m.Device
	i.config.Scopes = scopesFor(offer.Scopes, m.Scopes)
	// OpenID Connect Core §11 demands consent for a refresh token. Entra does not, and would ask for an
	// administrator's approval each time.
	i.prompt = "consent"
	if m.EntraCloud != "" {
		i.prompt = "select_account"
	}
	return i, nil
}

// DescribeScopes says what a sign-in asks for. The issuer gets no request before the user has confirmed it,
// so nobody knows yet whether it offers a refresh token.
func DescribeScopes(offer api.Login) string {
	text := strings.Join(scopesFor(offer.Scopes, nil), " ")
	if !slices.Contains(offer.Scopes, scopeOffline) {
		text += ", and " + scopeOffline + " (a lasting sign-in) if the issuer offers it"
	}
	return text
}

func scopesFor(offered, supported []string) []string {
	scopes := slices.Clone(offered)
	if !slices.Contains(scopes, "openid") {
		scopes = slices.Insert(scopes, 0, "openid")
	}
	if slices.Contains(supported, scopeOffline) && !slices.Contains(scopes, scopeOffline) {
		scopes = append(scopes, scopeOffline)
	}
	return scopes
}

func readMetadata(ctx context.Context, web *http.Client, issuer string) (*metadata, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSuffix(issuer, "/")+"/.well-known/openid-configuration", http.NoBody)
	if err != nil {
		return nil, err
	}
	resp, err := web.Do(r)
	if err != nil {
		return nil, issuerError(issuer, err)
	}
	defer resp.Body.Close()
	m := &metadata{}
	err = json.NewDecoder(io.LimitReader(resp.Body, metadataMax)).Decode(m)
	if err != nil || resp.StatusCode != http.StatusOK || m.Exchange == "" {
		return nil, fmt.Errorf("%s returns no metadata of an issuer (status %d): the server's operator must check oidc.issuer", r.URL, resp.StatusCode)
	}
	if m.Issuer != issuer {
		return nil, fmt.Errorf("the metadata of the issuer %s names another issuer, %.200q: the server's operator must correct oidc.issuer", issuer, m.Issuer)
	}
	for _, address := range []string{m.Authorization, m.Device, m.Exchange, m.Revocation} {
		if address != "" && !isProtected(address, issuer) {
			return nil, fmt.Errorf("the issuer %s names the endpoint %.200q, which is no HTTPS address", issuer, address)
		}
	}
	return m, nil
}

// client returns the HTTP client for a session's issuer.
func (s *Session) client() (*http.Client, error) {
	trust, err := armclient.TLS(withoutServerCAs([]byte(s.Authority)), true)
	if err != nil {
		return nil, err
	}
	web := transport.New(trust)
	web.DisableKeepAlives = true // requests are minutes apart
	// A redirect would take the credentials to another address.
	stay := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return &http.Client{Transport: web, Timeout: issuerTimeout, CheckRedirect: stay}, nil
}

// withoutServerCAs drops the CAs that managed services make for themselves. Such a CA can sign for any name,
// so whoever took its key from the server could pose as the issuer.
func withoutServerCAs(authority []byte) (others []byte) {
	for block, rest := pem.Decode(authority); block != nil; block, rest = pem.Decode(rest) {
		text := pem.EncodeToMemory(block)
		cert, err := identity.ParseCertPEM(text)
		if err == nil && !strings.HasPrefix(cert.Subject.CommonName, transport.ServerAuthorityName) {
			others = append(others, text...)
		}
	}
	return others
}
