package azure

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/internal/crypto/identity"
	"synod/internal/managed/model"
)

// restoreBench has the network bank, and a backup whose manifest a test can change.
type restoreBench struct {
	*service
	t        *testing.T
	manifest model.BackupRecord
	copies   chan string // the calls of AllowCopy
}

const (
	bankPath  = base + "/bank"
	elsewhere = sub + "/resourceGroups/eve"
	twinPath  = elsewhere + "/providers/Microsoft.ConfidentialLedger/managedCCFs/twin"
)

func newRestoreBench(t *testing.T) *restoreBench {
	t.Helper()
	b := &restoreBench{t: t, copies: make(chan string, 100)}
	b.service = newService(t, func(c *Config) {
		c.FindBackup = func(context.Context, string, string) (model.BackupRecord, error) { return b.manifest, nil }
		c.AllowCopy = func(_ context.Context, from, to model.NetworkID, service string) error {
			b.copies <- from.Name + " " + to.Name + " " + service
			return nil
		}
	})
	b.makeGroup(t)
	b.want(t, 201, "PUT", elsewhere+"?api-version=2021-04-01", `{"location":"local"}`)
	b.want(t, 201, "PUT", bankPath+ownQuery, ownBody(`,"nodeCount":5,"readers":2,"deleteProtection":true,"backupPolicy":{"target":"s3://key:secret@bucket"}`))
	b.finish(t)
	b.manifest = model.BackupRecord{Share: "bank-1", Network: bankPath, At: b.clock.now(), Service: model.ServiceKey(testMember.CertPEM)}
	return b
}

func (b *restoreBench) grant(user, role, scope string) {
	b.t.Helper()
	if err := b.Store.AddRole(b.t.Context(), model.RoleAssignment{Principal: "cert:" + user, Role: role, Scope: scope}); err != nil {
		b.t.Fatal(err)
	}
}

func (b *restoreBench) restore(status int, user, target, more string) {
	b.t.Helper()
	if a := b.as(b.t, user, "POST", target+"/restore"+ownQuery, `{"fileShareName":"bank-1"`+more+`}`); a.status != status {
		b.t.Errorf("%s restores %+v with %s: got %d %s, want %d", user, b.manifest, more, a.status, a.body, status)
	}
}

func (b *restoreBench) named(name string) model.Network {
	b.t.Helper()
	n, err := b.Store.NetworkNamed(b.t.Context(), name)
	if err != nil {
		b.t.Fatal(err)
	}
	return n
}

func TestReconcilerLearnsOnlyOfAllowedRestores(t *testing.T) {
	b := newRestoreBench(t)
	b.grant("eve", "owner", elsewhere)
	b.restore(403, "eve", twinPath, "")
	b.grant("eve", "owner", bankPath)
	b.restore(202, "eve", twinPath, "")
	if len(b.copies) != 1 {
		t.Fatalf("got %d calls of AllowCopy, want 1", len(b.copies))
	}
	if got, want := <-b.copies, "bank twin "+b.manifest.Service; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOnlyTheOwnerOfTheSourceRestores(t *testing.T) {
	b := newRestoreBench(t)
	const ownStore = `,"uri":"file:///stores"`
	b.grant("eve", "owner", elsewhere)
	for _, role := range []string{"reader", "member", "operator"} {
		b.grant("eve", role, bankPath)
		b.restore(403, "eve", twinPath, "")
	}
	// Eve owns an earlier copy, which knows the source's service.
	b.want(t, 201, "PUT", twinPath+"2"+ownQuery, ownBody())
	other, err := identity.NewMember("other", "", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	status := model.Status{ServiceCertificate: other.CertPEM, PreviousIdentities: []model.Identity{{Certificate: testMember.CertPEM}}}
	if err := b.Store.PutStatus(t.Context(), b.named("twin2").ID, status); err != nil {
		t.Fatal(err)
	}
	genuine := b.manifest
	for _, network := range []string{"", twinPath + "2", twinPath, "/subscriptions/x"} {
		for _, service := range []string{genuine.Service, "", "unknown"} {
			b.manifest.Network, b.manifest.Service = network, service
			b.restore(403, "eve", twinPath, ownStore)
		}
	}
	// A manifest that names her own service passes, but only for a ledger of this service.
	b.manifest.Service = model.ServiceKey(other.CertPEM)
	b.restore(202, "eve", twinPath+"3", ownStore)
	if got := b.named("twin3").Desired.RestoreFrom.Services; !slices.Equal(got, []string{b.manifest.Service}) {
		t.Errorf("got the services %v, want only hers", got)
	}

	b.manifest = genuine
	b.grant("ann", "owner", bankPath)
	b.grant("ann", "operator", elsewhere)
	b.restore(202, "ann", twinPath, ownStore)
	entries, err := b.Store.Audit(t.Context(), model.AuditFilter{Target: bankPath, Limit: 2})
	if err != nil || len(entries) != 2 {
		t.Fatalf("got %+v, %v, want length 2", entries, err)
	}
	for i, want := range []string{"cert:ann accepted", "cert:eve 403 AuthorizationFailed"} {
		if got := entries[i].Principal + " " + entries[i].Result; !strings.EqualFold(got, want+": backup bank-1 to "+twinPath) {
			t.Errorf("the source's audit log has %q, want %q with backup and target", got, want)
		}
	}
}

func TestNetworkWithANewNameKeepsOnlyAScheduleForAStoreOfTheServer(t *testing.T) {
	for _, tt := range []struct {
		source model.BackupPolicy
		isKept bool
	}{
		{model.BackupPolicy{Target: "store:offsite", Every: time.Hour, Keep: 48}, true},
		{model.BackupPolicy{Target: "store:offsite", Continuous: true}, true},
		{model.BackupPolicy{Target: "s3://key:secret@bucket", Every: time.Hour}, false},
		{model.BackupPolicy{Target: "file:///theirs", Every: time.Hour}, false},
		{model.BackupPolicy{Target: "store:gone", Every: time.Hour}, false},
		{model.BackupPolicy{Keep: 3}, false},
	} {
		b := newRestoreBench(t)
		b.CheckTarget = func(address string) error {
			return map[string]error{"store:gone": model.ErrNotFound}[address]
		}
		bank := b.named("bank")
		bank.Desired.Backup = tt.source
		_, err := b.Store.PutDesired(t.Context(), bank, model.Precondition{}, nil)
		if err != nil {
			t.Fatal(err)
		}
		b.grant("ann", "owner", "/")
		b.restore(202, "ann", twinPath, "")
		want := b.BackupPolicy
		if tt.isKept {
			want = tt.source
		}
		got := b.named("twin").Desired.Backup
		if got != want {
			t.Errorf("from %+v: got %+v, want %+v", tt.source, got, want)
		}
	}
}

// Release 0.2.0 did not record which services a network has inherited by a restore in place.
func TestBackupBelongsToTheNetworkThatRanItsServiceFirst(t *testing.T) {
	b := newRestoreBench(t)
	other, err := identity.NewMember("other", "", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	now := b.clock.now()
	hours := func(n time.Duration) time.Time { return now.Add(n * time.Hour) }
	for _, name := range []string{"a-copy", "z-copy"} {
		b.want(t, 201, "PUT", base+"/"+name+ownQuery, ownBody())
		b.grant("eve", "owner", base+"/"+name)
	}
	for name, status := range map[string]model.Status{
		"bank": {MadeAt: hours(-3), ServiceCertificate: testMember.CertPEM},
		"a-copy": {MadeAt: hours(-4), ServiceCertificate: other.CertPEM, PreviousIdentities: []model.Identity{
			{Certificate: testMember.CertPEM, From: hours(-2), Until: hours(-1)},
		}},
		"z-copy": {ServiceCertificate: testMember.CertPEM}, // its restore has failed
	} {
		if err := b.Store.PutStatus(t.Context(), b.named(name).ID, status); err != nil {
			t.Fatal(err)
		}
	}
	b.grant("eve", "owner", elsewhere)
	b.grant("ann", "owner", bankPath)
	b.grant("ann", "operator", elsewhere)
	b.restore(403, "eve", twinPath+"2", "")
	b.restore(202, "ann", twinPath, "")
}

func TestRestoreInPlaceIsADeletion(t *testing.T) {
	b := newRestoreBench(t)
	const inPlace, keep = `,"inPlace":true`, base + "/keep"
	b.want(t, 201, "PUT", keep+ownQuery, ownBody())
	b.finish(t)
	b.grant("ann", "owner", bankPath)
	b.grant("ann", "operator", groupPath)
	b.restore(403, "ann", keep, inPlace)
	b.restore(409, "ann", bankPath, inPlace)
	b.want(t, 200, "PATCH", bankPath+ownQuery, `{"properties":{"deleteProtection":false}}`)
	b.restore(400, "ann", bankPath, inPlace+`,"nodeCount":3`)
	for _, x := range []struct {
		state  string
		status int
	}{{model.RunningPaused, 409}, {model.RunningActive, 202}} {
		b.want(t, 202, "PATCH", bankPath+ownQuery, `{"properties":{"runningState":"`+x.state+`"}}`)
		b.finish(t)
		b.restore(x.status, "ann", bankPath, inPlace+`,"nodeCount":5`)
	}
}

func TestRestoreUnderANewNameKeepsNodesAndRoles(t *testing.T) {
	for name, x := range map[string]struct {
		role    string // of the caller, in the other group
		deleted bool
		want    string
	}{
		"by an owner":          {"owner", false, "ann owner, bob member, cy member, dan reader"},
		"by an operator":       {"operator", false, "ann member, bob member, cy member, dan reader"},
		"of a deleted network": {"owner", true, "ann owner, bob member, cy member, dan reader"},
	} {
		t.Run(name, func(t *testing.T) {
			b := newRestoreBench(t)
			b.grant("ann", "owner", bankPath)
			b.grant("ann", x.role, elsewhere)
			b.grant("bob", "member", bankPath)
			b.grant("cy", "member", groupPath)
			b.grant("dan", "reader", bankPath)
			b.grant("admin", "owner", groupPath)
			b.grant("outsider", "member", bankPath+"2")
			if x.deleted {
				if err := b.Store.DeleteNetwork(t.Context(), b.named("bank").ID); err != nil {
					t.Fatal(err)
				}
				b.clock.move(time.Minute)
				b.grant("later", "member", bankPath)
			}
			b.restore(202, "ann", twinPath, "")
			if d := b.named("twin").Desired; d.NodeCount != 5 || d.Readers != 2 || d.Backup.Target != "" {
				t.Errorf("got %d nodes, %d readers and the store %q, want 5, 2 and none", d.NodeCount, d.Readers, d.Backup.Target)
			}
			all, err := b.Store.RoleAssignments(t.Context())
			var got []string
			for _, r := range all {
				if strings.EqualFold(r.Scope, twinPath) {
					got = append(got, fmt.Sprint(strings.TrimPrefix(r.Principal, "cert:"), " ", r.Role))
				}
			}
			if err != nil || strings.Join(got, ", ") != x.want {
				t.Errorf("got the roles %q and %v, want %s", got, err, x.want)
			}
		})
	}
}

func TestDeletedNetworkKeepsNoScheduleForALostStore(t *testing.T) {
	b := newRestoreBench(t)
	b.want(t, 200, "PATCH", bankPath+ownQuery, `{"properties":{"deleteProtection":false,"backupPolicy":{"target":"store:gone","every":"1h"}}}`)
	b.want(t, 202, "DELETE", bankPath+ownQuery, "")
	b.finish(t)
	b.CheckTarget = func(address string) error { return map[string]error{"store:gone": model.ErrNotFound}[address] }
	b.grant("ann", "owner", "/")
	b.restore(202, "ann", bankPath, "")
	got := b.named("bank").Desired.Backup
	if got != b.BackupPolicy {
		t.Errorf("got %+v, want the default policy", got)
	}
}
