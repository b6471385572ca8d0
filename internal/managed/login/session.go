package login

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"synod/internal/base/hint"
	"synod/internal/base/redact"
	"synod/internal/managed/api"
)

// renewalMargin is how long before its end a token is renewed, so that it does not expire on its way.
const renewalMargin = time.Minute

// Session is a person's sign-in for one server.
type Session struct {
	redact.Struct

	Server        string `json:"server"` // as armclient.Origin spells it
	Issuer        string `json:"issuer"`
	ClientID      string `json:"client_id"`
	ClientSecret  string `json:"client_secret,omitempty"` // public: see api.Login
	TokenURL      string `json:"token_url"`
	RevocationURL string `json:"revocation_url,omitempty"`
	Authority     string `json:"server_ca,omitempty"` // PEM

	Name         string    `json:"name"` // of the person, for messages
	IDToken      string    `json:"id_token"`
	RefreshToken string    `json:"refresh_token,omitempty"`
	RenewAt      time.Time `json:"renew_at"`
	Expires      time.Time `json:"expires"` // of IDToken, by this machine's clock
}

func (s *Session) config() oauth2.Config {
	// Without a style, the library would send each failed request twice.
	endpoint := oauth2.Endpoint{TokenURL: s.TokenURL, AuthStyle: oauth2.AuthStyleInParams}
	return oauth2.Config{ClientID: s.ClientID, ClientSecret: s.ClientSecret, Endpoint: endpoint}
}

// using makes the library send its requests with a client.
func using(ctx context.Context, web *http.Client) context.Context {
	return context.WithValue(ctx, oauth2.HTTPClient, web)
}

// session returns the session for the result of a request for tokens.
func (i *Issuer) session(ctx context.Context, token *oauth2.Token, nonce string, failed error) (*Session, error) {
	s := i.unsigned
	if failed != nil {
		return nil, issuerError(s.Issuer, failed)
	}
	s.RefreshToken = token.RefreshToken
	err := s.takeIDToken(ctx, token, nonce)
	if err != nil {
		return nil, err
	}
	return &s, nil
}

// takeIDToken keeps the ID token of a response, if it is for this session's client and has the nonce, unless that is "".
func (s *Session) takeIDToken(ctx context.Context, token *oauth2.Token, nonce string) error {
	text, _ := token.Extra("id_token").(string)
	if text == "" {
		return fmt.Errorf("the issuer %s has sent no ID token: its administrator must allow the client %s the scope openid", s.Issuer, s.ClientID)
	}
	// TLS has authenticated the issuer (OpenID Connect Core §3.1.3.7). This machine's clock may be wrong.
	reader := oidc.NewVerifier(s.Issuer, nil, &oidc.Config{ClientID: s.ClientID, InsecureSkipSignatureCheck: true, SkipExpiryCheck: true, SupportedSigningAlgs: api.TokenAlgorithms()})
	id, err := reader.Verify(ctx, text)
	if err != nil || (nonce != "" && id.Nonce != nonce) { // the library's error may contain parts of the token
		return fmt.Errorf("the issuer %s has sent an ID token that is invalid, or for another sign-in or client than %s", s.Issuer, s.ClientID)
	}
	var person struct {
		Email string `json:"email"`
		Name  string `json:"preferred_username"`
	}
	_ = id.Claims(&person) // the subject will do
	life := lifeOf(id)
	s.IDToken, s.Name = text, cmp.Or(person.Email, person.Name, id.Subject)
	s.Expires = time.Now().Add(life)
	s.RenewAt = s.Expires.Add(-min(renewalMargin, life/2))
	return nil
}

// lifeOf returns how long a token lasts that has just arrived. Neither of its two times is enough: Entra dates
// the start five minutes back, and this machine's clock may be wrong about the end.
func lifeOf(id *oidc.IDToken) time.Duration {
	whole, left := id.Expiry.Sub(id.IssuedAt), time.Until(id.Expiry)
	if left <= 0 && !id.IssuedAt.IsZero() { // this machine's clock is far ahead
		return whole
	}
	return min(whole, left)
}

// renew gets a new ID token. Even after an error, the session may have a new refresh token.
func (s *Session) renew(ctx context.Context) error {
	if s.RefreshToken == "" {
		return hint.Add(errors.New("it has expired, and the issuer gave no refresh token"), "sign in again with: synod login")
	}
	web, err := s.client()
	if err != nil {
		return err
	}
	config := s.config()
	token, err := config.TokenSource(using(ctx, web), &oauth2.Token{RefreshToken: s.RefreshToken}).Token()
	if err != nil {
		return issuerError(s.Issuer, err)
	}
	s.RefreshToken = cmp.Or(token.RefreshToken, s.RefreshToken)
	return hint.Add(s.takeIDToken(ctx, token, ""), "sign in again with: synod login")
}

// ErrNoRevocation means that an issuer has no endpoint at which a client can revoke a token.
var ErrNoRevocation = errors.New("the issuer offers no revocation")

// Revoke asks the issuer to refuse the session's refresh token from now on (RFC 7009).
func (s *Session) Revoke(ctx context.Context) error {
	if s.RefreshToken == "" {
		return nil
	}
	if s.RevocationURL == "" {
		return ErrNoRevocation
	}
	web, err := s.client()
	if err != nil {
		return err
	}
	form := url.Values{"token": {s.RefreshToken}, "token_type_hint": {"refresh_token"}, "client_id": {s.ClientID}}
	if s.ClientSecret != "" {
		form.Set("client_secret", s.ClientSecret)
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, s.RevocationURL, strings.NewReader(form.Encode()))
	if err != nil {
		return err
	}
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	resp, err := web.Do(r)
	if err != nil {
		return issuerError(s.Issuer, err)
	}
	defer resp.Body.Close()
	if resp.StatusCode/100 != 2 {
		return fmt.Errorf("the issuer %s responds with status %d", s.Issuer, resp.StatusCode)
	}
	return nil
}
