package resources

import (
	"fmt"
	"strings"

	"k8s.io/utils/ptr"

	"synod/internal/crypto/identity"
	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
)

// ledgerSpec returns the settings of a ledger as a resource has them.
func ledgerSpec(l model.Ledger) *v1alpha1.LedgerSpec {
	spec := &v1alpha1.LedgerSpec{Type: l.Type}
	for _, u := range l.CertUsers {
		spec.Users = append(spec.Users, v1alpha1.LedgerUser{Certificate: u.Cert, Role: u.Role})
	}
	for _, u := range l.EntraUsers {
		spec.Users = append(spec.Users, v1alpha1.LedgerUser{PrincipalID: u.PrincipalID, TenantID: u.TenantID, Role: u.Role})
	}
	return spec
}

// ledgerFault returns why a new ledger would be unusable, or "". Its users cannot be corrected once it runs.
func ledgerFault(spec *v1alpha1.NetworkSpec) string {
	if spec.Kind != model.KindLedger || spec.RestoreFrom != nil {
		return ""
	}
	users := ptr.Deref(spec.Ledger, v1alpha1.LedgerSpec{}).Users
	if len(users)+len(spec.Members) == 0 {
		return "nobody could use this ledger: add spec.ledger.users or spec.members"
	}
	seen := map[string]int{}
	for i, u := range users {
		id := strings.ToLower(u.PrincipalID)
		if u.Certificate != "" {
			cert, err := identity.ParseCertPEM([]byte(u.Certificate))
			if err != nil {
				return fmt.Sprintf("spec.ledger.users[%d].certificate is invalid: use one X.509 certificate in PEM", i)
			}
			id = string(cert.Raw)
		}
		if first, twice := seen[id]; twice {
			return fmt.Sprintf("spec.ledger.users[%d] and [%d] are the same user: keep the one with the higher role", first, i)
		}
		seen[id] = i
	}
	return ""
}
