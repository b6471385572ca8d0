//go:build e2e

package managed

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
)

// operate begins an operation that changes nothing of what is wanted.
func (w *world) operate(name, kind string, input any) *model.Operation {
	w.t.Helper()
	text, err := json.Marshal(input)
	if err != nil {
		w.t.Fatal(err)
	}
	op := &model.Operation{Network: id(name), Kind: kind, Input: text}
	if err := w.store.StartOperation(w.t.Context(), op); err != nil {
		w.t.Fatal(err)
	}
	return op
}

// backup backs a network up and returns the backup's name.
func (w *world) backup(name string) model.BackupRecord {
	w.t.Helper()
	op := w.operate(name, model.KindBackup, model.BackupInput{})
	w.succeed(op, time.Minute)
	last := w.wait(op, time.Second)
	var result model.MessageResult
	if err := json.Unmarshal(last.Result, &result); err != nil || result.Backup == nil {
		w.t.Fatalf("got %s, %v, want a result with a backup", last.Result, err)
	}
	w.t.Log(result.Message)
	return *result.Backup
}

// restore makes a network of a backup.
func (w *world) restore(name, share string, d model.Desired) *model.Operation {
	w.t.Helper()
	d.RestoreFrom = &model.RestoreSource{Share: share}
	op := &model.Operation{Kind: model.KindRestore}
	if _, err := w.store.PutDesired(w.t.Context(), model.Network{ID: id(name), Location: "local", Desired: d}, model.Precondition{}, op); err != nil {
		w.t.Fatal(err)
	}
	return op
}

func TestBackupWithoutSharesFailsItsRehearsal(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.succeed(put(t, w.store, "bank", model.KindCreate, desired(1, newMember(t, true))), time.Minute)
	var made model.MessageResult
	result := w.wait(w.operate("bank", model.KindBackup, model.BackupInput{}), time.Minute).Result
	if err := json.Unmarshal(result, &made); err != nil || !strings.Contains(made.Message, "not open yet") {
		t.Fatalf("got %s, %v, want a warning", result, err)
	}
	last := w.wait(w.operate("bank", model.KindRehearse, model.RestoreInput{RestoreSource: model.RestoreSource{Share: made.Backup.Share}}), time.Minute)
	if last.Error == nil || !strings.Contains(last.Error.Message, "no recovery shares") {
		t.Errorf("got %s with %+v, want a failure for lack of shares", last.Status, last.Error)
	}
}

// TestBackupRestoresUnlessDamaged backs a network up, restores it in place, under a new name,
// and under its old one after it was deleted, rehearses a restore, and refuses a
// backup with a flipped bit before anything is touched.
func TestBackupRestoresUnlessDamaged(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	m := newMember(t, false)
	w.succeed(put(t, w.store, "bank", model.KindCreate, desired(1, m)), time.Minute)
	u := w.user("bank", m)
	u.must("PUT", "/app/account/alice", "")
	u.must("POST", "/app/deposit/alice", `{"value":7}`)
	made := w.backup("bank")
	u.must("POST", "/app/deposit/alice", `{"value":5}`)
	first := w.network("bank").Status

	if last := first.LastBackup; last == nil || last.Share != made.Share || made.VerifiedAt.IsZero() || made.Seqno == 0 {
		t.Errorf("status says %+v, made was %+v", last, made)
	}
	list, err := w.manager.Backups().List(t.Context(), "")
	if err != nil || len(list) != 1 || list[0].Share != made.Share {
		t.Errorf("list: %+v, %v", list, err)
	}
	w.succeed(w.operate("bank", model.KindRehearse, model.RestoreInput{RestoreSource: model.RestoreSource{Share: made.Share}}), time.Minute)
	if left, _ := filepath.Glob(filepath.Join(w.dir, "networks", "*rehearsal*")); len(left) != 0 {
		t.Errorf("left of the rehearsal: %v", left)
	}

	w.eventually(5*time.Second, "the next backup gets another name", func() bool { return time.Since(made.At) > time.Second }, func() any { return made })
	second := w.backup("bank")
	if files, _ := filepath.Glob(filepath.Join(w.dir, "backups", "_shared", "*", "snapshots", "*")); len(files) != 1 || second.Seqno <= made.Seqno {
		t.Errorf("after a second backup up to %d: got the snapshots %v, want the one of the first", second.Seqno, files)
	}

	balance := func(name, want string) {
		t.Helper()
		u := w.user(name, m)
		w.eventually(20*time.Second, name+" has the balance", func() bool {
			got, err := u.do("GET", "/app/account/alice", "")
			return err == nil && got == `{"account":"alice","balance":`+want+`}`
		}, func() any { return w.network(name).Status })
	}
	t.Run("with shared files", func(t *testing.T) {
		w.succeed(w.restore("later", second.Share, desired(1, m)), time.Minute)
		balance("later", "12")
	})
	t.Run("in place", func(t *testing.T) {
		d := w.network("bank").Desired
		w.succeed(w.restore("bank", made.Share, d), time.Minute)
		balance("bank", "7")
		s := w.network("bank").Status
		if n := len(s.PreviousIdentities); n == 0 || s.PreviousIdentities[n-1].Certificate != first.ServiceCertificate || s.ServiceCertificate == first.ServiceCertificate {
			t.Errorf("identities: %d", n)
		}
		if s.AppURI != first.AppURI {
			t.Errorf("the address moved from %s to %s", first.AppURI, s.AppURI)
		}
		w.eventually(20*time.Second, "the old disks are kept and reported", func() bool {
			kept, _ := filepath.Glob(filepath.Join(w.dir, "networks", "bank", "replaced", "*"))
			return len(kept) > 0 && condition(w.network("bank"), model.ConditionDisksKept) == "True"
		}, func() any { return w.network("bank").Status })
	})
	t.Run("with the right to another service", func(t *testing.T) {
		d := desired(1, m)
		d.RestoreFrom = &model.RestoreSource{Share: made.Share, Services: []string{"another"}}
		last := w.wait(put(t, w.store, "twin", model.KindRestore, d), time.Minute)
		if last.Error == nil || last.Error.Code != model.CodeBackupDamaged {
			t.Errorf("got %s with %+v, want %s", last.Status, last.Error, model.CodeBackupDamaged)
		}
	})
	t.Run("under a new name", func(t *testing.T) {
		w.succeed(w.restore("bank2", made.Share, desired(3, m)), time.Minute)
		w.whole("bank2", 3, 30*time.Second)
		balance("bank2", "7")
		if s := w.network("bank2").Status; len(s.PreviousIdentities) != 1 || s.PreviousIdentities[0].Certificate != first.ServiceCertificate {
			t.Errorf("identities: %+v", s.PreviousIdentities)
		}
	})
	t.Run("under the old name", func(t *testing.T) {
		testkit.NoError(t, os.RemoveAll(filepath.Join(w.dir, "networks", "bank", "replaced"))) // kept disks stop a deletion
		w.succeed(w.change("bank", model.KindDelete, func(d *model.Desired) { d.Deleted = true }), time.Minute)
		w.succeed(w.restore("bank", made.Share, desired(1, m)), time.Minute)
		balance("bank", "7")
	})
	t.Run("flipped bit", func(t *testing.T) {
		// The final backup of the deleted network has files of its own, so take those that the manifest names.
		var manifest struct{ Series string }
		testkit.NoError(t, json.Unmarshal(testkit.Must(os.ReadFile(filepath.Join(w.dir, "backups", made.Share, "manifest.json"))), &manifest))
		files, err := filepath.Glob(filepath.Join(w.dir, "backups", "_shared", manifest.Series, "ledger", "ledger_1-*"))
		if err != nil || len(files) == 0 {
			t.Fatalf("got %+v, %+v, want at least one file", files, err)
		}
		text, err := os.ReadFile(files[0])
		if err != nil {
			t.Fatal(err)
		}
		text[len(text)/2] ^= 1
		if err := os.WriteFile(files[0], text, 0o600); err != nil {
			t.Fatal(err)
		}
		before := w.network("bank")
		last := w.wait(w.restore("bank", made.Share, before.Desired), time.Minute)
		if last.Status != model.OperationFailed || last.Error == nil || last.Error.Code != "BackupDamaged" || !strings.Contains(last.Error.Message, filepath.Base(files[0])) {
			t.Errorf("got %s %+v, want Failed with BackupDamaged and the file's name", last.Status, last.Error)
		}
		after := w.network("bank").Status
		if after.ServiceCertificate != before.Status.ServiceCertificate || after.ProvisioningState != model.StateSucceeded {
			t.Errorf("the network is %s", after.ProvisioningState)
		}
		balance("bank", "7")
		last = w.wait(w.restore("bank3", made.Share, desired(1, m)), time.Minute)
		if last.Status != model.OperationFailed {
			t.Errorf("got %s, want Failed", last.Status)
		}
		if left, _ := filepath.Glob(filepath.Join(w.dir, "networks", "bank3", "*", "ledger")); len(left) != 0 {
			t.Errorf("left behind: %v", left)
		}
		if left, _ := filepath.Glob(filepath.Join(w.dir, "scratch", "*")); len(left) != 0 {
			t.Errorf("left behind: %v", left)
		}
	})
}

// TestScheduledBackupsRestoreALostNetwork has a policy keep the last backup of several, and the ledger
// copied as it grows; then the network's nodes are lost and it comes back from that
// copy under another name.
func TestScheduledBackupsRestoreALostNetwork(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	m := newMember(t, false)
	d := desired(1, m)
	d.Backup = model.BackupPolicy{Every: time.Hour, Keep: 1, Continuous: true}
	w.succeed(put(t, w.store, "bank", model.KindCreate, d), time.Minute)
	u := w.user("bank", m)
	u.must("PUT", "/app/account/alice", "")
	names := map[string]bool{}
	for range 2 {
		w.move(time.Hour + time.Minute)
		before := len(names)
		w.eventually(time.Minute, "another scheduled backup", func() bool {
			list, err := w.manager.Backups().List(t.Context(), "")
			if err != nil {
				t.Fatal(err)
			}
			whole := 0
			for _, b := range list {
				if !b.Continuous {
					names[b.Share] = true
					whole++
				}
			}
			return len(names) > before && whole == 1
		}, func() any { return names })
	}
	u.must("POST", "/app/deposit/alice", `{"value":1}`)
	live := w.copiedWithinAMinute("bank")
	w.move(-time.Until(w.now())) // new nodes are as old as their clock says
	w.succeed(w.change("bank", model.KindDelete, func(d *model.Desired) { d.Deleted = true }), time.Minute)
	w.succeed(w.restore("bank2", live.Share, desired(1, m)), time.Minute)
	w.user("bank2", m).must("GET", "/app/account/alice", "")
}

// On Kubernetes, no API checks the kind before the worker does.
func TestBackupOfAnotherKindOrCurveIsRefused(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	d := desired(1, newMember(t, false))
	w.succeed(put(t, w.store, "bank", model.KindCreate, d), time.Minute)
	share, slow := w.backup("bank").Share, d
	slow.Curve = model.CurveP384
	refused := w.wait(w.restore("slow", share, slow), time.Minute)
	if refused.Error == nil || !strings.Contains(refused.Error.Message, "on the curve secp256r1, but this network has secp384r1") {
		t.Errorf("got %s with %+v, want a refusal that names the curve", refused.Status, refused.Error)
	}
	d.Kind, d.AppSourceURI = model.KindLedger, model.AppCustom
	if last := w.wait(w.restore("audit", share, d), time.Minute); last.Error == nil || !strings.Contains(last.Error.Message, "this is a private ledger") {
		t.Errorf("got %s with %+v, want a refusal that names the kind", last.Status, last.Error)
	}
}
