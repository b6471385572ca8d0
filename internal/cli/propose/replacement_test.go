package propose

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/govwire"
	"synod/internal/lab/testkit"
	"synod/internal/member/replacement"
)

func TestVotersLearnThatAReplacementTakesAnotherID(t *testing.T) {
	own := string(testkit.Must(identity.NewUser("ann", identity.Secp256r1, time.Now())).CertPEM)
	other := string(testkit.Must(identity.NewUser("bob", identity.Secp256r1, time.Now())).CertPEM)
	service := replacement.Service{Members: []client.MemberInfo{{ID: "old", Certificate: own}}}
	users := govwire.List[govwire.User]{Value: []govwire.User{{ID: "own", Certificate: own}, {ID: "other", Certificate: other}}}
	read := func(_ context.Context, _ string, into any) error {
		return json.Unmarshal(testkit.Must(json.Marshal(users)), into)
	}
	for id, warns := range map[string]bool{"own": false, "other": true, "removed": true} {
		var out strings.Builder
		r := &replacement.Replacement{Old: "old", User: replacement.AsUser{Takes: id, Removes: []string{id}}}
		warnOfOtherUsers(t.Context(), &out, read, service, r)
		if strings.Contains(out.String(), "warning") != warns {
			t.Errorf("the new key takes the ID %s, and voters read %q", id, out.String())
		}
	}
}
