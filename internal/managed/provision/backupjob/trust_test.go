package backupjob

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"synod/internal/managed/backup"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/model"
)

// replace puts another service's ledger under the name of a backup. Its manifest names the service certificate.
func (g *rig) replace(name, certificate string) {
	g.t.Helper()
	g.must(os.RemoveAll(filepath.Join(g.dir, name)))
	about := g.r.describeBackup(g.n)
	about.Service = certificate
	_, err := backup.Append(g.t.Context(), g.st, name, nodefiles.Dirs{Ledgers: []string{foreignLedger}}, about)
	g.must(err)
}

const foreignLedger = "../../../../e2e/managed/testdata/release-0.1.0/data/backups/bank-20261218-181150/ledger"

func TestVerifyTestAndRestoreRefuseTheSameBackups(t *testing.T) {
	foreign := nodefiles.OpenService(t.Context(), foreignLedger)
	remember := func(g *rig, m *backup.Manifest, seqno uint64) {
		g.n.Status.LastBackup = &model.BackupRecord{Share: m.Name, At: m.UpdatedAt, View: 2, Seqno: seqno}
	}
	for what, alter := range map[string]func(*rig, *backup.Manifest){
		"another ledger": func(g *rig, m *backup.Manifest) { g.replace(m.Name, m.Service) },
		"another ledger and certificate": func(g *rig, m *backup.Manifest) {
			remember(g, m, 1)
			g.replace(m.Name, foreign)
		},
		"an older ledger": func(g *rig, m *backup.Manifest) { remember(g, m, uint64(m.Last)+1) },
	} {
		g := newRig(t, model.BackupPolicy{})
		m := g.backUp()
		record, from := model.BackupRecord{Share: m.Name}, model.RestoreSource{Share: m.Name}
		if found, err := g.r.VerifyBackup(t.Context(), record, nil); err != nil || found.Trusted == nil {
			t.Fatalf("the true backup: got %+v, %v", found, err)
		}
		alter(g, m)
		g.r.o.Driver = failing{}
		input, err := json.Marshal(from)
		g.must(err)
		results := map[string]error{}
		_, results["verify"] = g.r.VerifyBackup(t.Context(), record, nil)
		_, results["test"] = g.r.Rehearse(t.Context(), g.n, model.Operation{Input: input}, func(_, _, _ string) {})
		_, results["restore"] = g.r.Fetch(t.Context(), testID, from)
		for use, err := range results {
			if refused, ok := errors.AsType[*model.Error](err); !ok || refused.Code != model.CodeBackupDamaged {
				t.Errorf("%s, %s: got %v, want a refusal", what, use, err)
			}
		}
		if g.listed(m.Name).Damage == "" {
			t.Errorf("%s: the backup is not marked", what)
		}
	}
}

func TestBackupOfAnUnknownServiceIsOnlyConsistent(t *testing.T) {
	g := newRig(t, model.BackupPolicy{})
	lost := nodefiles.OpenService(t.Context(), foreignLedger)
	g.replace("lost", lost)
	// To have begun its restore does not make it known.
	g.n.Status.Inherited, g.n.Status.ServiceStatus = []string{model.ServiceKey(lost)}, "Recovering"
	found, err := g.r.VerifyBackup(t.Context(), model.BackupRecord{Share: "lost"}, nil)
	if err != nil || found.Trusted != nil {
		t.Errorf("got %+v, %v, want no trusted key", found, err)
	}
	if _, err := g.r.VerifyBackup(t.Context(), model.BackupRecord{Share: "lost"}, g.n.Status.OwnServices()); err == nil {
		t.Error("the keys of the request were ignored")
	}
}

func TestManifestCannotChooseTheKeysOfAnotherNetwork(t *testing.T) {
	g := newRig(t, model.BackupPolicy{})
	shop := model.Network{ID: model.NetworkID{Name: "shop"}, Status: model.Status{ServiceCertificate: g.newService()}}
	m := g.backUp()
	m.Service = shop.Status.ServiceCertificate
	if got := keysByManifest([]model.Network{shop, g.n}, m); len(got) != 1 || got[0] != g.n.Status.Lineage()[0] {
		t.Errorf("got %q, want the key of the network in the backup's name", got)
	}
}

func TestSurveyFindsAnotherLedgerWithMatchingDigests(t *testing.T) {
	g := newRig(t, model.BackupPolicy{Every: time.Hour})
	m := g.backUp()
	g.must(g.r.saveBase(t.Context(), testID, g.st, backup.Base{Manifest: m}))
	g.after(time.Minute).shows("True Recent")
	g.replace(m.Name, m.Service)
	g.after(time.Minute).shows("False BackupDamaged")
}
