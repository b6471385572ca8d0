package provision

import (
	"encoding/json"
	"fmt"
	"strings"

	"synod/constitutions"
	"synod/internal/base/sha256hex"
	"synod/internal/crypto/identity"
	"synod/internal/ledgerapp/wire"
	"synod/internal/managed/model"
)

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
func ledgerConstitution(d model.Desired, entra Entra) (string, error) {
	users, err := firstUsers(d)
	if err != nil {
		return "", err
	}
	issuers, keys := entra.trust(d.Ledger.EntraUsers)
	setup, err := json.MarshalIndent(append(wire.Setup{Type: d.LedgerType(), Users: users, Issuers: issuers}.Actions(), keys...), "    ", "  ")
	if err != nil {
		return "", fmt.Errorf("encode the ledger's settings: %w", err)
	}
	action := fmt.Sprintf(setUpLedger, sampleAction, setup)
	if d.Constitution != "" {
		return d.Constitution + "\n" + action, nil
	}
	return constitutions.Managed(constitutions.LedgerActions(), action), nil
}

func firstUsers(d model.Desired) (users []wire.Grant, err error) {
	certs := d.Ledger.CertUsers
	if len(certs)+len(d.Ledger.EntraUsers) == 0 {
		for _, m := range d.Members {
			certs = append(certs, model.CertUser{Cert: m.Certificate, Role: model.LedgerAdministrator})
		}
	}
	for i, u := range certs {
		cert, err := identity.ParseCertPEM([]byte(u.Cert))
		if err != nil {
			return nil, &model.Error{Code: model.CodeInvalidContent, Message: fmt.Sprintf("Invalid certificate of the ledger's user %d. Use an X.509 certificate in PEM.", i+1)}
		}
		// Only the fingerprint, because the constitution is public and a certificate can name a person.
		users = append(users, wire.Grant{UserID: sha256hex.Sum(cert.Raw), Roles: []string{u.Role}})
	}
	for _, u := range d.Ledger.EntraUsers {
		users = append(users, wire.Grant{UserID: u.PrincipalID, Tenant: strings.ToLower(u.TenantID), Roles: []string{u.Role}})
	}
	return users, nil
}
