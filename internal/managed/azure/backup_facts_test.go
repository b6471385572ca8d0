package azure

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/managed/api"
	"synod/internal/managed/model"
)

func TestOnlyMembersAndOwnersChooseAnAddressForBackups(t *testing.T) {
	b := newRestoreBench(t)
	b.grant("op", "operator", "/")
	b.grant("both", "operator", "/")
	b.grant("both", "member", groupPath)
	policy := func(address string) string { return `"backupPolicy":{"target":"` + address + `"}` }
	for user, addresses := range map[string]map[string]bool{
		"op":   {"s3://K:S@mine/x": false, "file:///srv/mine": false, "store:offsite": true},
		"both": {"s3://K:S@mine/y": true},
	} {
		for address, allowed := range addresses {
			for _, r := range [][3]string{
				{"POST", bankPath + "/backup" + ownQuery, `{"uri":"` + address + `"}`},
				{"POST", bankPath + "/backup" + azure, `{"uri":"` + address + `"}`},
				{"PATCH", bankPath + ownQuery, `{"properties":{` + policy(address) + `}}`},
				{"PUT", base + "/new" + ownQuery, ownBody("," + policy(address))},
			} {
				got := b.as(t, user, r[0], r[1], r[2])
				if allowed && got.status >= 300 || !allowed && got.status != 403 {
					t.Errorf("%s, %s %s with %s: got %d %s", user, r[0], r[1], address, got.status, got.body)
				}
				b.finish(t)
			}
		}
	}
	shown := b.as(t, "op", "GET", bankPath+ownQuery, "").field(t, "properties.backupPolicy")
	got := b.as(t, "op", "PATCH", bankPath+ownQuery, `{"properties":{"backupPolicy":`+jsonText(shown)+`}}`)
	if got.status != 200 {
		t.Errorf("the policy as it was read: got %d %s", got.status, got.body)
	}
}

func TestRestoreThatUndoesRetentionNeedsConsent(t *testing.T) {
	b := newRestoreBench(t)
	b.grant("eve", "owner", "/")
	n := b.named("bank")
	n.Status.Retention = &model.Retention{UpTo: 40, VotedBy: 45, Horizon: 40, RecordedAt: 50}
	testkit.NoError(t, b.Store.PutStatus(t.Context(), n.ID, n.Status))
	for seqno, want := range map[uint64]string{44: "ends that retention", 49: "brings back"} {
		b.manifest.Seqno = seqno
		got := b.as(t, "eve", "POST", twinPath+"/restore"+ownQuery, `{"fileShareName":"bank-1"}`)
		if got.code(t) != model.CodeRestoreUndoesErasure || !strings.Contains(got.body, want) {
			t.Errorf("a backup up to %d: got %d %s, want %q", seqno, got.status, got.body, want)
		}
	}
	b.restore(202, "eve", twinPath, `,"acceptErased":true`)
	b.manifest.Seqno = 50
	b.restore(202, "eve", twinPath+"2", "")
}

func TestDeletionKeepsAFinalBackupThatItsUsersFind(t *testing.T) {
	b := newRestoreBench(t)
	b.Deleted = b.Store.DeletedNetworks
	b.BackupPolicy = model.DefaultBackupPolicy()
	b.ListBackups = func(_ context.Context, address string) ([]model.BackupRecord, error) {
		if address != "s3://key:secret@bucket" {
			return nil, nil
		}
		return []model.BackupRecord{b.manifest}, nil
	}
	listed := func(user string) []model.BackupRecord {
		var list api.List[model.BackupRecord]
		testkit.NoError(t, json.Unmarshal([]byte(b.as(t, user, "GET", sub+"/providers/Microsoft.ConfidentialLedger/backups"+ownQuery, "").body), &list))
		return list.Value
	}
	b.grant("ann", "reader", bankPath)
	b.grant("eve", "owner", elsewhere)
	b.want(t, 200, "PATCH", bankPath+ownQuery, `{"properties":{"deleteProtection":false}}`)
	b.want(t, 400, "DELETE", bankPath+azure+"&skipFinalBackup=yes", "")
	b.want(t, 202, "DELETE", bankPath+azure, "")
	b.want(t, 409, "DELETE", bankPath+azure+"&skipFinalBackup=true", "")
	b.finish(t)
	if got := listed("ann"); len(got) != 1 || !got[0].NetworkDeleted || len(listed("eve")) != 0 {
		t.Errorf("got %+v for its reader, and %+v for a stranger", got, listed("eve"))
	}

	b.want(t, 201, "PUT", base+"/new"+azure, createBody())
	b.want(t, 201, "PUT", base+"/none"+ownQuery, ownBody(`,"backupPolicy":{"every":""}`))
	b.want(t, 202, "POST", twinPath+"/restore"+ownQuery, `{"fileShareName":"bank-1"}`)
	for name, want := range map[string]time.Duration{"new": 24 * time.Hour, "none": 0, "twin": 24 * time.Hour} {
		if got := b.named(name).Desired.Backup; got != (model.BackupPolicy{Every: want, Keep: 7}) {
			t.Errorf("%s: got the policy %+v", name, got)
		}
	}
}

func TestRestoreTakesNoStoreFromAFailedCreation(t *testing.T) {
	b := newRestoreBench(t)
	b.grant("eve", "owner", "/")
	want := b.named("bank").Desired.Backup
	b.want(t, 200, "PATCH", bankPath+ownQuery, `{"properties":{"deleteProtection":false}}`)
	b.want(t, 202, "DELETE", bankPath+azure, "")
	b.finish(t)
	b.want(t, 201, "PUT", bankPath+ownQuery, ownBody(`,"backupPolicy":{"target":"s3://K:S@other"}`))
	finish(t.Context(), t, b.Store, &model.Error{Code: model.CodeOperationTimedOut, Message: "no node has started"})
	b.restore(202, "eve", bankPath, "")
	if got := b.named("bank").Desired.Backup; got != want {
		t.Errorf("got the policy %+v, want that of the deleted network, %+v", got, want)
	}
}

func TestFinalBackupOutlastsASecondDeletionOfItsName(t *testing.T) {
	b := newRestoreBench(t)
	b.Deleted = b.Store.DeletedNetworks
	b.grant("eve", "owner", "/")
	first := b.named("bank").Desired
	b.ListBackups = func(_ context.Context, address string) ([]model.BackupRecord, error) {
		if address != first.Backup.Target {
			return nil, nil
		}
		return []model.BackupRecord{b.manifest}, nil
	}
	b.want(t, 200, "PATCH", bankPath+ownQuery, `{"properties":{"deleteProtection":false}}`)
	b.want(t, 202, "DELETE", bankPath+azure, "")
	b.finish(t)
	b.want(t, 201, "PUT", bankPath+ownQuery, ownBody(""))
	finish(t.Context(), t, b.Store, &model.Error{Code: model.CodeOperationTimedOut, Message: "no node has started"})
	b.want(t, 202, "DELETE", bankPath+azure, "")
	b.finish(t)

	listed := b.as(t, "eve", "GET", sub+"/providers/Microsoft.ConfidentialLedger/backups"+ownQuery, "")
	if !strings.Contains(listed.body, b.manifest.Share) {
		t.Errorf("got %s, want the backup of the first network", listed.body)
	}
	b.restore(202, "eve", bankPath, "")
	got := b.named("bank").Desired
	if got.NodeCount != first.NodeCount || got.Backup.Target != first.Backup.Target || len(got.RestoreFrom.Services) != 1 {
		t.Errorf("got %+v, want the settings and the key of the first network", got)
	}
}

func TestListMarksALaterBackupOfADeletedPredecessor(t *testing.T) {
	b := newRestoreBench(t)
	restored := model.Identity{Certificate: testkit.Must(identity.NewMember("service", "", time.Now())).CertPEM, From: b.clock.now()}
	successor := b.named("bank")
	predecessor := model.Deleted{Network: successor}
	predecessor.Status.PreviousIdentities = []model.Identity{restored}
	b.Deleted = func(context.Context) ([]model.Deleted, error) { return []model.Deleted{predecessor}, nil }
	successor.Status.ServiceCertificate = restored.Certificate
	successor.Status.Retention = &model.Retention{Horizon: 5, Erased: 5}
	testkit.NoError(t, b.Store.PutStatus(t.Context(), successor.ID, successor.Status))
	backups := []model.BackupRecord{b.manifest}
	testkit.NoError(t, b.describeBackups(t.Context(), backups))
	if !backups[0].BlocksErasure || !backups[0].NetworkDeleted {
		t.Errorf("got %+v, want it to block the erasure", backups[0])
	}
}
