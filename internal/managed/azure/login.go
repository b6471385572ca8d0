package azure

import (
	"errors"
	"net/http"

	"synod/internal/managed/api"
)

// cliClient returns the client with which synod login signs in at the issuer, or "". A command cannot keep a secret,
// so it shares the portal's client only if that has none.
func (c AuthConfig) cliClient() string {
	switch {
	case c.Issuer == "":
		return ""
	case c.CLIClientID != "":
		return c.CLIClientID
	case c.SignIn.Secret == "":
		return c.SignIn.ClientID
	}
	return ""
}

// checkCLISecret keeps the portal's secret from being published as that of the command line.
func (c AuthConfig) checkCLISecret() error {
	isOfPortal := c.CLIClientID == "" || c.CLIClientID == c.SignIn.ClientID || c.CLIClientSecret == c.SignIn.Secret
	if c.CLIClientSecret != "" && isOfPortal {
		return errors.New("the server shows oidc.cliClientSecret to everybody, so it must not be the portal's: " +
			"register a second client for the command line at the issuer, and put its ID and secret into oidc.cliClientId and oidc.cliClientSecret")
	}
	return nil
}

// login tells synod login where to sign in.
func (s *Server) login(*call) (*api.Login, error) {
	c := s.Auth.config
	switch {
	case c.Issuer == "":
		return nil, errorf(http.StatusNotFound, CodeNotFound, "", "This server has no issuer at which people can sign in. Its operator can set oidc.issuer in its configuration.")
	case c.cliClient() == "":
		return nil, errorf(http.StatusNotFound, CodeNotFound, "", "This server has no client for the command line at its issuer. Its operator can register a public client there, and set oidc.cliClientId in the server's configuration.")
	}
	return &api.Login{Issuer: c.Issuer, ClientID: c.cliClient(), ClientSecret: c.CLIClientSecret, Scopes: c.SignIn.scopes()}, nil
}
