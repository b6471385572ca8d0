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
	_, err := s.Accept(t.Context(), accepted, "", Key{MemberID: "a1"})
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
	if _, err := s.Accept(t.Context(), byAnn, "", Key{MemberID: "b2"}); err == nil {
		t.Error("an invitation that has ended was accepted")
	}
	if has, err := s.HasRole(t.Context(), Key{MemberID: "a1"}.Principal()); !has || err != nil {
		t.Errorf("an accepted invitation lost its role: %v", err)
	}
	if list := s.want(t, 200, "GET", invitations, "").body; strings.Count(list, `"Withdrawn"`) != 2 || strings.Contains(list, `"inviter"`) {
		t.Errorf("got %+v, want 2 withdrawn invitations and no inviter", list)
	}
}

func TestMembersInviteAndWithdrawOnlyTheirGuests(t *testing.T) {
	const bank, invitations = base + "/bank", base + "/bank/invitations"
	s := newService(t, func(c *Config) {
		c.PortalURL = "https://synod.example/portal/"
		c.IsMember = func(_ model.Network, id string) bool { return id == "voted-in" }
	})
	s.makeGroup(t)
	s.want(t, 201, "PUT", bank+azure, createBody())
	for principal, role := range map[string]string{"cert:ann": "member", "cert:bob": "member", "cert:eve": "operator", "key:promoted": "owner"} {
		if err := s.Store.AddRole(t.Context(), model.RoleAssignment{Principal: principal, Role: role, Scope: bank}); err != nil {
			t.Fatal(err)
		}
	}
	want := func(status int, who, method, path, in string) response {
		t.Helper()
		got := s.as(t, who, method, path+ownQuery, in)
		if got.status != status {
			t.Fatalf("%s, %s %s: got %d, %s, want %d", who, method, in, got.status, got.body, status)
		}
		return got
	}
	want(403, "eve", "POST", invitations, `{"name":"x"}`)
	want(400, "ann", "POST", invitations, `{"name":"x","role":"owner"}`)
	want(400, "ann", "POST", invitations, `{"name":"x","replaces":"x"}`)
	for key, status := range map[string]int{"guest": 204, "voted-in": 403, "promoted": 403} {
		made := want(201, "ann", "POST", invitations, `{"name":"x","recovery":false}`)
		_, secret, _ := strings.Cut(made.field(t, "link").(string), "#")
		if _, err := s.Accept(t.Context(), secret, "", Key{MemberID: key}); err != nil {
			t.Fatal(err)
		}
		path := invitations + "/" + made.field(t, "id").(string)
		want(403, "bob", "DELETE", path, "")
		want(status, "ann", "DELETE", path, "")
	}
}
