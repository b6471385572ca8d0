package azure

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"synod/internal/base/expiry"
	"synod/internal/managed/api"
	"synod/internal/managed/model"
)

// A personal access token has no roles of its own. Each request gets the roles that its owner has at
// that moment, cut down to the token's role and scope.

const (
	// tokenPrefix begins each access token, so that scanners for leaked secrets can find it.
	tokenPrefix = "synod_pat_" //nolint:gosec // a name, and no secret
	// tokenUseInterval is the time between two records of a token's use.
	tokenUseInterval = time.Minute
)

// Token returns the holder of a token: the static one, an access token, or one of the issuer.
func (s *Server) Token(ctx context.Context, token string) (Principal, error) {
	if !strings.HasPrefix(token, tokenPrefix) {
		return s.Auth.bearer(ctx, token)
	}
	refuse := func(why string) (Principal, error) {
		return Principal{}, errorf(http.StatusUnauthorized, CodeInvalidToken, "Authorization", "The access token %s. Create a new one in the portal, under People and access.", why)
	}
	t, err := s.Store.TokenWith(ctx, sha256.Sum256([]byte(token)))
	switch {
	case errors.Is(err, model.ErrNotFound):
		return refuse("was revoked, or is incomplete")
	case err != nil:
		return Principal{}, err
	case !s.Now().Before(t.ExpiresAt):
		return Principal{}, errorf(http.StatusUnauthorized, CodeInvalidToken, "Authorization",
			"The access token expired at %s. %s", t.ExpiresAt.Format(time.RFC3339), renewalAdvice(t))
	case t.Parent != nil && !bytes.Equal(t.Parent, s.parentOf(t)):
		return refuse("was created with a static token that the server no longer accepts")
	}
	if s.Now().Sub(t.UsedAt).Abs() >= tokenUseInterval {
		if err := s.Store.MarkTokenUsed(ctx, t.ID); err != nil { // a full disk must not stop reads
			s.Log.DebugContext(ctx, "failed to record the use of an access token", "id", t.ID, "err", err)
		}
	}
	return holderOf(t), nil
}

func renewalAdvice(t model.AccessToken) string {
	return "Its owner renews it in the portal, or with: synod server tokens renew " + t.ID
}

// warnOfCallersEnd adds a warning to the response if the caller's access token or client certificate ends soon.
func (s *Server) warnOfCallersEnd(c *call) {
	if c.r.TLS != nil && len(c.r.TLS.VerifiedChains) > 0 && expiry.CertificateSoon(c.r.TLS.VerifiedChains[0][0], s.Now()) {
		end := c.r.TLS.VerifiedChains[0][0].NotAfter
		c.w.Header().Set(api.HeaderWarning, "your client certificate "+expiry.Phrase(end, s.Now())+". Ask its CA for a new one with the same common name")
	}
	t := c.principal.token
	if t != nil && expiry.Soon(t.ExpiresAt, s.Now()) {
		c.w.Header().Set(api.HeaderWarning, "the access token "+expiry.Phrase(t.ExpiresAt, s.Now())+". "+renewalAdvice(*t))
	}
}

// holderOf returns the principal that shows a token. Its name has spaces, so it cannot get roles.
func holderOf(t model.AccessToken) Principal {
	return Principal{
		Name: t.Owner + tokenMark + t.ID + ")", Others: append([]string{t.Owner}, t.Others...),
		Kind: "Application", Via: fmt.Sprintf("the access token %q", t.Name), all: t.Parent != nil, token: &t,
	}
}

// parentOf ties a token to the static token: replacing that one ends all that were made with it.
func (s *Server) parentOf(t model.AccessToken) []byte {
	return digest(t.ID + " " + s.Auth.config.Token)
}

func tokenOf(t model.AccessToken, secret string) api.Token {
	t.Others, t.Parent = nil, nil
	return api.Token{AccessToken: t, Token: secret}
}

// tokenMark separates the owner from the ID in the name of an access token's holder.
const tokenMark = " (access token "

// errTokenOfToken keeps a stolen token from renewing itself, and from revoking others.
var errTokenOfToken = errorf(http.StatusForbidden, CodeAuthorizationFailed, "", "An access token cannot create, list, renew or revoke access tokens. Sign in as its owner.")

func (s *Server) createToken(c *call) (*api.Token, error) {
	if c.principal.token != nil {
		return nil, errTokenOfToken
	}
	in := api.TokenRequest{Role: "reader", Scope: "/", Days: model.TokenDays}
	if err := c.decode(&in); err != nil {
		return nil, err
	}
	if err := checkTokenDays(in.Days); err != nil {
		return nil, err
	}
	now := s.Now().UTC()
	t := model.AccessToken{
		ID: strings.ToLower(rand.Text()[:12]), Name: strings.TrimSpace(in.Name), Owner: c.principal.Name,
		Role: in.Role, Scope: model.ScopeOf(in.Scope), CreatedAt: now, ExpiresAt: now.AddDate(0, 0, in.Days),
		// The server would not learn that the owner has left a group.
		Others: slices.DeleteFunc(slices.Clone(c.principal.Others), func(name string) bool { return strings.HasPrefix(name, "group:") }),
	}
	if c.principal.all {
		t.Parent = s.parentOf(t)
	}
	if err := t.Check(); err != nil {
		return nil, err
	}
	c.describe(t.Scope, fmt.Sprintf("token %s, %s until %s", t.ID, t.Role, t.ExpiresAt.Format(time.DateOnly)))
	roles, err := s.rolesOf(c.r.Context(), holderOf(t))
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(roles, func(r model.RoleAssignment) bool { return r.Role == t.Role }) {
		return nil, errorf(http.StatusForbidden, CodeAuthorizationFailed, "role",
			"%s does not have the role %s on %s, so a token cannot have it. Roles of groups do not count for tokens. Choose another role, or ask an owner for this one.", t.Owner, t.Role, t.Scope)
	}
	secret := tokenPrefix + rand.Text()
	if err := s.Store.AddToken(c.r.Context(), t, sha256.Sum256([]byte(secret))); err != nil {
		return nil, err
	}
	c.w.Header().Set("Cache-Control", "no-store")
	return with(c, http.StatusCreated, tokenOf(t, secret)), nil
}

// tokensOf returns the caller's tokens, or all tokens for an owner of everything.
func (s *Server) tokensOf(c *call) ([]model.AccessToken, error) {
	if c.principal.token != nil {
		return nil, errTokenOfToken
	}
	roles, err := s.rolesOf(c.r.Context(), c.principal)
	if err != nil {
		return nil, err
	}
	if model.Holds(roles, model.Grant, "/") {
		return s.Store.Tokens(c.r.Context(), "")
	}
	return s.Store.Tokens(c.r.Context(), c.principal.Name)
}

func (s *Server) listTokens(c *call) (*api.List[api.Token], error) {
	all, err := s.tokensOf(c)
	if err != nil {
		return nil, err
	}
	out := api.ListOf[api.Token]()
	for _, t := range all {
		out.Value = append(out.Value, tokenOf(t, ""))
	}
	return out, nil
}

// namedToken returns the token in the request's path, if the caller may see it.
func (s *Server) namedToken(c *call) (model.AccessToken, error) {
	all, err := s.tokensOf(c)
	if err != nil {
		return model.AccessToken{}, err
	}
	i := slices.IndexFunc(all, func(t model.AccessToken) bool { return t.ID == c.params["token"] })
	if i < 0 {
		return model.AccessToken{}, errorf(http.StatusNotFound, CodeNotFound, "", "Access token not found. It may have been revoked already, or have expired long ago.")
	}
	c.describe(all[i].Scope, "token "+all[i].ID+" of "+all[i].Owner)
	return all[i], nil
}

func (s *Server) revokeToken(c *call) error {
	t, err := s.namedToken(c)
	if err != nil {
		return err
	}
	if err := s.Store.RevokeToken(c.r.Context(), t.ID); err != nil && !errors.Is(err, model.ErrNotFound) {
		return err
	}
	return c.empty(http.StatusNoContent)
}

// renewToken keeps the secret, so that scripts need no change. Only the owner may do it: the end of a token is
// what limits it after its owner's account was closed.
func (s *Server) renewToken(c *call) (*api.Token, error) {
	t, err := s.namedToken(c)
	if err != nil {
		return nil, err
	}
	if t.Owner != c.principal.Name {
		return nil, errorf(http.StatusForbidden, CodeAuthorizationFailed, "", "Only %s can renew this token, because it acts in that name. Create one of your own.", t.Owner)
	}
	if t.Parent != nil && !bytes.Equal(t.Parent, s.parentOf(t)) {
		return nil, errorf(http.StatusForbidden, CodeAuthorizationFailed, "", "This token was created with a static token that the server no longer accepts. Create a new one.")
	}
	in := api.TokenRenewal{Days: int(t.ExpiresAt.Sub(t.ValidSince()) / expiry.Day)}
	if err := c.decode(&in); err != nil {
		return nil, err
	}
	if err := checkTokenDays(in.Days); err != nil {
		return nil, err
	}
	t.RenewedAt = s.Now().UTC()
	t.ExpiresAt = t.RenewedAt.AddDate(0, 0, in.Days)
	// The owner may have lost a name since then, such as an e-mail address.
	t.Others = slices.DeleteFunc(t.Others, func(name string) bool { return !slices.Contains(c.principal.Others, name) })
	c.describe(t.Scope, fmt.Sprintf("token %s, %s until %s", t.ID, t.Role, t.ExpiresAt.Format(time.DateOnly)))
	if err := s.Store.RenewToken(c.r.Context(), t); err != nil {
		return nil, err
	}
	return new(tokenOf(t, "")), nil
}

func checkTokenDays(days int) error {
	if days < 1 || days > model.TokenDaysMax {
		return errorf(http.StatusBadRequest, model.CodeInvalidContent, "days", "Invalid validity of the token: %d days. Use 1 to %d.", days, model.TokenDaysMax)
	}
	return nil
}
