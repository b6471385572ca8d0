package login

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"

	"golang.org/x/oauth2"

	"synod/internal/base/hint"
)

// issuerError explains a failed request. The library's error can have the whole response, and so a token.
func issuerError(issuer string, err error) error {
	response, ok := errors.AsType[*oauth2.RetrieveError](err)
	switch {
	case errors.As(err, new(*tls.CertificateVerificationError)):
		return hint.Add(fmt.Errorf("the issuer %s: %w", issuer, err),
			"if the issuer has a certificate from your company's CA, run synod login with that CA's certificate as --server-ca. "+
				"If the server has another CA, put both certificates into that file")
	case !ok:
		return fmt.Errorf("the issuer %s: %w", issuer, err)
	case isPassing(err):
		return hint.Add(fmt.Errorf("the issuer %s is out of service, and responds with status %d", issuer, response.Response.StatusCode), "try again later")
	case response.ErrorCode == "":
		return fmt.Errorf("the issuer %s responds with status %d", issuer, response.Response.StatusCode)
	}
	return &RefusedError{Issuer: issuer, Code: response.ErrorCode, Description: response.ErrorDescription}
}

// isPassing reports whether the library's error says nothing about the request, so that the same request may succeed later.
// Issuers that are overloaded or being restarted respond in the format of a refusal, some even with status 400.
func isPassing(err error) bool {
	response, ok := errors.AsType[*oauth2.RetrieveError](err)
	if !ok {
		return errors.As(err, new(net.Error)) && !errors.As(err, new(*tls.CertificateVerificationError))
	}
	status := response.Response.StatusCode
	isBusy := status == http.StatusRequestTimeout || status == http.StatusTooManyRequests || status >= http.StatusInternalServerError
	return isBusy || response.ErrorCode == "temporarily_unavailable" || response.ErrorCode == "server_error"
}

// RefusedError is an issuer's refusal, as in RFC 6749 §5.2.
type RefusedError struct {
	Issuer, Code, Description string
}

// Error returns the issuer's code and words.
func (e *RefusedError) Error() string {
	text := fmt.Sprintf("the issuer %s refuses with %.40q", e.Issuer, e.Code)
	if e.Description != "" {
		text += fmt.Sprintf(": %.300q", e.Description)
	}
	return text
}

// Hint returns advice for the user.
func (e *RefusedError) Hint() string {
	if strings.Contains(e.Description, "client_secret") { // Google's code for it is invalid_request
		return "the issuer demands a secret even of the command line's client: the server's operator must put it into oidc.cliClientSecret"
	}
	switch e.Code {
	case "invalid_client", "unauthorized_client":
		return "the server's operator must register a public client for the command line at the issuer, allow it this way of signing in, and name it in oidc.cliClientId"
	case "invalid_scope":
		return "the server's operator must allow the client these scopes at the issuer, or correct oidc.scopes"
	}
	return "sign in again with: synod login"
}
