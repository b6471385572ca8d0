package wire

import "synod"

// The types of a ledger. The files of a Public one have its entries in the clear.
const (
	Private = "Private"
	Public  = "Public"
)

// DefaultAudience is the audience of the tokens that Azure's SDKs ask for.
const DefaultAudience = "https://confidential-ledger.azure.com"

// The actions of constitutions/ledger.
const (
	SetTypeAction   = "set_ledger_type"
	SetUserAction   = "set_ledger_user"
	SetIssuerAction = "set_ledger_token_issuer"
)

// Grant has the arguments of SetUserAction. It names a user by certificate or by ID.
type Grant struct {
	Cert   string   `json:"cert,omitempty"` // PEM
	UserID string   `json:"user_id,omitempty"`
	Tenant string   `json:"tenant_id,omitempty"` // if set, the user's tokens must have it as tid
	Roles  []string `json:"roles"`               // an empty list removes the user
}

// Issuer has the arguments of SetIssuerAction. Nodes get the issuer's keys from the action set_jwt_issuer.
type Issuer struct {
	Issuer    string   `json:"issuer"`    // the claim iss, exactly
	Audiences []string `json:"audiences"` // an empty list removes the issuer
}

// Setup has the first settings of a ledger.
type Setup struct {
	Type    string
	Users   []Grant
	Issuers []Issuer
}

// Action is an action of a proposal.
type Action struct {
	Name string `json:"name"`
	Args any    `json:"args"`
}

// Actions returns the actions that set the ledger up.
func (s Setup) Actions() []Action {
	all := []Action{{SetTypeAction, map[string]string{"type": s.Type}}}
	for _, user := range s.Users {
		all = append(all, Action{SetUserAction, user})
	}
	for _, issuer := range s.Issuers {
		all = append(all, Action{SetIssuerAction, issuer})
	}
	return all
}

// About is the response of /app/ledger.
type About struct {
	Collections int    `json:"collections"`
	LedgerType  string `json:"ledgerType"`
	Caller      User   `json:"caller"`
	// Horizon is the last transaction that the members have let go, or 0.
	Horizon synod.SeqNo `json:"horizon,omitempty"`
}
