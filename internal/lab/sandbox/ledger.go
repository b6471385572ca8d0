package sandbox

import (
	"fmt"
	"os"
	"strings"

	"synod/client"
	"synod/constitutions"
	"synod/internal/base/hint"
	"synod/internal/ledgerapp/wire"
)

// prepareLedger checks the binary of a ledger, and adds its actions to a constitution that lacks them.
func (s *sandbox) prepareLedger() error {
	if !s.native {
		return fmt.Errorf("%s is not a binary: the nodes of a ledger run synod-ledger", s.App)
	}
	if !strings.Contains(s.Constitution, "@action "+wire.SetTypeAction) {
		s.Constitution += "\n" + constitutions.LedgerActions()
	}
	return nil
}

// ledgerActions returns the actions that set the ledger up.
func (s *sandbox) ledgerActions() ([]client.Action, error) {
	setup := wire.Setup{Type: s.LedgerType}
	for _, name := range s.administrators() {
		cert, err := os.ReadFile(s.path(name + "_cert.pem"))
		if err != nil {
			return nil, fmt.Errorf("read administrator's certificate: %w", err)
		}
		setup.Users = append(setup.Users, wire.Grant{Cert: string(cert), Roles: []string{wire.Administrator}})
	}
	for _, args := range s.Issuers {
		issuer, _ := args["issuer"].(string) // the constitution refuses an empty one
		setup.Issuers = append(setup.Issuers, wire.Issuer{Issuer: issuer, Audiences: []string{wire.DefaultAudience}})
	}
	var actions []client.Action
	for _, a := range setup.Actions() {
		actions = append(actions, client.Action{Name: a.Name, Args: a.Args})
	}
	return actions, nil
}

// administrators returns the names of the ledger's first users.
func (s *sandbox) administrators() []string {
	if s.Users == 0 {
		return []string{memberName(0)}
	}
	return []string{userName(0), memberName(0)}
}

// ledgerCommands returns commands that append an entry and read it.
func (s *sandbox) ledgerCommands(i *Info) []string {
	export := fmt.Sprintf("export SYNOD_URL=%s SYNOD_SERVICE_CERT=%s SYNOD_USER=%s", hint.Quote(i.URL), hint.Quote(i.ServiceCert), hint.Quote(s.path(s.administrators()[0])))
	return []string{export, "synod entry append hello", "synod entry list"}
}
