package model

import (
	"cmp"
	"strings"
)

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

// LedgerType returns LedgerPrivate or LedgerPublic, or "" for a network that is not a ledger.
func (d Desired) LedgerType() string {
	if d.Kind != KindLedger {
		return ""
	}
	return cmp.Or(d.Ledger.Type, LedgerPrivate)
}

// DescribeKind names a network with a result of Desired.LedgerType, for messages.
func DescribeKind(ledgerType string) string {
	switch ledgerType {
	case "":
		return "a network with its own application"
	case LedgerPrivate, LedgerPublic:
		return "a " + strings.ToLower(ledgerType) + " ledger"
	}
	return "a ledger of an unknown type"
}

// CheckBackupKind returns an *Error unless the network can have the data of a backup with this ledger type.
func (d Desired) CheckBackupKind(ledgerType string) error {
	if ledgerType == d.LedgerType() {
		return nil
	}
	return errorf(CodeOperationNotAllowed, "", "The backup is of %s, but this is %s. Restore it as a new network of its own kind and type.",
		DescribeKind(ledgerType), DescribeKind(d.LedgerType()))
}
