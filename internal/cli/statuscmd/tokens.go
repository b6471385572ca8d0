package statuscmd

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"synod/internal/base/hint"
	"synod/internal/ledgerapp/wire"
)

// readAudiences finds the token issuers whose tokens for other applications count too. A ledger has audiences of its own.
func (s *survey) readAudiences(ctx context.Context) error {
	if s.known.Electorate == nil || strings.Contains(s.known.Electorate.Constitution, wire.SetIssuerAction) {
		return nil
	}
	var trust struct {
		Issuers map[string]struct {
			Audiences   []string `json:"audiences"`
			AutoRefresh bool     `json:"autoRefresh"`
			Bundle      string   `json:"caCertBundleName"`
		} `json:"issuers"`
	}
	err := s.client.Governance(ctx, "service/jwk", &trust)
	for _, name := range slices.Sorted(maps.Keys(trust.Issuers)) {
		issuer := trust.Issuers[name]
		if issuer.Audiences != nil {
			continue
		}
		command := "jwt add " + hint.Quote(name) + " --audience AUDIENCE"
		if issuer.AutoRefresh {
			command += " --auto-refresh"
		}
		if issuer.Bundle != "" {
			command += " --ca-bundle " + hint.Quote(issuer.Bundle)
		}
		warning := fmt.Sprintf("nodes accept the tokens that %.200q issues for other applications, because members have set no audience", name)
		s.warn("%s", warning)
		s.offer(warning, command, "set_jwt_issuer")
	}
	return err
}
