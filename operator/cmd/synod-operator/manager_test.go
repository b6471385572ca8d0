package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/fake"

	"synod/internal/managed/provision/driver"
	"synod/operator/internal/pods"
)

// Every Kubernetes operator acts as the same operator member of all networks. A Secret that lacks a key is refused.
func TestReplicasShareOneOperatorMember(t *testing.T) {
	cluster := fake.NewClientset()
	first, err := loadOperator(t.Context(), cluster, "synod", t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	second, err := loadOperator(t.Context(), cluster, "synod", t.TempDir())
	if err != nil || first.ID() != second.ID() {
		t.Errorf("got %v, %v, want the same member as before", err, second)
	}
	secret, err := cluster.CoreV1().Secrets("synod").Get(t.Context(), keySecret, metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	delete(secret.Data, "key.pem")
	if _, err := cluster.CoreV1().Secrets("synod").Update(t.Context(), secret, metav1.UpdateOptions{}); err != nil {
		t.Fatal(err)
	}
	if third, err := loadOperator(t.Context(), cluster, "synod", t.TempDir()); err == nil {
		t.Errorf("a Secret without the key was taken for member %s", third.ID())
	}
}

// A disk without a ledger is reported as such, and one that cannot be read is an error.
func TestReachTellsEmptyFromUnreadableDisks(t *testing.T) {
	disk, out := t.TempDir(), filepath.Join(t.TempDir(), "out")
	if err := os.MkdirAll(filepath.Join(disk, pods.SealedDir), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(disk, pods.SealedDir, pods.SealedService), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := reach(t.Context(), disk, out, true); err != nil {
		t.Fatal(err)
	}
	var r pods.Reach
	text, err := os.ReadFile(out)
	if err != nil || json.Unmarshal(text, &r) != nil || !r.Sealed || !r.Tip.IsZero() {
		t.Errorf("got %s, %v, want a sealed disk without a ledger", text, err)
	}
	if err := os.WriteFile(filepath.Join(disk, pods.LedgerDir), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := reach(t.Context(), disk, out, true); err == nil {
		t.Error("a damaged disk counts as one without a ledger")
	}
}

// Of the ledger on a disk, a new node gets the committed files that the others lack.
func TestCopyTakesOnlyMissingCommittedFiles(t *testing.T) {
	from, to := t.TempDir(), t.TempDir()
	for _, name := range []string{"ledger_1-20.committed", "ledger_21-30.committed", "ledger_31-40.committed", "ledger_21-25.committed.recovery", "ledger_41", "notes"} {
		if err := os.WriteFile(filepath.Join(from, name), []byte(name), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := (driver.History{Before: 31}).Copy(t.Context(), to, from); err != nil {
		t.Fatal(err)
	}
	if got, err := filepath.Glob(to + "/*"); err != nil || len(got) != 2 || filepath.Base(got[1]) != "ledger_21-30.committed" {
		t.Errorf("got %q, %v, want two files, the last ledger_21-30.committed", got, err)
	}
	if err := (driver.History{Before: 20}).Copy(t.Context(), t.TempDir(), from); err == nil {
		t.Error("nothing to copy is no error")
	}
}

func TestKeysLoseTheirLineEnds(t *testing.T) {
	temporary, err := withKeys("s3://bucket", "a", "b", "c+d\n")
	if temporary != "s3://a:b@bucket?sessionToken=c%2Bd" || err != nil {
		t.Errorf("got %q, %v, want the session token", temporary, err)
	}
	if got, err := withKeys("s3://bucket", "a\n", "b\r\n", ""); got != "s3://a:b@bucket" || err != nil {
		t.Errorf("got %s, %v, want s3://a:b@bucket", got, err)
	}
}
