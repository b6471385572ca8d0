package resources

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	_ "modernc.org/sqlite" // the driver of the accounts' store

	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/managed/model/storetest"
	"synod/operator/internal/apiserver"
)

func TestBackupsLeaveTheBucketOfWhoeverHasLostTheRightToThem(t *testing.T) {
	m := newManager(t, apiserver.Start(t))
	s := newStore(t, m, time.Now)
	run(t, m)
	apiserver.MakeNamespace(t, s.direct, Namespace(storetest.Subscription, storetest.Groups[0]))
	accounts := testkit.Must(model.OpenStore(t.Context(), filepath.Join(t.TempDir(), "server.db"), time.Now))
	t.Cleanup(func() { testkit.NoError(t, accounts.Close()) })
	role := model.RoleAssignment{Principal: "cert:eve", Role: "member", Scope: "/"}
	testkit.NoError(t, accounts.AddRole(t.Context(), role))
	choose := func(name string) model.NetworkID {
		n := storetest.Network(name)
		n.Desired.Backup = model.BackupPolicy{Target: "s3://eve/x", Every: time.Hour, ChosenBy: &model.Chooser{Names: []string{role.Principal}}}
		return testkit.Must(s.PutDesired(t.Context(), n, model.Precondition{}, nil)).ID
	}
	wantTarget := func(when string, id model.NetworkID, want string) {
		t.Helper()
		testkit.NoError(t, s.EndOrphanedTargets(t.Context(), accounts))
		got := testkit.Must(s.Network(t.Context(), id)).Desired.Backup
		if got.Target != want || got.Every != time.Hour {
			t.Errorf("%s: got %+v, want hourly backups to %q", when, got, want)
		}
	}
	bank, shop := choose("bank"), choose("shop")
	wantTarget("with the role", bank, "s3://eve/x")
	edited := testkit.Must(s.get(t.Context(), shop, true))
	edited.Spec.Backup.URI = "s3://admin/x"
	testkit.NoError(t, s.client.Update(t.Context(), edited))

	testkit.NoError(t, accounts.RemoveRole(t.Context(), role))
	wantTarget("without the role", bank, "")
	wantTarget("after a change with kubectl", shop, "s3://admin/x")
	reasons := 0
	for _, entry := range testkit.Must(accounts.Audit(t.Context(), model.AuditFilter{Limit: 10})) {
		reasons += strings.Count(entry.Result, "cert:eve has chosen s3://eve/x")
	}
	if reasons != 1 {
		t.Errorf("the audit log gives the reason %d times, want once", reasons)
	}
}
