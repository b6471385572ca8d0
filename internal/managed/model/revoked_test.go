package model

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit"
)

// validIn names the credentials that a store accepts.
func validIn(t *testing.T, s *Store) string {
	t.Helper()
	var names []string
	for _, token := range testkit.Must(s.Tokens(t.Context(), "")) {
		names = append(names, "token "+token.ID)
	}
	for _, session := range testkit.Must(s.Sessions(t.Context(), "")) {
		names = append(names, "session "+session.ID)
	}
	for _, role := range testkit.Must(s.RoleAssignments(t.Context())) {
		names = append(names, fmt.Sprintf("role %.8s", role.Principal))
	}
	for _, i := range testkit.Must(s.Invitations(t.Context(), testNetwork("bank").ID.ResourceID())) {
		if i.State == InvitationOpen {
			names = append(names, "link "+i.Name)
		}
	}
	slices.Sort(names)
	return strings.Join(names, ", ")
}

func TestRestoreRevivesNoRevokedCredential(t *testing.T) {
	ctx, c := t.Context(), newClock()
	path, network := filepath.Join(t.TempDir(), "server.db"), testNetwork("bank").ID.ResourceID()
	s := testkit.Must(OpenStore(ctx, path, c.now))
	reopen := func(between func()) {
		testkit.NoError(t, s.Close())
		between()
		s = testkit.Must(OpenStore(ctx, path, c.now))
	}
	defer func() { testkit.NoError(t, s.Close()) }()
	digest := func(name string) [sha256.Size]byte { return sha256.Sum256([]byte(name)) }
	role := func(principal string) RoleAssignment {
		return RoleAssignment{Principal: principal, Role: "owner", Scope: "/"}
	}
	for _, name := range []string{"ann", "eve"} {
		testkit.NoError(t, s.AddRole(ctx, role("cert:"+name)))
		testkit.NoError(t, s.AddToken(ctx, AccessToken{ID: name, Owner: "cert:ann"}, digest(name)))
		testkit.NoError(t, s.AddSession(ctx, Session{ID: name, Principal: "cert:ann", ExpiresAt: c.now().Add(time.Hour)}))
	}
	testkit.NoError(t, s.AddRole(ctx, role("cert:bob")))
	ids := map[string]string{}
	for _, name := range []string{"open", "withdrawn", "used", "expelled", "departed"} {
		i := testInvitation(c, name)
		ids[name] = i.ID
		testkit.NoError(t, s.AddInvitation(ctx, i, digest(name)))
	}
	accept := func(name, member string) {
		testkit.Must(s.AcceptInvitation(ctx, digest(name), "", strings.Repeat(member, 64), "certificate", "key"))
	}
	accept("expelled", "1")
	accept("departed", "2")
	var backup []byte
	reopen(func() { backup = testkit.Must(os.ReadFile(path)) })

	testkit.NoError(t, s.RevokeToken(ctx, "eve"))
	testkit.NoError(t, s.EndSession(ctx, "eve"))
	testkit.NoError(t, s.RemoveRole(ctx, role("cert:eve")))
	testkit.NoError(t, s.RemoveRoleAs(ctx, role("cert:bob"), []string{"cert:ann"}))
	if s.RemoveRoleAs(ctx, role("cert:ann"), []string{"cert:ann"}) == nil {
		t.Fatal("the last owner has removed itself")
	}
	testkit.NoError(t, s.WithdrawInvitation(ctx, network, ids["withdrawn"]))
	testkit.NoError(t, s.WithdrawInvitation(ctx, network, ids["expelled"]))
	testkit.NoError(t, s.EndAccess(ctx, Departure{Network: network, MemberID: strings.Repeat("2", 64)}))
	accept("used", "3")
	reopen(func() { testkit.NoError(t, os.WriteFile(path, backup, 0o600)) })

	const want = "link open, role cert:ann, session ann, token ann"
	got := validIn(t, s)
	if got != want {
		t.Errorf("after the restore: got %s, want %s", got, want)
	}
	entries := testkit.Must(s.Audit(ctx, AuditFilter{}))
	if len(entries) != 1 || entries[0].Action != "revocations/repeat" {
		t.Errorf("the audit log has %+v, want one entry about the revocations", entries)
	}

	c.move(time.Minute)
	testkit.NoError(t, s.AddRole(ctx, role("cert:eve")))
	reopen(func() {})
	if !strings.Contains(validIn(t, s), "role cert:eve") {
		t.Error("a role that was given again has ended at the next start")
	}
}
