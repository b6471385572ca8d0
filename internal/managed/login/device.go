package login

import (
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/oauth2"

	"synod/internal/base/hint"
)

// WithDevice signs in with a device code (RFC 8628). It calls show with a page and a code, and waits until
// the person has entered the code there, on any machine.
func (i *Issuer) WithDevice(ctx context.Context, show func(address, code string)) (*Session, error) {
	issuer := i.unsigned.Issuer
	if i.config.Endpoint.DeviceAuthURL == "" {
		return nil, hint.Add(fmt.Errorf("the issuer %s offers no device codes", issuer), "sign in without --device")
	}
	ctx = using(ctx, i.web)
	verifier := oauth2.GenerateVerifier() // if a client at Keycloak must use PKCE, it must do so here too
	grant, err := i.config.DeviceAuth(ctx, oauth2.S256ChallengeOption(verifier))
	if err != nil {
		return nil, issuerError(issuer, err)
	}
	if !isProtected(grant.VerificationURI, issuer) {
		return nil, fmt.Errorf("the issuer %s names the page %.200q, which is no HTTPS address", issuer, grant.VerificationURI)
	}
	show(grant.VerificationURI, grant.UserCode)
	token, err := i.config.DeviceAccessToken(ctx, grant, oauth2.VerifierOption(verifier))
	// The person may take minutes. The library waits before each request, and stops when the code expires.
	for isPassing(err) && ctx.Err() == nil && time.Now().Before(grant.Expiry) {
		token, err = i.config.DeviceAccessToken(ctx, grant, oauth2.VerifierOption(verifier))
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return nil, hint.Add(fmt.Errorf("the issuer has not confirmed the code in time: %w", err), "get a new code with: synod login --device")
	}
	return i.session(ctx, token, "", err)
}
