package genesis

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"synod/constitutions"
	"synod/internal/base/sha256hex"
	"synod/internal/crypto/identity"
	"synod/internal/ledgerapp/wire"
)

// Ledger has the settings with which a ledger starts. Without any users, the founders are its administrators.
type Ledger struct {
	Type       string // wire.Public, or wire.Private, which is the default
	CertUsers  []CertUser
	EntraUsers []EntraUser
	Entra      Entra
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

// setUpLedger is the opening action of a ledger. It takes no arguments, so members can see in the constitution
// whom the operator may admit. It works only once, even if members' own rules let the operator pass it again.
const setUpLedger = `// The settings and the first users that this ledger was created with.
actions.set(%q, {
  check: wantsNothing,
  run(_, proposalId) {
    if (row.get("synod.ledger_type") !== undefined) return;
    const setup = %s;
    for (const { name, args } of setup) {
      actions.get(name).check(args);
      actions.get(name).run(args, proposalId);
    }
  },
});
`

// ledgerConstitution returns the constitution of a new ledger: the managed one or the members' own, with the
// action that sets it up.
func (n Network) ledgerConstitution() (string, error) {
	users, err := n.firstUsers()
	if err != nil {
		return "", err
	}
	issuers, keys := n.Ledger.Entra.trust(n.Ledger.EntraUsers)
	setup, err := json.MarshalIndent(append(wire.Setup{Type: cmp.Or(n.Ledger.Type, wire.Private), Users: users, Issuers: issuers}.Actions(), keys...), "    ", "  ")
	if err != nil {
		return "", fmt.Errorf("encode the ledger's settings: %w", err)
	}
	action := fmt.Sprintf(setUpLedger, SetupAction, setup)
	if n.OwnConstitution != "" {
		return n.OwnConstitution + "\n" + action, nil
	}
	return constitutions.Managed(constitutions.LedgerActions(), action), nil
}

func (n Network) firstUsers() (users []wire.Grant, err error) {
	certs := n.Ledger.CertUsers
	if len(certs)+len(n.Ledger.EntraUsers) == 0 {
		for _, m := range n.Founders {
			certs = append(certs, CertUser{Cert: m.Certificate, Role: "Administrator"})
		}
	}
	for i, u := range certs {
		cert, err := identity.ParseCertPEM([]byte(u.Cert))
		if err != nil {
			return nil, fmt.Errorf("invalid certificate of the ledger's user %d: use an X.509 certificate in PEM", i+1)
		}
		// Only the fingerprint, because the constitution is public and a certificate can name a person.
		users = append(users, wire.Grant{UserID: sha256hex.Sum(cert.Raw), Roles: []string{u.Role}})
	}
	for _, u := range n.Ledger.EntraUsers {
		users = append(users, wire.Grant{UserID: u.PrincipalID, Tenant: strings.ToLower(u.TenantID), Roles: []string{u.Role}})
	}
	return users, nil
}
