package azure

import (
	"context"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
)

// as sends a request with the client certificate of a user.
func (s *service) as(t *testing.T, user, method, target, body string) response {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), method, "https://synod.example:8400"+target, strings.NewReader(body))
	r.Header.Set("Content-Type", "application/json")
	r.TLS = shown(user)
	w := httptest.NewRecorder()
	s.ServeHTTP(w, r)
	return response{w.Code, w.Header(), w.Body.String()}
}

// TestBackupsOfEarlierNetworks follows one name through three networks.
func TestBackupsOfEarlierNetworks(t *testing.T) {
	const bank = base + "/bank"
	var backups []model.BackupRecord
	s := newService(t, func(c *Config) {
		c.ListBackups = func(context.Context, string) ([]model.BackupRecord, error) { return backups, nil }
		c.FindBackup = func(context.Context, string, string) (model.BackupRecord, error) { return backups[0], nil }
	})
	s.makeGroup(t)
	step := func(status int, method, target, body string) {
		t.Helper()
		s.clock.move(time.Minute)
		s.want(t, status, method, target, body)
		s.finish(t)
		s.clock.move(time.Minute)
	}
	backUp := func(name string) {
		backups = append(backups, model.BackupRecord{Share: name, Network: bank, At: s.clock.now()})
	}
	owner := func(user, scope string) {
		t.Helper()
		if err := s.Store.AddRole(t.Context(), model.RoleAssignment{Principal: "cert:" + user, Role: "owner", Scope: scope}); err != nil {
			t.Fatal(err)
		}
	}
	sees := func(when string, want map[string]string) {
		t.Helper()
		for user, names := range want {
			var got []string
			for _, b := range s.as(t, user, "GET", sub+"/providers/Microsoft.ConfidentialLedger/backups"+ownQuery, "").field(t, "value").([]any) {
				got = append(got, b.(map[string]any)["share"].(string))
			}
			if strings.Join(got, " ") != names {
				t.Errorf("%s, %s sees %q, want %q", when, user, got, names)
			}
		}
	}
	refused := func(user, action, body string) {
		t.Helper()
		if a := s.as(t, user, "POST", bank+"/"+action+ownQuery, body); a.status != 403 || !strings.Contains(a.body, "belongs to a deleted network") {
			t.Errorf("%s, %s: got %d %s, want 403 for a backup of a deleted network", user, action, a.status, a.body)
		}
	}

	owner("early", bank)
	step(201, "PUT", bank+azure, createBody())
	owner("admin", groupPath)
	owner("old", bank)
	owner("creator", bank)
	backUp("first")
	sees("at first", map[string]string{"admin": "first", "early": "first", "old": "first"})

	step(202, "DELETE", bank+azure, "")
	owner("new", bank)
	s.clock.move(time.Minute)
	sees("after the deletion", map[string]string{"admin": "first", "old": "first", "new": ""})
	refused("new", "restore", `{"fileShareName":"first"}`)

	created := s.as(t, "creator", "PUT", bank+azure, createBody())
	if created.status != 201 {
		t.Fatalf("got %d %s, want 201", created.status, created.body)
	}
	s.finish(t)
	backUp("second")
	sees("with a new network", map[string]string{"admin": "first second", "creator": "second", "new": "second"})
	left := testkit.Must(s.Store.RoleAssignments(t.Context(), "cert:early", "cert:old"))
	if len(left) > 0 {
		t.Errorf("the new network has these roles of the deleted one: %+v", left)
	}
	refused("new", "restore", `{"fileShareName":"first","inPlace":true}`)
	refused("new", "rehearse", `{"fileShareName":"first"}`)

	step(202, "DELETE", bank+azure, "")
	sees("after the second deletion", map[string]string{"admin": "first second", "new": "second"})
	refused("new", "restore", `{"fileShareName":"first"}`)

	step(202, "POST", bank+"/restore"+ownQuery, `{"fileShareName":"second"}`)
	sees("after a restore", map[string]string{"admin": "first second", "new": "second"})
}

func TestOnlyMembersAndOwnersDownloadBackups(t *testing.T) {
	s := newService(t, func(*Config) {})
	backup := model.BackupRecord{Share: "b", Network: base + "/bank", At: s.clock.now()}
	for role, may := range map[string]bool{"reader": false, "operator": false, "member": true, "owner": true} {
		name := "cert:" + role
		err := s.Store.AddRole(t.Context(), model.RoleAssignment{Principal: name, Role: role, Scope: "/"})
		if err != nil {
			t.Fatal(err)
		}
		err = s.AllowDownload(t.Context(), Principal{Name: name}, "read", backup)
		if (err == nil) != may {
			t.Errorf("the role %s: %v, want a download: %t", role, err, may)
		}
	}
}

func TestBackupsLeaveTheBucketOfWhoeverHasLostTheRightToThem(t *testing.T) {
	const bucket = "s3://K:S@mine/x"
	member := strings.Repeat("ab", 32)
	b := newRestoreBench(t)
	choose := func(user string) {
		t.Helper()
		got := b.as(t, user, "PATCH", bankPath+ownQuery, `{"properties":{"backupPolicy":{"target":"`+bucket+`","every":"1h"}}}`)
		if got.status != 200 {
			t.Fatalf("got %d %s, want 200", got.status, got.body)
		}
	}
	wantTarget := func(when, want string) {
		t.Helper()
		got := b.named("bank").Desired.Backup
		if got.Target != want || got.Every != time.Hour {
			t.Errorf("%s: got %+v, want hourly backups to %q", when, got, want)
		}
	}
	b.grant("eve", "operator", "/")
	b.grant("eve", "member", bankPath)
	b.grant("ann", "owner", bankPath)
	choose("eve")
	testkit.NoError(t, b.Store.RemoveRole(t.Context(), model.RoleAssignment{Principal: "cert:ann", Role: "owner", Scope: bankPath}))
	wantTarget("after another's removal", bucket)
	before := b.named("bank")
	testkit.NoError(t, b.Store.RemoveRole(t.Context(), model.RoleAssignment{Principal: "cert:eve", Role: "member", Scope: bankPath}))
	wantTarget("after the removal of the role", "")
	testkit.Must(b.Store.PutDesired(t.Context(), before, model.Precondition{}, nil))
	wantTarget("after a request that was allowed before the removal", "")

	key := model.KeyPrincipal(member)
	testkit.NoError(t, b.Store.AddRole(t.Context(), model.RoleAssignment{Principal: key, Role: "owner", Scope: bankPath}))
	before.Desired.Backup.ChosenBy = chooserOf(Principal{Name: key}, bucket)
	testkit.Must(b.Store.PutDesired(t.Context(), before, model.Precondition{}, nil))
	wantTarget("while the key is a member", bucket)
	testkit.NoError(t, b.Store.EndAccess(t.Context(), model.Departure{Network: bankPath, MemberID: member}))
	wantTarget("after the members' vote", "")
}
