package statuscmd

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"synod/internal/base/hint"
	"synod/internal/ledgerapp/wire"
)

// checkAudiences finds the token issuers whose tokens for other applications count too. A ledger has audiences of its own.
func (s *survey) checkAudiences() {
	if s.known.Electorate == nil || strings.Contains(s.known.Electorate.Constitution, wire.SetIssuerAction) {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(s.tokens.Issuers)) {
		issuer := s.tokens.Issuers[name]
		if issuer.Audiences != nil {
			continue
		}
		command := "jwt add " + hint.Quote(name) + " --audience AUDIENCE"
		if issuer.AutoRefresh {
			command += " --auto-refresh"
		}
		if issuer.CACertBundleName != "" {
			command += " --ca-bundle " + hint.Quote(issuer.CACertBundleName)
		}
		warning := fmt.Sprintf("nodes accept the tokens that %.200q issues for other applications, because members have set no audience", name)
		s.warn("%s", warning)
		s.offer(warning, command, "set_jwt_issuer")
	}
}
