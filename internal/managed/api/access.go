package api

import (
	"synod/internal/base/redact"
	"synod/internal/managed/model"
)

// RoleRequest assigns a role.
type RoleRequest struct {
	Principal string `json:"principal"`
	Role      string `json:"role"`
	Scope     string `json:"scope"`
}

// Assignment is a role assignment.
type Assignment struct {
	ID string `json:"id"`
	model.RoleAssignment
	Name string `json:"name,omitempty"` // of the organisation that a key was invited as
	Own  bool   `json:"own,omitempty"`  // the caller has this role
	// Refusal says why the caller cannot remove it; "" if they can.
	Refusal string `json:"refusal,omitempty"`
}

// Assignments are the caller's own roles, and the assignments that the caller may see.
type Assignments struct {
	Effective []model.RoleAssignment `json:"effective"`
	Value     []Assignment           `json:"value"`
	// Kinds has the kinds of principals that can sign in at this server, such as email or key.
	Kinds []string `json:"kinds"`
}

// TokenRequest creates a personal access token.
type TokenRequest struct {
	Name  string `json:"name"`
	Role  string `json:"role,omitempty"`
	Scope string `json:"scope,omitempty"`
	Days  int    `json:"days,omitempty"`
}

// TokenRenewal gives an access token a new end. Without Days, it is valid for as long as before.
type TokenRenewal struct {
	Days int `json:"days,omitempty"`
}

// HeaderWarning is the header with which the server announces the end of the caller's access token or client certificate.
const HeaderWarning = "x-synod-warning"

// HeaderRole names the role that the caller needs for its whole task. A request that is refused then asks for
// that role. The header allows nothing.
const HeaderRole = "x-synod-role"

// HeaderLogin is in a response with status 401 if the server offers a Login.
const HeaderLogin = "x-synod-login"

// Login says where a command line can sign in. It then sends the issuer's ID tokens as bearer tokens.
type Login struct {
	Issuer   string   `json:"issuer"`
	ClientID string   `json:"clientId"` // of a public client
	Scopes   []string `json:"scopes"`
	// ClientSecret is no secret. Google gives one to each program on a user's machine, and demands it back.
	ClientSecret string `json:"clientSecret,omitempty"`
}

// Token is a personal access token. Only the response to its creation has the secret.
type Token struct {
	redact.Struct

	model.AccessToken
	Token string `json:"token,omitempty"`
}

// InvitationRequest invites an organisation.
type InvitationRequest struct {
	Name     string `json:"name"`               // of the organisation
	Role     string `json:"role,omitempty"`     // member (the default) or reader
	Recovery *bool  `json:"recovery,omitempty"` // whether the member shall hold a recovery share; nil is yes
	Days     int    `json:"days,omitempty"`     // until the invitation expires; 0 is the default
	Purpose  string `json:"purpose,omitempty"`  // what the network does, for the invited
	Replaces string `json:"replaces,omitempty"` // ID of the member whose key the new one shall replace
}

// Invitation is an invitation. Only the response to its creation has the link.
type Invitation struct {
	model.Invitation
	Link string `json:"link,omitempty"`
}

// TokenAlgorithms returns the algorithms with which an issuer may sign tokens for the server.
func TokenAlgorithms() []string {
	return []string{"RS256", "RS384", "RS512", "ES256", "ES384", "ES512", "PS256", "PS384", "PS512", "EdDSA"}
}
