package model

// KindLedger is the Desired.Kind of a network whose nodes run synod-ledger.
const KindLedger = "ledger"

// Values of Ledger.Type.
const (
	LedgerPrivate = "Private"
	LedgerPublic  = "Public" // the ledger files have the entries in the clear
)

// The roles that the first users of a ledger can have.
const (
	LedgerReader        = "Reader"
	LedgerContributor   = "Contributor"
	LedgerAdministrator = "Administrator"
)

// Ledger has the settings with which a ledger was created. They are part of its constitution, so the server
// cannot change them. Without any users, the first members are administrators.
type Ledger struct {
	Type       string      `json:"type,omitempty"` // LedgerPrivate or LedgerPublic
	CertUsers  []CertUser  `json:"certUsers,omitempty"`
	EntraUsers []EntraUser `json:"entraUsers,omitempty"`
}

// CertUser is a first user of a ledger who has a certificate.
type CertUser struct {
	Cert string `json:"cert"` // PEM
	Role string `json:"ledgerRoleName"`
}

// EntraUser is a first user of a ledger who has tokens of Microsoft Entra ID.
type EntraUser struct {
	PrincipalID string `json:"principalId"`
	TenantID    string `json:"tenantId"`
	Role        string `json:"ledgerRoleName"`
}
