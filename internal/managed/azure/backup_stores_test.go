package azure

import (
	"context"
	"io"
	"slices"
	"strings"
	"testing"

	"synod/internal/managed/model"
)

const (
	bankStore   = "s3://key:secret@bucket" // of newRestoreBench
	bankLive    = "bank-live-0123abcd"
	backupsPath = sub + "/providers/Microsoft.ConfidentialLedger/backups"
)

// recordedFiles records the stores in which backups are verified and deleted.
type recordedFiles struct {
	BackupFiles
	calls []string
}

func (f *recordedFiles) VerifyBackup(_ context.Context, b model.BackupRecord, _ []string) (*model.BackupCheck, error) {
	f.calls = append(f.calls, "verify "+b.Target)
	return &model.BackupCheck{}, nil
}

func (f *recordedFiles) DeleteBackup(_ context.Context, b model.BackupRecord) error {
	f.calls = append(f.calls, "delete "+b.Target)
	return nil
}

func (f *recordedFiles) WriteBackup(_ context.Context, _ model.BackupRecord, archive io.Writer) error {
	_, err := io.WriteString(archive, "the files")
	return err
}

func TestOnlyMembersAndOwnersOfTheNetworkGetABackupsArchive(t *testing.T) {
	b := newRestoreBench(t)
	b.BackupFiles = &recordedFiles{}
	b.grant("eve", "owner", elsewhere)
	b.grant("otto", "operator", bankPath)
	b.grant("mia", "member", bankPath)
	b.grant("olga", "owner", bankPath)
	for user, want := range map[string]int{"eve": 403, "otto": 403, "mia": 200, "olga": 200} {
		got := b.as(t, user, "GET", backupsPath+"/"+bankLive+"/archive"+ownQuery, "")
		if got.status != want || (got.body == "the files") != (want == 200) {
			t.Errorf("%s: got %d %s, want %d", user, got.status, got.body, want)
		}
	}
}

func TestRefusedDownloadIsInTheNetworksAuditLog(t *testing.T) {
	b := newRestoreBench(t)
	b.BackupFiles = &recordedFiles{}
	b.grant("otto", "operator", bankPath)
	b.as(t, "otto", "GET", backupsPath+"/"+bankLive+"/archive"+ownQuery, "")
	entries, err := b.Store.Audit(t.Context(), model.AuditFilter{Target: bankPath, Limit: 1})
	if err != nil || len(entries) != 1 || !strings.HasSuffix(entries[0].Action, "/archive/read") || !strings.HasPrefix(entries[0].Result, "403") {
		t.Errorf("got %+v and %v, want the refusal", entries, err)
	}
}

func TestVerifyAndDeleteNeedTheirRightOnTheNetwork(t *testing.T) {
	b, files := newRestoreBench(t), &recordedFiles{}
	b.BackupFiles = files
	for _, test := range []struct {
		user, role, scope string
		verify, remove    int
	}{
		{"eve", "owner", elsewhere, 403, 403},
		{"rita", "reader", bankPath, 403, 403},
		{"otto", "operator", bankPath, 200, 403},
		{"mia", "member", bankPath, 200, 403}, // synod backup fetch asks for the key first
		{"olga", "owner", bankPath, 200, 204},
	} {
		b.grant(test.user, test.role, test.scope)
		verify := b.as(t, test.user, "POST", backupsPath+"/"+bankLive+"/verify"+ownQuery, "")
		remove := b.as(t, test.user, "DELETE", backupsPath+"/"+bankLive+ownQuery, "")
		if verify.status != test.verify || remove.status != test.remove {
			t.Errorf("%+v: got %d and %d", test, verify.status, remove.status)
		}
	}
	b.want(t, 404, "DELETE", backupsPath+"/"+bankLive+ownQuery+"&network=shop", "")
	b.want(t, 400, "DELETE", backupsPath+"/"+bankLive+ownQuery+"&uri=s3://other", "")
	if want := []string{"verify " + bankStore, "verify " + bankStore, "verify " + bankStore, "delete " + bankStore}; !slices.Equal(files.calls, want) {
		t.Errorf("got %q, want %q", files.calls, want)
	}
}

// The default store still has the continuous backup as it was when the network got its own store.
func TestRestoreNeverFallsBackToAnOutdatedContinuousBackup(t *testing.T) {
	b := newRestoreBench(t)
	b.manifest.Continuous = true
	var outage error = &model.Error{Code: model.CodeBackupStoreFailed, Message: "no response"}
	b.FindBackup = func(_ context.Context, address, _ string) (model.BackupRecord, error) {
		if address == bankStore {
			return b.manifest, outage
		}
		return b.manifest, nil
	}
	const request = `{"fileShareName":"` + bankLive + `"}`
	b.want(t, 500, "POST", twinPath+"/restore"+ownQuery, request)
	outage = nil
	b.want(t, 202, "POST", twinPath+"/restore"+ownQuery, request)
	if got := b.named("twin").Desired.RestoreFrom.Target; got != bankStore {
		t.Errorf("got the store %q, want that of bank", got)
	}
	if a := b.want(t, 200, "GET", twinPath+ownQuery, ""); strings.Contains(a.body, "secret") {
		t.Errorf("the copy shows the keys of its source's store: %s", a.body)
	}
}

func TestListHasBackupsOfTheOwnAndTheDefaultStore(t *testing.T) {
	b := newRestoreBench(t)
	b.ListBackups = func(_ context.Context, address string) ([]model.BackupRecord, error) {
		share := map[string]string{bankStore: "bank-new", "": "bank-old"}[address]
		return []model.BackupRecord{{Share: share, Network: bankPath, Target: address}}, nil
	}
	list := b.want(t, 200, "GET", backupsPath+ownQuery+"&network=bank", "").body
	if !strings.Contains(list, "bank-new") || !strings.Contains(list, "bank-old") || strings.Contains(list, "secret") {
		t.Errorf("got %s, want both backups and no key", list)
	}
}

// twoBanks has a network bank in each group, as Kubernetes allows. That of the group eve uses the store eveStore.
type twoBanks struct {
	Store
}

const eveStore = "s3://key:secret@eve"

func (s twoBanks) Network(ctx context.Context, id model.NetworkID) (model.Network, error) {
	if id.Group == "eve" && id.Name == "bank" {
		return model.Network{ID: id, Desired: model.Desired{Backup: model.BackupPolicy{Target: eveStore}}}, nil
	}
	return s.Store.Network(ctx, id)
}

func TestDeleteDoesNotChooseBetweenNetworksWithOneName(t *testing.T) {
	const share = "bank-20260501-030000"
	b, files := newRestoreBench(t), &recordedFiles{}
	b.BackupFiles = files
	b.Server.Store = twoBanks{b.Store}
	owners := map[string]string{bankStore: bankPath, eveStore: strings.Replace(twinPath, "twin", "bank", 1)}
	b.FindBackup = func(_ context.Context, address, _ string) (model.BackupRecord, error) {
		if owners[address] == "" {
			return model.BackupRecord{}, model.ErrNotFound
		}
		return model.BackupRecord{Share: share, Network: owners[address]}, nil
	}
	request := backupsPath + "/" + share + ownQuery + "&network=bank"
	if a := b.want(t, 400, "DELETE", request, ""); strings.Contains(a.body, "secret") {
		t.Errorf("the error shows the keys of a store: %s", a.body)
	}
	delete(owners, eveStore)
	b.want(t, 204, "DELETE", request, "")
	if want := []string{"delete " + bankStore}; !slices.Equal(files.calls, want) {
		t.Errorf("got %q, want %q", files.calls, want)
	}
}

func TestRepeatedDeleteKeepsTheContinuousBackupOfAnotherStore(t *testing.T) {
	b, files := newRestoreBench(t), &recordedFiles{}
	b.BackupFiles = files
	b.manifest.Continuous = true
	b.FindBackup = func(_ context.Context, address, _ string) (model.BackupRecord, error) {
		if slices.Contains(files.calls, "delete "+address) {
			return model.BackupRecord{}, model.ErrNotFound
		}
		return b.manifest, nil
	}
	request := backupsPath + "/" + bankLive + ownQuery
	b.want(t, 204, "DELETE", request, "")
	b.want(t, 404, "DELETE", request, "")
	b.want(t, 204, "DELETE", request+"&uri=store:default", "")
	if want := []string{"delete " + bankStore, "delete store:default"}; !slices.Equal(files.calls, want) {
		t.Errorf("got %q, want %q", files.calls, want)
	}
}

func TestBackupWithADamagedManifestCanOnlyBeDeletedByAnOwner(t *testing.T) {
	b, files := newRestoreBench(t), &recordedFiles{}
	b.BackupFiles = files
	b.FindBackup = func(context.Context, string, string) (model.BackupRecord, error) {
		return model.BackupRecord{}, &model.ManifestError{Backup: b.manifest, Err: &model.Error{Code: model.CodeBackupDamaged}}
	}
	b.grant("otto", "operator", bankPath)
	if a := b.as(t, "otto", "POST", backupsPath+"/"+bankLive+"/verify"+ownQuery, ""); !strings.Contains(a.body, model.CodeBackupDamaged) {
		t.Errorf("verify: got %s, want the damage", a.body)
	}
	if a := b.as(t, "otto", "DELETE", backupsPath+"/"+bankLive+ownQuery, ""); a.status != 403 {
		t.Errorf("delete by an operator: got %d, want 403", a.status)
	}
	b.want(t, 204, "DELETE", backupsPath+"/"+bankLive+ownQuery, "")
}
