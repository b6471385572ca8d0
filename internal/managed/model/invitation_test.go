package model

import (
	"crypto/sha256"
	"errors"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"synod/internal/lab/testkit"
)

func testInvitation(c *clock, name string) Invitation {
	return Invitation{
		ID: NewGUID(), Network: testNetwork("bank").ID.ResourceID(), Name: name, Role: "member", Recovery: true,
		CreatedAt: c.now(), CreatedBy: "ann", ExpiresAt: c.now().Add(time.Hour),
	}
}

// TestInvitationIsAcceptedOnce accepts an invitation from many places at once: one gets the role.
func TestInvitationIsAcceptedOnce(t *testing.T) {
	c := newClock()
	s, err := OpenStore(t.Context(), filepath.Join(t.TempDir(), "server.db"), c.now)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	i, digest := testInvitation(c, "Contoso"), sha256.Sum256([]byte("secret"))
	if err := s.AddInvitation(t.Context(), i, digest); err != nil {
		t.Fatal(err)
	}
	if _, err := s.InvitationWith(t.Context(), sha256.Sum256([]byte("guess"))); !errors.Is(err, ErrNotFound) {
		t.Errorf("got %v, want %v", err, ErrNotFound)
	}
	var all sync.WaitGroup
	results := make([]error, 8)
	for n := range results {
		all.Go(func() {
			_, results[n] = s.AcceptInvitation(t.Context(), digest, "", strings.Repeat("ab", 31)+string(rune('0'+n))+"0", "certificate", "key") //nolint:gosec // a test's numbers are small
		})
	}
	all.Wait()
	accepted := 0
	for _, err := range results {
		if err == nil {
			accepted++
		} else if !errors.Is(err, ErrInvitationSpent) {
			t.Errorf("got %v, want %v", err, ErrInvitationSpent)
		}
	}
	got, err := s.InvitationWith(t.Context(), digest)
	if accepted != 1 || err != nil || got.State != InvitationAccepted || got.Name != "Contoso" || got.Certificate != "certificate" {
		t.Errorf("%d accepted: %+v, %v", accepted, got, err)
	}
	roles, err := s.RoleAssignments(t.Context())
	if err != nil || len(roles) != 1 || roles[0].Principal != KeyPrincipal(got.MemberID) || roles[0].Scope != i.Network || roles[0].Role != "member" {
		t.Errorf("got %+v, %v, want the role member for the key on the network", roles, err)
	}
	if err := roles[0].Check(); err != nil {
		t.Error(err)
	}

	// Who withdraws it takes the role and the sessions back.
	session := Session{ID: "s", Principal: roles[0].Principal, ExpiresAt: c.now().Add(time.Hour)}
	if err := errors.Join(s.AddSession(t.Context(), session), s.WithdrawInvitation(t.Context(), i.Network, i.ID)); err != nil {
		t.Fatal(err)
	}
	if roles, err = s.RoleAssignments(t.Context()); err != nil || len(roles) != 0 {
		t.Errorf("got %+v, %v, want no roles", roles, err)
	}
	if _, err := s.Session(t.Context(), "s"); !errors.Is(err, ErrNotFound) {
		t.Errorf("got %v, want %v", err, ErrNotFound)
	}
	if err := s.WithdrawInvitation(t.Context(), i.Network, i.ID); !errors.Is(err, ErrNotFound) {
		t.Errorf("got %v, want %v", err, ErrNotFound)
	}
	if err := s.WithdrawInvitation(t.Context(), "/other", i.ID); !errors.Is(err, ErrNotFound) {
		t.Errorf("got %v, want %v", err, ErrNotFound)
	}
}

func TestInvitationsAreValidatedBoundedAndExpire(t *testing.T) {
	c := newClock()
	s, err := OpenStore(t.Context(), filepath.Join(t.TempDir(), "server.db"), c.now)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for name, change := range map[string]func(*Invitation){
		"no name": func(i *Invitation) { i.Name = " " }, "long name": func(i *Invitation) { i.Name = strings.Repeat("x", 101) },
		"no text": func(i *Invitation) { i.Name = "\xff" }, "owner": func(i *Invitation) { i.Role = "owner" },
		"share without a vote": func(i *Invitation) { i.Role = "reader" }, "too long": func(i *Invitation) { i.ExpiresAt = i.CreatedAt.Add(31 * 24 * time.Hour) },
		"over before it begins": func(i *Invitation) { i.ExpiresAt = i.CreatedAt },
	} {
		i := testInvitation(c, "Contoso")
		change(&i)
		var refused *Error
		if err := s.AddInvitation(t.Context(), i, sha256.Sum256([]byte(name))); !errors.As(err, &refused) {
			t.Errorf("%s: got %v, want an *Error", name, err)
		}
	}
	for n := range invitationsMax + 1 {
		err := s.AddInvitation(t.Context(), testInvitation(c, "Contoso"), sha256.Sum256([]byte{byte(n)}))
		if (err != nil) != (n == invitationsMax) {
			t.Errorf("%d: got %v, want an error only at the limit", n, err)
		}
	}
	c.move(time.Hour)
	digest := sha256.Sum256([]byte{0})
	if i, err := s.InvitationWith(t.Context(), digest); err != nil || i.State != InvitationExpired {
		t.Errorf("got %+v, %v, want an expired invitation", i, err)
	}
	if _, err := s.AcceptInvitation(t.Context(), digest, "", "m", "c", ""); !errors.Is(err, ErrInvitationSpent) {
		t.Errorf("got %v, want %v", err, ErrInvitationSpent)
	}
	c.move(invitationKept + time.Second)
	if err := s.Prune(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := s.InvitationWith(t.Context(), digest); !errors.Is(err, ErrNotFound) {
		t.Errorf("got %v, want %v", err, ErrNotFound)
	}
}

// TestSessionsAreBoundedAndExpire bounds the sessions of one user, and forgets them after their
// time.
func TestSessionsAreBoundedAndExpire(t *testing.T) {
	c := newClock()
	s, err := OpenStore(t.Context(), filepath.Join(t.TempDir(), "server.db"), c.now)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for n := range sessionsMax + 1 {
		if err := s.AddSession(t.Context(), Session{ID: NewGUID(), Principal: "ann", Browser: string(rune('A' + n%26)), ExpiresAt: c.now().Add(time.Hour)}); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.AddSession(t.Context(), Session{ID: "b", Principal: "bob", ExpiresAt: c.now().Add(2 * time.Hour)}); err != nil {
		t.Fatal(err)
	}
	if all, err := s.Sessions(t.Context(), "ann"); err != nil || len(all) != sessionsMax {
		t.Errorf("got %v, %v, want %v", len(all), err, sessionsMax)
	}
	c.move(time.Hour)
	if all, err := s.Sessions(t.Context(), ""); err != nil || len(all) != 1 || all[0].ID != "b" {
		t.Errorf("got %+v, %v, want only the session b", all, err)
	}
	if err := errors.Join(s.EndSession(t.Context(), "b")); err != nil {
		t.Error(err)
	}
	if err := s.EndSession(t.Context(), "b"); !errors.Is(err, ErrNotFound) {
		t.Errorf("got %v, want %v", err, ErrNotFound)
	}
}

func TestInvitationsOfDeletedNetworks(t *testing.T) {
	c := newClock()
	s := openTestStore(t, c)
	join := func(member string) {
		t.Helper()
		digest := sha256.Sum256([]byte(NewGUID()))
		if err := s.AddInvitation(t.Context(), testInvitation(c, member), digest); err != nil {
			t.Fatal(err)
		}
		if _, err := s.AcceptInvitation(t.Context(), digest, "", member, "certificate", "key"); err != nil {
			t.Fatal(err)
		}
	}
	n := testNetwork("bank")
	want := func(roles, invitations int) {
		t.Helper()
		err := s.ForgetInvitations(t.Context(), []Network{n})
		r, err2 := s.RoleAssignments(t.Context())
		i, err3 := s.Invitations(t.Context(), n.ID.ResourceID())
		if err := errors.Join(err, err2, err3); err != nil || len(r) != roles || len(i) != invitations {
			t.Errorf("roles %+v, %d invitations, %v", r, len(i), err)
		}
	}
	n.CreatedAt, n.Status.ServiceCertificate, n.Desired.RestoreFrom = c.now(), "PEM", nil
	if err := s.AddRole(t.Context(), RoleAssignment{Principal: "cert:ann", Role: "owner", Scope: n.ID.ResourceID()}); err != nil {
		t.Fatal(err)
	}
	join("leaves")
	join("returns")
	want(3, 2)
	c.move(time.Minute)
	n.CreatedAt, n.Desired.RestoreFrom = c.now(), &RestoreSource{}
	want(3, 2)
	n.Desired.RestoreFrom = nil
	join("returns")
	want(2, 1)

	// A restore under a new name copies a role without its invitation.
	n.ID.Name = "copy"
	if err := s.AddRole(t.Context(), RoleAssignment{Principal: KeyPrincipal("returns"), Role: "member", Scope: n.ID.ResourceID(), AddedBy: byInvitation + "ann"}); err != nil {
		t.Fatal(err)
	}
	want(3, 0)
	n.CreatedAt = n.CreatedAt.Add(time.Minute)
	want(2, 0)
}

func TestInvitationBelongsToItsNetworkWhateverTheClockSaid(t *testing.T) {
	c := newClock()
	s := openTestStore(t, c)
	own := testNetwork("bank")
	own.CreatedAt, own.Status.ServiceCertificate, own.Desired.RestoreFrom = c.now().Add(time.Hour), "PEM", nil
	successor := own
	successor.CreatedAt = c.now().Add(-time.Hour)
	i, digest := testInvitation(c, "Contoso"), sha256.Sum256([]byte("secret"))
	i.Instance = own.Instance()
	testkit.NoError(t, s.AddInvitation(t.Context(), i, digest))
	i = testkit.Must(s.AcceptInvitation(t.Context(), digest, "", "member", "certificate", "key"))
	want := func(n Network, count int) {
		t.Helper()
		testkit.NoError(t, s.ForgetInvitations(t.Context(), []Network{n}))
		roles := testkit.Must(s.RoleAssignments(t.Context()))
		kept := testkit.Must(s.Invitations(t.Context(), i.Network))
		if len(roles) != count || len(kept) != count || i.IsFor(n) != (count == 1) {
			t.Errorf("got %d roles, %d invitations and IsFor %t, want %d of each", len(roles), len(kept), i.IsFor(n), count)
		}
	}
	want(own, 1)
	want(successor, 0)
}
