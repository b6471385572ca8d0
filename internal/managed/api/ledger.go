package api

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"synod/internal/crypto/identity"
	"synod/internal/managed/model"
)

// LedgerSettings are the properties that only a ledger has. Azure has defined them. They never change.
type LedgerSettings struct {
	LedgerType string            `json:"ledgerType,omitempty"`
	CertUsers  []model.CertUser  `json:"certBasedSecurityPrincipals,omitzero"`
	EntraUsers []model.EntraUser `json:"aadBasedSecurityPrincipals,omitzero"`
}

// Targets of errors in the lists of a ledger's first users.
const (
	TargetCertUsers  = "properties.certBasedSecurityPrincipals"
	TargetEntraUsers = "properties.aadBasedSecurityPrincipals"
)

// firstUsersMax bounds each list of first users, because nodes evaluate them with each proposal.
const firstUsersMax = 100

var uuidForm = regexp.MustCompile(`(?i)^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)

func (s LedgerSettings) apply(d *model.Desired, f *Faults) {
	if d.Kind != model.KindLedger {
		if s.LedgerType != "" || len(s.CertUsers)+len(s.EntraUsers) > 0 {
			f.Add("properties.kind", "Only a ledger has a ledger type and security principals. Set the kind to %s, or remove them.", model.KindLedger)
		}
		return
	}
	l := &d.Ledger
	l.Type = cmp.Or(l.Type, model.LedgerPrivate)
	f.SetEnum(&l.Type, s.LedgerType, "properties.ledgerType", model.LedgerPrivate, model.LedgerPublic)
	if n := max(len(s.CertUsers), len(s.EntraUsers)); n > firstUsersMax {
		f.Add("properties", "Too many security principals in one list: %d. Use up to %d, and let an administrator add the others.", n, firstUsersMax)
		return
	}
	seen := map[string]bool{}
	user := func(target, id string, role *string) {
		if seen[id] {
			f.Add(target, "The principal is in the list twice. Keep the one with the higher role.")
		}
		seen[id] = true
		f.SetEnum(role, cmp.Or(*role, "none"), target+".ledgerRoleName", model.LedgerReader, model.LedgerContributor, model.LedgerAdministrator)
	}
	if s.CertUsers != nil {
		l.CertUsers = slices.Concat(s.CertUsers) // nil if empty, as the store returns it
	}
	for i, u := range s.CertUsers {
		target := fmt.Sprintf("%s[%d]", TargetCertUsers, i)
		cert, err := identity.ParseCertPEM([]byte(u.Cert))
		if err != nil {
			f.Add(target+".cert", "Invalid certificate. Use one X.509 certificate in PEM.")
			continue
		}
		user(target, string(cert.Raw), &l.CertUsers[i].Role)
	}
	if s.EntraUsers != nil {
		l.EntraUsers = slices.Concat(s.EntraUsers)
	}
	for i, u := range s.EntraUsers {
		target := fmt.Sprintf("%s[%d]", TargetEntraUsers, i)
		if !uuidForm.MatchString(u.PrincipalID) || !uuidForm.MatchString(u.TenantID) {
			f.Add(target, "Invalid principalId %.40q or tenantId %.40q. Use the object ID and the tenant's ID, which are UUIDs.", u.PrincipalID, u.TenantID)
		}
		user(target, strings.ToLower(u.PrincipalID), &l.EntraUsers[i].Role)
	}
}
