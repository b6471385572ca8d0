package notify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/wneessen/go-mail/smtp"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"synod/internal/base/redact"
)

// OAuth gets the access tokens with which Mail.User signs in at the mail server (XOAUTH2).
type OAuth struct {
	redact.Struct

	TokenURL     string
	ClientID     string
	ClientSecret string
	Scope        string
	// RefreshToken is a user's consent. Without one, the client asks in its own name.
	RefreshToken string
}

func (m *Mail) checkOAuth() error {
	o := m.OAuth
	if o == nil {
		return nil
	}
	switch u, err := url.Parse(o.TokenURL); {
	case err != nil || u.Scheme != "https" || u.Host == "":
		return errors.New("email.oauth.tokenUrl must begin with https:// and a host")
	case o.ClientID == "" || o.ClientSecret == "":
		return errors.New("email.oauth needs clientId and clientSecretFile")
	case m.Password != "":
		return errors.New("email has both passwordFile and oauth: remove one")
	case m.Security == securityNone:
		return errors.New("email.oauth needs an encrypted connection: use starttls or tls")
	}
	return nil
}

// token returns a new access token. E-mails are too rare to keep one.
func (o *OAuth) token(ctx context.Context, g Guard) (string, error) {
	config := clientcredentials.Config{
		TokenURL: o.TokenURL, ClientID: o.ClientID, ClientSecret: o.ClientSecret, Scopes: strings.Fields(o.Scope), AuthStyle: oauth2.AuthStyleInParams,
	}
	if o.RefreshToken != "" { // oauth2.Config would leave out the scope
		config.EndpointParams = url.Values{"grant_type": {"refresh_token"}, "refresh_token": {o.RefreshToken}}
	}
	web := &http.Client{Transport: guarded{g}, CheckRedirect: noRedirect}
	token, err := config.Token(context.WithValue(ctx, oauth2.HTTPClient, web))
	if refusal, ok := errors.AsType[*oauth2.RetrieveError](err); ok { // its text can quote the request
		return "", fmt.Errorf("got no access token: status %d%s. Check notifications.email.oauth, and whether its secret has expired",
			refusal.Response.StatusCode, errorCode(refusal.ErrorCode))
	}
	if at, ok := errors.AsType[*url.Error](err); ok { // the URL may have a secret
		err = at.Err
	}
	if err != nil {
		return "", fmt.Errorf("get an access token from notifications.email.oauth.tokenUrl: %w", err)
	}
	return token.AccessToken, nil
}

// guarded is Guard.do as an http.RoundTripper.
type guarded struct{ Guard }

func (g guarded) RoundTrip(req *http.Request) (*http.Response, error) { return g.do(req) }

// signIn authenticates with a mechanism that the server offers.
func (m *Mail) signIn(ctx context.Context, g Guard, c *smtp.Client, host string) error {
	_, list := c.Extension("AUTH")
	offered := strings.Fields(strings.ToUpper(list))
	_, encrypted := c.TLSConnectionState()
	var auth smtp.Auth
	switch {
	case !encrypted && (m.OAuth != nil || m.Password != ""): // the library sends a token on any connection
		return errors.New("the connection is not encrypted: use starttls or tls")
	case m.OAuth != nil && slices.Contains(offered, "XOAUTH2"):
		token, err := m.OAuth.token(ctx, g)
		if err != nil {
			return err
		}
		auth = smtp.XOAuth2Auth(m.mailbox(), token)
	case m.OAuth != nil:
		return fmt.Errorf("the server offers no sign-in with OAuth (XOAUTH2), only %.100q: use a password", list)
	case m.User == "":
		return nil
	case slices.Contains(offered, "PLAIN") || len(offered) == 0:
		auth = smtp.PlainAuth("", m.User, m.Password, host, false)
	case slices.Contains(offered, "LOGIN"):
		auth = smtp.LoginAuth(m.User, m.Password, host, false)
	default:
		return fmt.Errorf("the server offers no sign-in with a password (PLAIN or LOGIN), only %.100q. For XOAUTH2, set notifications.email.oauth in the server's configuration", list)
	}
	if err := c.Auth(auth); err != nil {
		return fmt.Errorf("sign in as %s: %w", m.mailbox(), err)
	}
	return nil
}

// mailbox returns the name that signs in.
func (m *Mail) mailbox() string {
	return cmp.Or(m.User, m.From)
}
