//go:build e2e

package azure

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
)

// refused runs a command that must fail and print want.
func (s *shell) refused(line, want string) string {
	s.t.Helper()
	out, err := s.try(line)
	if err == nil || !strings.Contains(out, want) {
		s.t.Fatalf("synod %s: got %v and\n%s\nwant a failure with %q", line, err, out, want)
	}
	return out
}

// backUp makes a backup, and returns its name.
func (s *shell) backUp(arguments string) string {
	s.t.Helper()
	out := s.synod("backup create "+arguments, "verified")
	return regexp.MustCompile(`\w+-\d{8}-\d{6}`).FindString(out)
}

// TestBackupsInABucket runs the commands on a real S3 server with Object Lock.
func TestBackupsInABucket(t *testing.T) {
	t.Parallel()
	s3, dir := s3Server{harness.StartS3(t)}, t.TempDir()
	locked := s3.lockedBucket(t, "locked", 1)
	first := newShell(t, dir, "first", `"backup":{"s3":true}`)
	_, exports, _ := strings.Cut(first.synod("network up bank --kind ledger", "synod entry append"), "export ")
	first.env = strings.Fields(exports)[:3]
	first.synod("entry append hello", "")
	first.synod("backup schedule bank --to "+locked, "")
	name := first.backUp("bank")
	step := func(what string, do func(*testing.T, *shell)) {
		t.Run(what, func(t *testing.T) {
			s := *first
			s.t = t
			do(t, &s)
		})
	}

	t.Run("a longer retention does not hide a file from an earlier time", s3.retentionKeepsFilesInSight)
	step("a retained backup stays", func(_ *testing.T, s *shell) {
		for _, where := range []string{"bank", locked} {
			s.refused("backup delete --yes "+where+" "+name, "Object Lock until 20")
			s.synod("backup verify "+where+" "+name, "verified")
		}
		s.synod("backup list bank", name)
	})
	keyless := "s3://" + locked[strings.Index(locked, "@")+1:]
	step("a command needs no secret in its arguments", func(_ *testing.T, s *shell) {
		s.env = append(slices.Clone(s.env), "AWS_ACCESS_KEY_ID=test", "AWS_SECRET_ACCESS_KEY=test", "AWS_SESSION_TOKEN=")
		s.synod("backup verify "+keyless+"&auth=env "+name, "verified")
		s.refused("backup delete --yes "+keyless+"&auth=env "+name, "Object Lock until 20")
		s.refused("backup verify "+keyless+" "+name, "rejected the credentials")
	})
	step("a client cannot choose the server's credentials", func(_ *testing.T, s *shell) {
		for _, command := range []string{"create bank --to", "schedule bank --to", "list bank --in", "restore other " + name + " --from"} {
			s.refused("backup "+command+" "+keyless+"&auth=env", "only its administrator")
		}
	})
	step("a legal hold on a shared file keeps its last backup", func(t *testing.T, s *shell) {
		held := s3.lockedBucket(t, "held", 0)
		older, newer := s.backUp("bank --to "+held), s.backUp("bank --to "+held)
		file := s3.keys(t, "held", "ledger_1-")[0]
		testkit.NoError(t, s3.PutObjectLegalHold(t.Context(), "held", file, minio.PutObjectLegalHoldOptions{Status: new(minio.LegalHoldEnabled)}))
		s.synod("backup delete --yes "+held+" "+older, "deleted")
		s.refused("backup delete --yes "+held+" "+newer, "legal hold")
		s.synod("backup verify "+held+" "+newer, "verified")
		testkit.NoError(t, s3.PutObjectLegalHold(t.Context(), "held", file, minio.PutObjectLegalHoldOptions{Status: new(minio.LegalHoldDisabled)}))
		s.synod("backup delete --yes "+held+" "+newer, "deleted")
		if left := s3.keys(t, "held", ".committed"); len(left) > 0 {
			t.Errorf("got %v, want no files", left)
		}
	})
	step("the parts of a killed backup go", func(t *testing.T, _ *shell) {
		series := strings.Repeat("0", 32) + "-" + strings.Repeat("0", 16)
		s3.overwrite(t, "locked", "b/_shared/claims/"+series+".killed")
		core := minio.Core{Client: s3.Client}
		for _, key := range []string{"b/_shared/" + series + "/snapshots/snapshot_1_2.committed", "b/unrelated"} {
			_, err := core.NewMultipartUpload(t.Context(), "locked", key, minio.PutObjectOptions{})
			testkit.NoError(t, err)
		}
		st, err := backupstore.Policy{S3: true}.Open(locked)
		testkit.NoError(t, err)
		testkit.NoError(t, backup.DropPartial(t.Context(), st, "killed"))
		left, err := core.ListMultipartUploads(t.Context(), "locked", "", "", "", "", 10)
		if err != nil || len(left.Uploads) != 1 || left.Uploads[0].Key != "b/unrelated" {
			t.Errorf("got %+v, %v, want only the unrelated upload", left.Uploads, err)
		}
	})
	step("a new machine needs only the bucket and a member's keys", func(t *testing.T, _ *shell) {
		keys := first.write("credentials", "[offsite]\naws_access_key_id=test\naws_secret_access_key=test\n")
		s := newShell(t, t.TempDir(), "second", fmt.Sprintf(`"backup":{"stores":{"offsite":%q}}`, keyless+"&auth=file&authProfile=offsite&authFile="+keys))
		s.restoreAsDocumented(name, dir+"/bank/member0")
		s.synod("entry get", "hello")
		s.losesANode("bank")
		s.synod("entry append again", "")
		s.synod("network delete bank --yes", "")
		s.synod("backup list bank", name)
	})
	step("overwritten and hidden backups can be restored", func(t *testing.T, s *shell) {
		for _, key := range s3.keys(t, "locked", "ledger_1-") {
			s3.overwrite(t, "locked", key)
		}
		asOf := regexp.MustCompile(` --as-of \S+Z`).FindString(s.refused("backup verify bank "+name, "damaged"))
		s.synod("backup verify bank "+name+asOf, "verified")

		s3.overwrite(t, "locked", "b/"+name+"/manifest.json")
		s.synod("backup list bank --hidden", name)
		for _, key := range s3.keys(t, "locked", "") {
			testkit.NoError(t, s3.RemoveObject(t.Context(), "locked", key, minio.RemoveObjectOptions{}))
		}
		s.synod("backup list bank", "--hidden")
		s.synod("backup list bank"+asOf, name)
		s.refused("backup verify "+locked+" "+name, asOf)
		s.refused("backup restore copy "+name, asOf)
		s.synod("backup verify "+locked+" "+name+asOf, "verified")
		s.synod("backup restore copy "+name+asOf, "")
		n := s.network("default", "copy")
		s.env = []string{"SYNOD_URL=" + n.AppURI, "SYNOD_SERVICE_CERT=" + s.write("new.pem", n.ServiceCertificate), "SYNOD_USER=bank/member0"}
		s.synod("recovery open --previous-identity bank/service_cert.pem --as bank/member0", "")
		s.synod("recovery share submit --as bank/member0", "")
		s.synod("network wait copy --healthy", "")
		s.synod("entry get", "hello")
	})
	step("a pod reads a hidden backup by signed addresses", func(t *testing.T, s *shell) {
		var hidden []model.BackupRecord
		testkit.NoError(t, json.Unmarshal([]byte(s.synod("backup list bank --hidden -o json", name)), &hidden))
		st, err := backupstore.Policy{S3: true}.Open(backupstore.AddressAsOf(locked, hidden[len(hidden)-1].AsOf))
		testkit.NoError(t, err)
		list, err := backup.PresignBackup(t.Context(), st, name, time.Hour)
		testkit.NoError(t, err)
		st, err = backupstore.OpenPresigned(s.write("presigned", string(list)))
		testkit.NoError(t, err)
		_, err = backup.Verify(t.Context(), st, name, t.TempDir(), backup.Options{WithoutKey: true})
		testkit.NoError(t, err)
	})
}
