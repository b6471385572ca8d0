package notify

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/smtp"
	"net/url"
	"slices"
	"strings"

	"synod/internal/base/redact"
)

// tokenResponseMax bounds the response of a token endpoint, in bytes.
const tokenResponseMax = 64 << 10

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
	form := url.Values{"grant_type": {"client_credentials"}, "client_id": {o.ClientID}, "client_secret": {o.ClientSecret}}
	if o.RefreshToken != "" {
		form.Set("grant_type", "refresh_token")
		form.Set("refresh_token", o.RefreshToken)
	}
	if o.Scope != "" {
		form.Set("scope", o.Scope)
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, o.TokenURL, strings.NewReader(form.Encode()))
	if err != nil {
		return "", err
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	resp, err := g.do(req)
	if err != nil {
		return "", fmt.Errorf("get an access token from %s: %w", req.URL.Host, err)
	}
	defer resp.Body.Close()
	var out struct {
		Token string `json:"access_token"`
		Error string `json:"error"` // the description can quote the request
	}
	if err := json.NewDecoder(io.LimitReader(resp.Body, tokenResponseMax)).Decode(&out); err != nil || resp.StatusCode != http.StatusOK || out.Token == "" {
		return "", fmt.Errorf("%s gave no access token: status %d%s. Check notifications.email.oauth, and whether its secret has expired", req.URL.Host, resp.StatusCode, errorCode(out.Error))
	}
	return out.Token, nil
}

// signIn authenticates with a mechanism that the server offers.
func (m *Mail) signIn(ctx context.Context, g Guard, c *smtp.Client, host string) error {
	_, list := c.Extension("AUTH")
	offered := strings.Fields(strings.ToUpper(list))
	var auth smtp.Auth
	switch {
	case m.OAuth != nil && slices.Contains(offered, "XOAUTH2"):
		token, err := m.OAuth.token(ctx, g)
		if err != nil {
			return err
		}
		// A server that refuses the token sends a challenge, and its reason after an empty response.
		auth = &sasl{name: "XOAUTH2", initial: []byte("user=" + m.mailbox() + "\x01auth=Bearer " + token + "\x01\x01"), responses: []string{""}}
	case m.OAuth != nil:
		return fmt.Errorf("the server offers no sign-in with OAuth (XOAUTH2), only %.100q: use a password", list)
	case m.User == "":
		return nil
	case slices.Contains(offered, "PLAIN") || len(offered) == 0:
		auth = smtp.PlainAuth("", m.User, m.Password, host)
	case slices.Contains(offered, "LOGIN"):
		auth = &sasl{name: "LOGIN", responses: []string{m.User, m.Password}}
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

// sasl is a mechanism whose responses do not depend on the text of the server's challenges.
type sasl struct {
	redact.Struct

	name      string
	initial   []byte
	responses []string
}

// Start implements smtp.Auth.
func (s *sasl) Start(server *smtp.ServerInfo) (string, []byte, error) {
	if !server.TLS {
		return "", nil, errors.New("the connection is not encrypted: use starttls or tls")
	}
	return s.name, s.initial, nil
}

// Next implements smtp.Auth.
func (s *sasl) Next(_ []byte, more bool) ([]byte, error) {
	if !more {
		return nil, nil
	}
	if len(s.responses) == 0 {
		return nil, fmt.Errorf("the server sent more challenges than %s has", s.name)
	}
	next := append([]byte{}, s.responses[0]...) // nil would end the exchange
	s.responses = s.responses[1:]
	return next, nil
}
