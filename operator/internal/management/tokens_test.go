package management

import (
	"fmt"
	"testing"

	"synod/operator/internal/apiserver"
	"synod/operator/internal/apiserver/account"
)

// TestTokenWorksUntilRevoked uses a token for one namespace, until it is revoked.
func TestTokenWorksUntilRevoked(t *testing.T) {
	const own, group = "/providers/Microsoft.ConfidentialLedger/", subscription + "/resourceGroups/tokens"
	s := newService(t, account.Use(t, apiserver.Start(t), "api", nil), `{}`)
	_, made := s.want(201, "POST", own+"accessTokens"+ownVersion, `{"name":"CI","role":"owner","scope":"`+group+`"}`)
	automation := *s
	automation.token = fmt.Sprint(made["token"])
	automation.want(201, "PUT", group+groupVersion, `{"location":"westeurope"}`)
	automation.want(403, "PUT", group+"2"+groupVersion, `{"location":"westeurope"}`)
	automation.want(201, "POST", own+"roleAssignments"+ownVersion, `{"principal":"key:ann","role":"reader","scope":"`+group+`"}`)
	s.want(204, "DELETE", fmt.Sprint(own, "accessTokens/", made["id"], ownVersion), "")
	automation.want(401, "GET", group+groupVersion, "")
}
