package azure

import (
	"context"
	"errors"
	"strings"
	"testing"

	"synod/internal/managed/model"
)

// namesakes is a store in which each name also belongs to an older network.
type namesakes struct{ Store }

func (namesakes) NetworkNamed(_ context.Context, name string) (model.Network, error) {
	return model.Network{ID: model.NetworkID{Group: "older", Name: name}}, nil
}

func TestInvitationToHiddenNetwork(t *testing.T) {
	s := newService(t, func(c *Config) { c.PortalURL = "https://synod.example/portal/" })
	s.makeGroup(t)
	s.want(t, 201, "PUT", base+"/bank"+azure, createBody())
	s.want(t, 201, "POST", base+"/bank/invitations"+ownQuery, `{"name":"Contoso"}`)
	s.Config.Store = namesakes{s.Config.Store}
	s.want(t, 409, "POST", base+"/bank/invitations"+ownQuery, `{"name":"Contoso"}`)
}

// TestInvitationsEndWithTheirInviter removes the roles and the access token with which people have invited.
func TestInvitationsEndWithTheirInviter(t *testing.T) {
	const bank, invitations = base + "/bank", base + "/bank/invitations" + ownQuery
	s := newService(t, func(c *Config) { c.PortalURL = "https://synod.example:8400/portal/" })
	s.makeGroup(t)
	s.want(t, 201, "PUT", bank+azure, createBody())
	narrow := model.RoleAssignment{Principal: "cert:ann", Role: "owner", Scope: bank}
	wide := model.RoleAssignment{Principal: "cert:ann", Role: "owner", Scope: sub}
	must := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	must(s.Store.AddRole(t.Context(), narrow), s.Store.AddRole(t.Context(), wide),
		s.Store.AddRole(t.Context(), model.RoleAssignment{Principal: "cert:ann", Role: "operator", Scope: bank}))
	secretOf := func(a response) string {
		t.Helper()
		_, secret, _ := strings.Cut(a.field(t, "link").(string), "#")
		return secret
	}
	const in = `{"name":"Contoso","role":"reader"}`
	token := s.as(t, "ann", "POST", "/providers/Microsoft.ConfidentialLedger/accessTokens"+ownQuery, `{"name":"ci","role":"owner","scope":"`+bank+`"}`)
	byToken := secretOf(s.want(t, 201, "POST", invitations, in, "Authorization", "Bearer "+token.field(t, "token").(string)))
	byAnn, accepted := secretOf(s.as(t, "ann", "POST", invitations, in)), secretOf(s.as(t, "ann", "POST", invitations, in))
	byServer := secretOf(s.want(t, 201, "POST", invitations, in))
	_, err := s.Accept(t.Context(), accepted, Key{MemberID: "a1"})
	must(err)
	want := func(secret, code string) {
		t.Helper()
		_, _, err := s.InvitedBy(t.Context(), secret)
		if got := ErrorOf(err); (err == nil) != (code == "") || got != nil && got.Code != code {
			t.Errorf("%v, want %q", err, code)
		}
	}

	must(s.Store.RemoveRole(t.Context(), narrow))
	want(byAnn, "") // she is still an owner
	want(byToken, "")
	must(s.Store.RevokeToken(t.Context(), token.field(t, "id").(string)))
	want(byToken, "InvitationEnded")
	want(byAnn, "")
	must(s.Store.RemoveRole(t.Context(), wide), s.Store.AddRole(t.Context(), wide))
	want(byAnn, "InvitationEnded") // and the role's return does not open it again
	want(byServer, "")
	if _, err := s.Accept(t.Context(), byAnn, Key{MemberID: "b2"}); err == nil {
		t.Error("an invitation that has ended was accepted")
	}
	if has, err := s.HasRole(t.Context(), Key{MemberID: "a1"}.Principal()); !has || err != nil {
		t.Errorf("an accepted invitation lost its role: %v", err)
	}
	if list := s.want(t, 200, "GET", invitations, "").body; strings.Count(list, `"Withdrawn"`) != 2 || strings.Contains(list, `"inviter"`) {
		t.Errorf("got %+v, want 2 withdrawn invitations and no inviter", list)
	}
}
