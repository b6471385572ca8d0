package backupjob

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit"
	"synod/internal/managed/backup"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/model"
	"synod/internal/store/ledger"
)

// cutBackup makes a backup, forgets its operation, and replaces it with a valid one that lacks the last ledger file.
func cutBackup(t *testing.T) (g *rig, name string) {
	g = newRig(t, model.BackupPolicy{Every: time.Hour})
	g.n.Status.ServiceCertificate = nodefiles.OpenService(t.Context(), foreignLedger)
	dir := t.TempDir()
	g.must(os.CopyFS(dir, os.DirFS(foreignLedger)))
	g.now = g.now.Add(time.Minute)
	name = nameAt(g.n, g.now)
	write := func() *backup.Manifest {
		g.must(os.RemoveAll(filepath.Join(g.dir, name)))
		return testkit.Must(backup.Append(t.Context(), g.st, name, nodefiles.Dirs{Ledgers: []string{dir}}, g.r.describeBackup(g.n)))
	}
	made := recordOf(write(), "")
	unrecorded := testkit.Must(g.r.VerifyBackup(t.Context(), made, nil))
	made.View, made.VerifiedAt = 2, g.now
	g.must(g.r.saveMade(t.Context(), g.n.ID, g.st, made))
	g.r = New(g.r.o)
	found := testkit.Must(g.r.VerifyBackup(t.Context(), made, nil))
	listed := g.listed(name)
	if unrecorded.Recorded != "" || found.Recorded != found.SignedUpTo || lastOf(listed).String() != found.SignedUpTo || listed.VerifiedAt.IsZero() {
		t.Fatalf("the whole backup: got %+v without a record, %+v with one, and %+v in the list", unrecorded, found, listed)
	}
	chunks, _, err := ledger.List(dir)
	g.must(err)
	g.must(os.Remove(chunks[len(chunks)-1].File))
	write()
	return g, name
}

func TestCutBackupFailsAfterItsOperationIsForgotten(t *testing.T) {
	g, name := cutBackup(t)
	listed := g.listed(name)
	if !strings.Contains(listed.Damage, "it was cut") || !listed.VerifiedAt.IsZero() {
		t.Errorf("got %+v in the list, want a backup that was cut", listed)
	}
	g.r.o.Driver = failing{}
	from := model.RestoreSource{Share: name}
	results := map[string]error{}
	_, results["verify"] = g.r.VerifyBackup(t.Context(), listed, nil)
	_, results["test"] = g.r.Rehearse(t.Context(), g.n, model.Operation{Input: testkit.Must(json.Marshal(from))}, func(_, _, _ string) {})
	_, results["restore"] = g.r.Fetch(t.Context(), testID, from)
	for use, err := range results {
		refused, ok := errors.AsType[*model.Error](err)
		if !ok || refused.Code != model.CodeBackupDamaged || !strings.Contains(refused.Message, "signed only up to") {
			t.Errorf("%s: got %v, want a refusal of a backup that ends too early", use, err)
		}
	}
}

func TestSurveyFindsACutBackup(t *testing.T) {
	g, _ := cutBackup(t)
	g.after(time.Minute).shows("False BackupDamaged")
}
