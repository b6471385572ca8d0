package model

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	_ "modernc.org/sqlite" // the store's driver

	"synod/internal/lab/testkit"
)

func openTestStore(t *testing.T, c *clock) *Store {
	t.Helper()
	s, err := OpenStore(t.Context(), filepath.Join(t.TempDir(), "server.db"), c.now)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

func testNetwork(name string) Network {
	return Network{
		ID: NetworkID{"sub", "Group", name}, Location: "local", Tags: map[string]string{"dept": "finance"}, ModifiedBy: "ann",
		Desired: Desired{
			NodeCount: 3, RunningState: RunningActive, UpgradeStrategy: Supervised, CertificateDays: 90,
			Members:     []Member{{Certificate: "PEM", Tags: json.RawMessage(`{"identifier":"m0"}`)}},
			RestoreFrom: &RestoreSource{Target: "https://store.example/share?sig=secret-token", Share: "a-1"},
		},
	}
}

func put(t *testing.T, s *Store, n Network, cond Precondition, op *Operation) Network {
	t.Helper()
	stored, err := s.PutDesired(t.Context(), n, cond, op)
	if err != nil {
		t.Fatal(err)
	}
	return stored
}

func TestNetworkOutlivesTheProcess(t *testing.T) {
	c := newClock()
	path := filepath.Join(t.TempDir(), "server.db")
	s, err := OpenStore(t.Context(), path, c.now)
	if err != nil {
		t.Fatal(err)
	}
	op := &Operation{Kind: KindCreate, RequestedBy: "ann", Input: json.RawMessage(`{"uri":"https://x/?sig=secret-token"}`)}
	stored := put(t, s, testNetwork("Bank"), Precondition{}, op)
	if stored.Revision != 1 || stored.ETag == "" || stored.Status.ProvisioningState != StateAccepted || !stored.CreatedAt.Equal(c.now()) {
		t.Fatalf("stored %+v", stored)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}

	if s, err = OpenStore(t.Context(), path, c.now); err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	got, err := s.Network(t.Context(), NetworkID{"SUB", "group", "bank"})
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(stored, got); diff != "" {
		t.Error(diff)
	}
	running, err := s.RunningOperations(t.Context())
	if err != nil || len(running) != 1 {
		t.Fatalf("got %+v, %v, want length 1", running, err)
	}
	if diff := cmp.Diff(*op, running[0]); diff != "" {
		t.Error(diff)
	}

	info, err := os.Stat(path + ".key")
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("key file: %v, %v", info.Mode(), err)
	}
	for _, name := range []string{path, path + "-wal"} {
		if b, err := os.ReadFile(name); err == nil && bytes.Contains(b, []byte("secret-token")) {
			t.Errorf("%s holds a token in the clear", filepath.Base(name))
		}
	}
}

func TestAnotherKeyIsRefused(t *testing.T) {
	path := filepath.Join(t.TempDir(), "server.db")
	s, err := OpenStore(t.Context(), path, newClock().now)
	if err != nil {
		t.Fatal(err)
	}
	put(t, s, testNetwork("bank"), Precondition{}, nil)
	if err := errors.Join(s.Close(), os.Remove(path+".key")); err != nil {
		t.Fatal(err)
	}
	if s, err = OpenStore(t.Context(), path, newClock().now); err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if _, err := s.NetworkNamed(t.Context(), "bank"); err == nil || !strings.Contains(err.Error(), "cannot decrypt") {
		t.Fatalf("got %v, want an error with %q", err, "cannot decrypt")
	}
}

func TestANewerStoreIsLeftAlone(t *testing.T) {
	path := filepath.Join(t.TempDir(), "server.db")
	s, err := OpenStore(t.Context(), path, newClock().now)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.write.ExecContext(t.Context(), "PRAGMA user_version = 999"); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := OpenStore(t.Context(), path, newClock().now); !errors.Is(err, ErrNewerStore) {
		t.Fatalf("got %v, want %v", err, ErrNewerStore)
	}
}

func TestOldOperationsArePruned(t *testing.T) {
	c := newClock()
	s := openTestStore(t, c)
	n := put(t, s, testNetwork("bank"), Precondition{}, nil)
	for range operationsOfNetworkMax + 5 {
		if err := s.StartOperation(t.Context(), &Operation{Network: n.ID, Kind: KindUpdate, Status: OperationSucceeded}); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(s.StartOperation(t.Context(), &Operation{Network: n.ID, Kind: KindBackup}), s.Prune(t.Context())); err != nil {
		t.Fatal(err)
	}
	if all, err := s.Operations(t.Context(), n.ID, 5000); err != nil || len(all) != operationsOfNetworkMax+1 || all[0].Kind != KindBackup {
		t.Errorf("got %v, %v, want %d operations, the backup first", len(all), err, operationsOfNetworkMax+1)
	}
	if err := errors.Join(s.DeleteNetwork(t.Context(), n.ID), s.Prune(t.Context())); err != nil {
		t.Fatal(err)
	}
	if _, _, err := s.DeletedNetwork(t.Context(), n.ID); err != nil {
		t.Fatal(err)
	}
	c.move(OperationsKept + time.Hour)
	if err := s.Prune(t.Context()); err != nil {
		t.Fatal(err)
	}
	if all, err := s.Operations(t.Context(), n.ID, -1); err != nil || len(all) != 1 || all[0].Ended() {
		t.Errorf("got %v, %v, want only the running operation", len(all), err)
	}
	c.move(deletedKept + time.Hour)
	if err := s.Prune(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, _, err := s.DeletedNetwork(t.Context(), n.ID); !errors.Is(err, ErrNotFound) {
		t.Errorf("got %v, want %v", err, ErrNotFound)
	}
}

func TestWatchReportsChangesUntilItsContextEnds(t *testing.T) {
	s := openTestStore(t, newClock())
	ctx, cancel := context.WithCancel(t.Context())
	changes := s.Watch(ctx)
	op := &Operation{Kind: KindCreate}
	n := put(t, s, testNetwork("bank"), Precondition{}, op)
	for range 2 { // the second says nothing new
		if err := s.PutStatus(t.Context(), n.ID, Status{ProvisioningState: StateCreating}); err != nil {
			t.Fatal(err)
		}
	}
	op.Status = OperationSucceeded
	if err := s.UpdateOperation(t.Context(), *op); err != nil {
		t.Fatal(err)
	}
	want := []Change{
		{ChangeNetwork, n.ID, ""}, {ChangeOperation, n.ID, op.ID}, {ChangeStatus, n.ID, ""}, {ChangeOperation, n.ID, op.ID},
	}
	for _, w := range want {
		if got := <-changes; got != w {
			t.Errorf("%+v, want %+v", got, w)
		}
	}
	// Who does not read gets one change for all that it missed.
	for range watchMax + 1 {
		s.watchers.Notify(Change{Kind: ChangeAudit})
	}
	if got := <-changes; got.Kind != ChangeAll {
		t.Errorf("got %+v, want ChangeAll", got)
	}
	cancel()
	if _, ok := <-changes; ok {
		t.Error("the watch continues after its context")
	}
}

func TestAuditIsAChain(t *testing.T) {
	c := newClock()
	s := openTestStore(t, c)
	for _, target := range []string{"/subscriptions/s/a", "/subscriptions/s/a/b", "/subscriptions/s/ab"} {
		c.move(time.Second)
		if err := s.AppendAudit(t.Context(), AuditEntry{Principal: "ann", Action: "write", Target: target, Result: "201", RequestID: "r"}); err != nil {
			t.Fatal(err)
		}
	}
	var hash []byte
	last, err := s.CheckAudit(t.Context(), func(e AuditEntry) { hash = e.Hash })
	if err != nil || last != 3 || len(hash) != 32 {
		t.Fatalf("got %+v, %+v, %v, want 3 and length 32", last, hash, err)
	}
	found, err := s.Audit(t.Context(), AuditFilter{Target: "/SUBSCRIPTIONS/s/a"})
	if err != nil || len(found) != 2 || found[0].Seq != 2 || found[1].Seq != 1 {
		t.Fatalf("got %+v, %v, want the entries 2 and 1", found, err)
	}
	if found, err = s.Audit(t.Context(), AuditFilter{Before: 3, Limit: 1}); err != nil || len(found) != 1 || found[0].Seq != 2 {
		t.Fatalf("got %+v, %v, want the entry 2", found, err)
	}
	for _, tamper := range []string{
		`UPDATE audit SET principal = 'bob' WHERE seq = 2`,
		`DELETE FROM audit WHERE seq = 2`,
	} {
		err := s.change(t.Context(), func(tx *sql.Tx) error {
			_, err := tx.ExecContext(t.Context(), tamper)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		if last, err := s.CheckAudit(t.Context(), nil); !errors.Is(err, ErrAuditBroken) || last != 1 {
			t.Errorf("%s: got %d, %v, want ErrAuditBroken after entry 1", tamper, last, err)
		}
	}
}

func TestAuditRefusesAnEntryBeforeTheFirst(t *testing.T) {
	s := openTestStore(t, newClock())
	if err := s.AppendAudit(t.Context(), AuditEntry{Principal: "ann"}); err != nil {
		t.Fatal(err)
	}
	err := s.change(t.Context(), func(tx *sql.Tx) error {
		_, err := tx.ExecContext(t.Context(), `INSERT INTO audit (seq, at, principal, action, target, result, request_id, hash)
			SELECT 0, at, 'bob', action, target, result, request_id, hash FROM audit`)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.CheckAudit(t.Context(), nil); !errors.Is(err, ErrAuditBroken) {
		t.Errorf("got %v, want ErrAuditBroken", err)
	}
}

// TestAuditEntryPrecedesChange changes another store: the entry comes first, and a failure gets one of its own.
func TestAuditEntryPrecedesChange(t *testing.T) {
	s := openTestStore(t, newClock())
	failure := errors.New("refused")
	for i, want := range []error{nil, failure} {
		ctx, pending := WithAudit(t.Context(), AuditEntry{Principal: "ann", Action: "write", Result: "accepted"})
		err := s.Audited(ctx, func() error {
			if found, err := s.Audit(t.Context(), AuditFilter{}); err != nil || len(found) != i+1 {
				t.Errorf("change %d begins with %d entries, %v", i, len(found), err)
			}
			return want
		})
		if !errors.Is(err, want) || pending.Written != (want == nil) {
			t.Errorf("%v, written: %v", err, pending.Written)
		}
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	ctx, _ := WithAudit(t.Context(), AuditEntry{Principal: "ann"})
	if err := s.Audited(ctx, func() error { t.Error("changed without an entry"); return nil }); err == nil {
		t.Error("no error without an audit log")
	}
}

// TestConcurrentWritersAllSucceed is what a server does: requests, a reconciler and an audit
// log at once, on one file.
func TestConcurrentWritersAllSucceed(t *testing.T) {
	s := openTestStore(t, newClock())
	n := put(t, s, testNetwork("bank"), Precondition{}, nil)
	var group sync.WaitGroup
	for i := range 8 {
		group.Go(func() {
			for j := range 10 {
				err := errors.Join(
					s.AppendAudit(t.Context(), AuditEntry{Principal: "p"}),
					s.PutStatus(t.Context(), n.ID, Status{ObservedRevision: int64(100*i + j)}))
				if _, err2 := s.Network(t.Context(), n.ID); err != nil || err2 != nil {
					t.Errorf("got %v, %v, want no errors", err, err2)
				}
			}
		})
	}
	group.Wait()
	if last, err := s.CheckAudit(t.Context(), nil); err != nil || last != 80 {
		t.Errorf("got %+v, %v, want 80", last, err)
	}
}

// TestStoreIsPrivate opens stores that others could read, in a directory that they may
// enter: a new one, and one that release 0.1.0 was killed with.
func TestStoreIsPrivate(t *testing.T) {
	path := filepath.Join(t.TempDir(), "server.db")
	if err := os.WriteFile(path, nil, 0o644); err != nil { //nolint:gosec // the test's own file
		t.Fatal(err)
	}
	for range 2 {
		s, err := OpenStore(t.Context(), path, newClock().now)
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		files, err := filepath.Glob(path + "*")
		if err != nil || len(files) != 4 {
			t.Errorf("got %v, %v, want four files", files, err)
		}
		path = filepath.Join(t.TempDir(), "server.db")
		for _, name := range files {
			if info, err := os.Stat(name); err != nil || info.Mode().Perm() != 0o600 {
				t.Errorf("%s: got %v, %v, want mode 0600", filepath.Base(name), info, err)
			}
			content, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(filepath.Join(filepath.Dir(path), filepath.Base(name)), content, 0o644); err != nil { //nolint:gosec // the test's own file
				t.Fatal(err)
			}
		}
	}
}

// TestAFullDisk: a write that finds no room says so and leaves nothing; reads go on.
func TestAFullDisk(t *testing.T) {
	s := openTestStore(t, newClock())
	there := put(t, s, testNetwork("there"), Precondition{}, nil)
	if _, err := s.write.ExecContext(t.Context(), "PRAGMA max_page_count = 1"); err != nil { // as many as there are
		t.Fatal(err)
	}
	var err error
	n := testNetwork("")
	for i := 0; err == nil && i < 1000; i++ { // what is left of the last pages
		n.ID.Name = fmt.Sprint("more", i)
		_, err = s.PutDesired(t.Context(), n, Precondition{}, &Operation{Kind: KindCreate})
	}
	if !errors.Is(err, ErrDiskFull) {
		t.Fatalf("got %v, want %v", err, ErrDiskFull)
	}
	if _, err := s.Network(t.Context(), n.ID); !errors.Is(err, ErrNotFound) {
		t.Errorf("got %v, want %v", err, ErrNotFound)
	}
	if got, err := s.Network(t.Context(), there.ID); err != nil || got.ETag != there.ETag {
		t.Errorf("got %v, %v, want ETag %v", got, err, there.ETag)
	}
}

func TestNewestOperationComesFirstAfterTheClockWasSetBack(t *testing.T) {
	c := newClock()
	s := openTestStore(t, c)
	n := put(t, s, testNetwork("bank"), Precondition{}, nil)
	err := s.StartOperation(t.Context(), &Operation{Network: n.ID, Kind: KindUpdate, Status: OperationSucceeded})
	c.move(-time.Hour)
	err = errors.Join(err, s.StartOperation(t.Context(), &Operation{Network: n.ID, Kind: KindBackup}))
	if err != nil {
		t.Fatal(err)
	}
	got, err := s.Operations(t.Context(), n.ID, 1)
	if err != nil || len(got) != 1 || got[0].Kind != KindBackup {
		t.Errorf("got %+v, %v, want the backup", got, err)
	}
}

func TestMigratedStoreRunsABackupBesideAVote(t *testing.T) {
	dir := t.TempDir()
	testkit.NoError(t, os.CopyFS(dir, os.DirFS(released+"0.4.0/data")))
	s, err := OpenStore(t.Context(), filepath.Join(dir, "server.db"), newClock().now)
	testkit.NoError(t, err)
	defer s.Close()
	id := testkit.Must(s.Networks(t.Context(), Filter{}))[0].ID
	upgrade := Operation{Kind: KindUpgrade, Network: id}
	testkit.NoError(t, s.StartOperation(t.Context(), &upgrade))
	upgrade.Steps = []OperationStep{{Name: StepWaitForMembers}}
	testkit.NoError(t, s.UpdateOperation(t.Context(), upgrade))
	testkit.NoError(t, s.StartOperation(t.Context(), &Operation{Kind: KindBackup, Network: id}))
	running := testkit.Must(s.RunningOperationsOf(t.Context(), id))
	if len(running) != 2 {
		t.Errorf("got %+v, want the upgrade and the backup", running)
	}
}
