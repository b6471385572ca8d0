package azure

import (
	"strings"
	"testing"

	"synod/internal/managed/model"
)

// TestRefusalSaysWhomToAsk keeps identifiers out of the sentence that a new employee reads, and in the detail.
func TestRefusalSaysWhomToAsk(t *testing.T) {
	const (
		account      = "oidc:https://id.example#7c9e6679-7425-40de-944b-e07fc1f90ae7"
		subscription = "/subscriptions/" + model.DefaultSubscription
		bank         = subscription + "/resourceGroups/default/providers/" + model.NetworkType + "/bank"
		action       = model.NetworkType + "/read"
		start        = "You are signed in by Example. You have no role yet. Ask an owner of this managed service to give "
	)
	ann := Principal{Name: account, Others: []string{"group:staff", "email:ann@example.com"}, Via: "Example"}
	for _, c := range []struct {
		who               Principal
		right             model.Right
		scope, want, name string
		word              string // the name in the command
	}{
		{ann, model.Anywhere, subscription, "ann@example.com the role reader, which lets you see networks.", "email:ann@example.com", "email:ann@example.com"},
		{ann, model.Read, bank, "ann@example.com the role reader on the network bank, which lets you see networks.", "email:ann@example.com", "email:ann@example.com"},
		{
			Principal{Name: account, Via: "Example"},
			model.Write, subscription,
			"you the role operator on the whole subscription, which lets you create and operate networks.", account, "'" + account + "'",
		},
	} {
		e := ErrorOf(refusal(c.who, nil, c.right, action, c.scope))
		if e.Code != CodeAuthorizationFailed || e.Message != start+c.want {
			t.Errorf("got %v, want the message %q", e, start+c.want)
		}
		detail := e.Details[0]
		if detail.Target != c.name || !strings.Contains(detail.Message, action+" on "+c.scope) || !strings.Contains(detail.Message, "roles add "+c.word+" ") {
			t.Errorf("got the detail %+v, want the action, the scope and the command for %s", detail, c.name)
		}
	}
	for role := range model.Roles {
		if roleWords[role] == "" {
			t.Errorf("roleWords lacks the role %s", role)
		}
	}
}
