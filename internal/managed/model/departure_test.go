package model

import (
	"crypto/sha256"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestEndAccessEndsWhatDerivesFromTheKey(t *testing.T) {
	c := newClock()
	s := openTestStore(t, c)
	ctx := t.Context()
	must := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	digest := func(secret string) [sha256.Size]byte { return sha256.Sum256([]byte(secret)) }
	old := strings.Repeat("0", 64)
	key := KeyPrincipal(old)
	bank := testNetwork("bank").ID.ResourceID()
	later := c.now().Add(time.Hour)
	for member, by := range map[string]string{old: "ann", "reader": "ann", "voted-in": key, "thief": key + " (access token x)"} {
		i := testInvitation(c, member)
		i.CreatedBy = by
		must(s.AddInvitation(ctx, i, digest(member)))
		_, err := s.AcceptInvitation(ctx, digest(member), "", member, "certificate", "key")
		must(err, s.AddSession(ctx, Session{ID: member, Principal: KeyPrincipal(member), ExpiresAt: later}),
			s.AddToken(ctx, AccessToken{ID: member, Owner: KeyPrincipal(member), Scope: bank, ExpiresAt: later}, digest(member)))
	}
	byKey := testInvitation(c, "by the key")
	byKey.Inviter.Names = []string{key}
	forKey := testInvitation(c, "for the key")
	forKey.Replaces = old
	must(s.AddInvitation(ctx, byKey, digest(byKey.Name)), s.AddInvitation(ctx, forKey, digest(forKey.Name)),
		s.AddRole(ctx, RoleAssignment{Principal: key, Role: "operator", Scope: strings.ToUpper(bank)}),
		s.AddRole(ctx, RoleAssignment{Principal: key, Role: "reader", Scope: bank + "-other"}))

	must(s.EndAccess(ctx, Departure{Network: bank, MemberID: old, Successor: "new", Members: []string{"new", "voted-in"}}))

	roles, err := s.RoleAssignments(ctx)
	must(err)
	var got []string
	for _, r := range roles {
		got = append(got, r.MemberID()+" "+r.Role)
	}
	slices.Sort(got)
	if want := []string{old + " reader", "new member", "new reader", "reader member", "voted-in member"}; !slices.Equal(got, want) {
		t.Errorf("got roles %v, want %v", got, want)
	}
	for name, stays := range map[string]bool{old: false, "thief": false, byKey.Name: false, forKey.Name: false, "reader": true, "voted-in": true} {
		_, session := s.Session(ctx, name)
		_, token := s.TokenWith(ctx, digest(name))
		i, err := s.InvitationWith(ctx, digest(name))
		must(err)
		if (session == nil) != stays || (token == nil) != stays || (i.State != InvitationWithdrawn) != stays {
			t.Errorf("%s: got session %v, token %v, invitation %s; want them to stay: %t", name, session, token, i.State, stays)
		}
	}
}

func TestVoteGivesNoRoleAboveMember(t *testing.T) {
	s := openTestStore(t, newClock())
	bank := testNetwork("bank").ID.ResourceID()
	added := s.AddRole(t.Context(), RoleAssignment{Principal: KeyPrincipal("founder"), Role: "owner", Scope: bank})
	ended := s.EndAccess(t.Context(), Departure{Network: bank, MemberID: "founder", Successor: "other", Members: []string{"other"}})
	roles, err := s.RoleAssignments(t.Context())
	err = errors.Join(added, ended, err)
	if err != nil || len(roles) != 1 || roles[0].MemberID() != "other" || roles[0].Role != "member" {
		t.Errorf("got %v and %v, want only the role member for the new key", roles, err)
	}
}
