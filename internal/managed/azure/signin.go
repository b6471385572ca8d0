package azure

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"

	"synod/internal/base/redact"
)

// SignIn has the settings with which browsers sign in at the issuer, by the authorization code flow
// with PKCE.
type SignIn struct {
	redact.Struct

	// ClientID is the server's ID at the issuer. "" means that browsers cannot sign in there.
	ClientID string
	// Secret is the client's secret, or "" for a public client.
	Secret string
	// Name is the issuer's name for people. The default is its host name.
	Name string
	// Scopes are the requested scopes. The default is openid, profile and email.
	Scopes []string
}

func (s SignIn) scopes() []string {
	if len(s.Scopes) == 0 {
		return []string{oidc.ScopeOpenID, "profile", "email"}
	}
	return s.Scopes
}

// endpoints is the part of the issuer's metadata that signing in needs.
type endpoints struct {
	Authorization string   `json:"authorization_endpoint"`
	Exchange      string   `json:"token_endpoint"`
	UserInfo      string   `json:"userinfo_endpoint"`
	Methods       []string `json:"token_endpoint_auth_methods_supported"`
	Prompts       []string `json:"prompt_values_supported"`
}

// Attempt is one attempt to sign in at the issuer. The browser keeps it, sealed, until it returns.
type Attempt struct {
	State    string `json:"s"`
	Nonce    string `json:"n"`
	Verifier string `json:"v"` // of PKCE
	Redirect string `json:"r"` // the portal's page to which the issuer sends the browser back
	Another  bool   `json:"-"` // the person wants another account than the one that the issuer remembers
}

// IssuerName returns the name of the issuer at which browsers can sign in, or "".
func (s *Server) IssuerName() string {
	c := s.Auth.config
	if c.Issuer == "" || c.SignIn.ClientID == "" {
		return ""
	}
	if c.SignIn.Name != "" {
		return c.SignIn.Name
	}
	u, err := url.Parse(c.Issuer)
	if err != nil {
		return c.Issuer
	}
	return u.Host
}

// SignInAddress returns the issuer's page for an attempt.
func (s *Server) SignInAddress(ctx context.Context, a Attempt) (string, error) {
	if s.IssuerName() == "" {
		return "", errorf(http.StatusNotFound, CodeNotFound, "", "This server has no issuer at which browsers can sign in. Set oidc.clientId in its configuration.")
	}
	i := s.Auth.issuer
	if _, err := i.ready(ctx); err != nil {
		return "", err
	}
	to, err := url.Parse(i.at.Authorization)
	if err != nil || i.at.Authorization == "" {
		return "", offline("The issuer %s has no address at which people can sign in.", i.config.Issuer)
	}
	scopes := i.config.SignIn.scopes()
	sum := sha256.Sum256([]byte(a.Verifier))
	q := to.Query()
	for name, value := range map[string]string{
		"response_type": "code", "client_id": i.config.SignIn.ClientID, "redirect_uri": a.Redirect, "scope": strings.Join(scopes, " "),
		"state": a.State, "nonce": a.Nonce, "code_challenge": base64.RawURLEncoding.EncodeToString(sum[:]), "code_challenge_method": "S256",
	} {
		q.Set(name, value)
	}
	if a.Another {
		q.Set("prompt", promptForAccount(i.config.Issuer, i.at.Prompts))
	}
	to.RawQuery = q.Encode()
	return to.String(), nil
}

// promptForAccount returns the prompt with which an issuer lets a person change the account. Many issuers ignore
// or refuse select_account, whereas OpenID Connect obliges them to support login. Google documents only
// select_account, without listing it in its metadata.
func promptForAccount(issuer string, supported []string) string {
	if slices.Contains(supported, "select_account") || issuer == "https://accounts.google.com" {
		return "select_account"
	}
	return "login"
}

// Returned exchanges the code with which the issuer has sent a browser back. It returns the user and
// the user's name for people.
func (s *Server) Returned(ctx context.Context, a Attempt, code string) (Principal, string, error) {
	refused := errorf(http.StatusUnauthorized, CodeInvalidToken, "", "%s did not confirm the sign-in. Try again.", s.IssuerName())
	i := s.Auth.issuer
	if s.IssuerName() == "" {
		return Principal{}, "", refused
	}
	if _, err := i.ready(ctx); err != nil {
		return Principal{}, "", err
	}
	raw, access, err := i.exchange(ctx, s.Log, a, code)
	if err != nil {
		return Principal{}, "", err
	}
	ctx, unjudged := withUnjudged(ctx)
	verified, err := i.signIn.Verify(ctx, raw)
	if *unjudged {
		return Principal{}, "", offline("The issuer %s does not return its keys, so you cannot sign in. Retry later.", i.config.Issuer)
	}
	if err != nil || a.Nonce == "" || verified.Nonce != a.Nonce {
		return Principal{}, "", refused
	}
	var all claims
	if verified.Claims(&all) != nil {
		return Principal{}, "", refused
	}
	if err := i.complete(ctx, all, access); err != nil {
		s.Log.WarnContext(ctx, "failed to get a user's groups and e-mail address from the issuer; only those of the ID token count", "err", err.Error())
	}
	p, ok := all.principal(s.IssuerName(), i.config.GroupsClaim)
	if !ok {
		return Principal{}, "", refused
	}
	return p, cmp.Or(all.text("name"), all.text("preferred_username"), all.text("email")), nil
}

// complete adds what an ID token lacks from the UserInfo endpoint. OpenID Connect lets an issuer tell
// groups and addresses only there, and Okta does. Entra has no more there than in the token.
func (i *issuer) complete(ctx context.Context, all claims, accessToken string) error {
	_, judged := all["email_verified"]
	if i.at.UserInfo == "" || accessToken == "" || all.ofEntra() || judged && all.at(i.config.GroupsClaim) != nil {
		return nil
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, i.at.UserInfo, http.NoBody)
	if err != nil {
		return err
	}
	r.Header.Set("Authorization", "Bearer "+accessToken)
	var info claims
	switch status, err := i.call(r, &info); {
	case status == 0:
		return err
	case err != nil || status != http.StatusOK:
		return fmt.Errorf("the UserInfo endpoint responded with status %d, or not with JSON", status)
	case info.text("sub") != all.text("sub"):
		return errors.New("the UserInfo endpoint responded for another subject")
	}
	if !judged && info.holds("email_verified") { // the two claims belong together
		all["email"], all["email_verified"] = info["email"], true
	}
	if name := i.config.GroupsClaim; all.at(name) == nil {
		all[name] = info.at(name)
	}
	return nil
}

// call sends a request with credentials to the issuer, and decodes its response. The status is 0 if
// there is none.
func (i *issuer) call(r *http.Request, out any) (status int, err error) {
	r.Header.Set("Accept", "application/json")
	// A redirect would take the credentials to another address.
	client := http.Client{Timeout: issuerTimeout, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	if own := i.config.Client; own != nil {
		client.Transport = own.Transport
	}
	resp, err := client.Do(r)
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	return resp.StatusCode, json.NewDecoder(io.LimitReader(resp.Body, issuerResponseMax)).Decode(out)
}

// oauthError matches the error codes of OAuth, and no token.
var oauthError = regexp.MustCompile(`^[a-z_]{1,40}$`)

// exchange returns the tokens for a code, or an *Error. Of the issuer's response, which may contain
// tokens, errors and the log have only the error code.
func (i *issuer) exchange(ctx context.Context, log *slog.Logger, a Attempt, code string) (idToken, accessToken string, err error) {
	c := i.config.SignIn
	form := url.Values{"grant_type": {"authorization_code"}, "code": {code}, "redirect_uri": {a.Redirect}, "code_verifier": {a.Verifier}}
	basic := c.Secret != "" && (len(i.at.Methods) == 0 || slices.Contains(i.at.Methods, "client_secret_basic"))
	if !basic { // Okta refuses a client ID in both places
		form.Set("client_id", c.ClientID)
		if c.Secret != "" {
			form.Set("client_secret", c.Secret)
		}
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, i.at.Exchange, strings.NewReader(form.Encode()))
	if err != nil {
		return "", "", offline("The issuer %s has no address for tokens.", i.config.Issuer)
	}
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if basic {
		r.SetBasicAuth(url.QueryEscape(c.ClientID), url.QueryEscape(c.Secret))
	}
	var out struct {
		IDToken     string `json:"id_token"`
		AccessToken string `json:"access_token"`
		Error       string `json:"error"`
	}
	status, err := i.call(r, &out)
	if err == nil && status == http.StatusOK && out.IDToken != "" && len(out.IDToken) <= tokenMax {
		return out.IDToken, out.AccessToken, nil
	}
	if status == 0 {
		return "", "", offline("The issuer %s does not respond. Retry later.", i.config.Issuer)
	}
	if !oauthError.MatchString(out.Error) {
		out.Error = ""
	}
	log.WarnContext(ctx, "issuer gave no ID token for a sign-in", "issuer", i.config.Issuer, "status", status, "code", out.Error)
	switch {
	case out.Error == "invalid_client" || out.Error == "unauthorized_client":
		err = offline("The issuer %s does not accept this server's client ID or secret. Correct oidc.clientId and oidc.clientSecretFile in its configuration.", i.config.Issuer)
	case status >= http.StatusInternalServerError:
		err = offline("The issuer %s failed. Retry later.", i.config.Issuer)
	case out.Error != "" && out.Error != "invalid_grant":
		err = errorf(http.StatusUnauthorized, CodeInvalidToken, "", "The issuer %s refused the sign-in with the error %s. Check how this server is registered there. The issuer's log has the reason.", i.config.Issuer, out.Error)
	default:
		err = errorf(http.StatusUnauthorized, CodeInvalidToken, "", "The sign-in was not completed: its code is invalid, too old, or was used before. Try again.")
	}
	return "", "", err
}

// Certificate returns the owner of the client certificate of a request, and when the certificate
// expires.
func (s *Server) Certificate(r *http.Request) (Principal, time.Time, error) {
	if r.TLS == nil || len(r.TLS.VerifiedChains) == 0 {
		return Principal{}, time.Time{}, errorf(http.StatusUnauthorized, CodeAuthenticationFailed, "", "Your browser sent no client certificate that this server accepts.")
	}
	plain := r.Clone(r.Context())
	plain.Header.Del("Authorization")
	p, err := s.authenticate(plain)
	return p, r.TLS.VerifiedChains[0][0].NotAfter, err
}
