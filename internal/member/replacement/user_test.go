package replacement_test

import (
	"testing"
	"time"

	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/member/replacement"
)

func TestAReplacementGivesNothingToAThirdKey(t *testing.T) {
	newKeys := func() replacement.Keys {
		return replacement.Keys{Certificate: string(testkit.Must(identity.NewUser("ann", identity.Secp256r1, time.Now())).CertPEM)}
	}
	old, next, third := newKeys(), newKeys(), newKeys()
	user := func(k replacement.Keys) client.Action {
		return client.Action{Name: "set_user", Args: map[string]any{"cert": k.Certificate, "replaces": old.ID()}}
	}
	role := func(k replacement.Keys) client.Action {
		return client.Action{Name: "set_ledger_user", Args: map[string]any{"user_id": k.ID(), "roles": []string{"Reader"}}}
	}
	for name, c := range map[string]struct {
		more          client.Action
		isReplacement bool
	}{
		"the new key as a user":  {user(next), true},
		"a role for the new key": {role(next), true},
		"a third key as a user":  {user(third), false},
		"a role for a third key": {role(third), false},
		"a role for the old key": {role(old), false},
	} {
		body := testkit.Must(client.ProposalBody(
			client.Action{Name: "set_member", Args: map[string]any{"cert": next.Certificate, "replaces": old.ID()}},
			client.Action{Name: "remove_member", Args: map[string]any{"member_id": old.ID()}}, c.more))
		if (replacement.Claimed(body) != nil) != c.isReplacement {
			t.Errorf("%s: want a replacement: %t", name, c.isReplacement)
		}
	}
}
