package storetest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"synod/internal/managed/model"
)

// Store has the methods that all stores of networks have. [model.Store] describes them.
type Store interface {
	Networks(ctx context.Context, filter model.Filter) ([]model.Network, error)
	Network(ctx context.Context, id model.NetworkID) (model.Network, error)
	NetworkNamed(ctx context.Context, name string) (model.Network, error)
	NetworkAndOperation(ctx context.Context, id model.NetworkID) (model.Network, *model.Operation, error)
	DeletedNetwork(ctx context.Context, id model.NetworkID) (model.Network, time.Time, error)
	PutDesired(ctx context.Context, n model.Network, cond model.Precondition, op *model.Operation) (model.Network, error)
	PutStatus(ctx context.Context, id model.NetworkID, status model.Status) error
	PutStatusUnlessChanged(ctx context.Context, n model.Network) error
	DeleteNetwork(ctx context.Context, id model.NetworkID) error

	Operation(ctx context.Context, id string) (model.Operation, error)
	Operations(ctx context.Context, id model.NetworkID, limit int) ([]model.Operation, error)
	RunningOperation(ctx context.Context, id model.NetworkID) (*model.Operation, error)
	RunningOperationsOf(ctx context.Context, id model.NetworkID) ([]model.Operation, error)
	RunningOperations(ctx context.Context) ([]model.Operation, error)
	StartOperation(ctx context.Context, op *model.Operation) error
	UpdateOperation(ctx context.Context, op model.Operation) error
	RequestCancel(ctx context.Context, id string) error

	Incidents(ctx context.Context, id model.NetworkID) ([]model.Incident, error)
	OpenIncident(ctx context.Context, id model.NetworkID) (*model.Incident, error)
	PutIncident(ctx context.Context, id model.NetworkID, i *model.Incident) error

	Watch(ctx context.Context) <-chan model.Change
}

// Subscription is the subscription of the networks.
const Subscription = "sub"

// Groups are the resource groups of the networks.
var Groups = []string{"Group", "other"}

// Clock is a clock that stands still between two calls of Move. Several goroutines may use it.
type Clock struct {
	mu sync.Mutex
	t  time.Time // guarded by mu
}

// Now returns the time.
func (c *Clock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.t.IsZero() {
		c.t = time.Date(2026, 3, 4, 5, 6, 7, 8, time.UTC)
	}
	return c.t
}

// Move moves the time forward.
func (c *Clock) Move(d time.Duration) {
	now := c.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.t = now.Add(d)
}

// Run runs all checks. open returns an empty store with this clock.
func Run(t *testing.T, open func(t *testing.T, c *Clock) Store) {
	for _, one := range []struct {
		name  string
		check func(t *testing.T, s Store, c *Clock)
	}{
		{"Network", checkNetwork},
		{"Secrets", checkSecrets},
		{"Preconditions", checkPreconditions},
		{"Names", checkNames},
		{"Quota", checkQuota},
		{"Status", checkStatus},
		{"OneOperation", checkOneOperation},
		{"BackupBesideAWait", checkBackupBesideAWait},
		{"ManyWriters", checkManyWriters},
		{"Recovery", checkRecovery},
		{"RecordedOperation", checkRecordedOperation},
		{"DeletedNetwork", checkDeletedNetwork},
		{"CanceledDelete", checkCanceledDelete},
		{"Lists", checkLists},
		{"Incidents", checkIncidents},
		{"Watch", checkWatch},
	} {
		t.Run(one.name, func(t *testing.T) {
			c := new(Clock)
			one.check(t, open(t, c), c)
		})
	}
}

// Network returns a new network as the API makes it.
func Network(name string) model.Network {
	return model.Network{
		ID: model.NetworkID{Subscription: Subscription, Group: Groups[0], Name: name}, Location: "westeurope", Tags: map[string]string{"dept": "finance"}, ModifiedBy: "ann",
		Desired: model.Desired{
			NodeCount: 3, RunningState: model.RunningActive, UpgradeStrategy: model.Supervised, CertificateDays: 90, LanguageRuntime: "JS", AppSourceURI: model.AppCustom,
			Members: []model.Member{{Certificate: "PEM", Tags: json.RawMessage(`{"identifier":"m0"}`)}},
		},
	}
}

func put(t *testing.T, s Store, n model.Network, cond model.Precondition, op *model.Operation) model.Network {
	t.Helper()
	stored, err := s.PutDesired(t.Context(), n, cond, op)
	if err != nil {
		t.Fatal(err)
	}
	return stored
}

// wantCode checks that err is a *model.Error with a code.
func wantCode(t *testing.T, err error, code string) {
	t.Helper()
	var e *model.Error
	if !errors.As(err, &e) || e.Code != code {
		t.Fatalf("got %v, want %s", err, code)
	}
}

func wantEqual(t *testing.T, what string, got, want any) {
	t.Helper()
	a, err := json.Marshal(got) // times may have different locations
	if err != nil {
		t.Fatal(err)
	}
	b, err := json.Marshal(want)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(a, b) {
		t.Errorf("%s:\n got %.5000s\nwant %.5000s", what, a, b)
	}
}

func checkNetwork(t *testing.T, s Store, _ *Clock) {
	n := Network("Bank")
	n.Desired.Zones, n.Desired.Release, n.Desired.Constitution = []string{"a", "b"}, "r1", "export function resolve() {}"
	n.Desired.Backup = model.BackupPolicy{Target: "store:offsite", Every: 90 * time.Minute, Keep: 3, Continuous: true}
	n.Desired.DeleteProtection = true
	op := &model.Operation{Kind: model.KindCreate, RequestedBy: "ann", RequestID: "r"}
	stored := put(t, s, n, model.Precondition{}, op)
	if stored.Revision != 1 || stored.ETag == "" || stored.Status.ProvisioningState != model.StateAccepted || stored.CreatedAt.IsZero() || stored.CreatedBy != "ann" {
		t.Errorf("stored %+v", stored)
	}
	wantEqual(t, "desired", stored.Desired, n.Desired)
	wantEqual(t, "ID", stored.ID, n.ID)
	wantEqual(t, "tags", stored.Tags, n.Tags)
	for _, id := range []model.NetworkID{n.ID, {Subscription: "SUB", Group: "group", Name: "bank"}} {
		got, running, err := s.NetworkAndOperation(t.Context(), id)
		if err != nil {
			t.Fatal(err)
		}
		wantEqual(t, "read", got, stored)
		if running == nil {
			t.Fatal("no operation")
		}
		wantEqual(t, "operation", *running, *op)
	}
	named, err := s.NetworkNamed(t.Context(), "BANK")
	if err != nil || named.ID != n.ID {
		t.Errorf("got %+v, %v, want the network's ID", named.ID, err)
	}
	for _, id := range []model.NetworkID{{Subscription: Subscription, Group: "Group", Name: "other"}, {Subscription: Subscription, Group: "other", Name: "Bank"}, {Subscription: "x", Group: "Group", Name: "Bank"}} {
		if _, err := s.Network(t.Context(), id); !errors.Is(err, model.ErrNotFound) {
			t.Errorf("%+v: got %v, want ErrNotFound", id, err)
		}
	}
	if _, err := s.NetworkNamed(t.Context(), "other"); !errors.Is(err, model.ErrNotFound) {
		t.Error(err)
	}
}

// place returns the part of a backup store's address that no store changes.
func place(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	return u.Host + u.Path + "?" + u.Query().Get("endpoint")
}

// checkSecrets stores addresses with keys.
func checkSecrets(t *testing.T, s Store, _ *Clock) {
	const address = "s3://access:secret-token@bucket/prefix?endpoint=minio%3A9000"
	n := Network("bank")
	n.Desired.Backup.Target = address
	n.Desired.RestoreFrom = &model.RestoreSource{Target: address, Share: "bank-1"}
	op := &model.Operation{Kind: model.KindBackup, Input: json.RawMessage(`{"uri":"` + address + `"}`)}
	stored := put(t, s, n, model.Precondition{}, op)
	got, running, err := s.NetworkAndOperation(t.Context(), n.ID)
	if err != nil || running == nil {
		t.Fatal(running, err)
	}
	wantEqual(t, "read", got, stored)
	var in model.BackupInput
	if err := json.Unmarshal(running.Input, &in); err != nil {
		t.Fatal(err)
	}
	for _, found := range []string{got.Desired.Backup.Target, got.Desired.RestoreFrom.Target, in.URI} {
		if place(found) != place(address) {
			t.Errorf("got %s, want the same store", found)
		}
	}
	running.Status = model.OperationSucceeded
	running.Result = json.RawMessage(`{"message":"done","backup":{"share":"bank-1","target":"` + address + `","at":"2026-03-04T05:06:07Z"}}`)
	if err := s.UpdateOperation(t.Context(), *running); err != nil {
		t.Fatal(err)
	}
	ended, err := s.Operation(t.Context(), running.ID)
	if err != nil || strings.Contains(string(ended.Result), "secret-token") {
		t.Errorf("a result has a secret: %s, %v", ended.Result, err)
	}
	got.Status.LastBackup = &model.BackupRecord{Share: "bank-1", Target: address}
	if err := s.PutStatus(t.Context(), n.ID, got.Status); err != nil {
		t.Fatal(err)
	}
	if got, err = s.Network(t.Context(), n.ID); err != nil || strings.Contains(got.Status.LastBackup.Target, "secret-token") {
		t.Errorf("a status has a secret: %+v, %v", got.Status.LastBackup, err)
	}
}

func checkPreconditions(t *testing.T, s Store, c *Clock) {
	n := Network("bank")
	_, err := s.PutDesired(t.Context(), n, model.Precondition{Match: "*"}, nil)
	wantCode(t, err, model.CodePreconditionFailed)
	first := put(t, s, n, model.Precondition{NoneMatch: true}, nil)
	_, err = s.PutDesired(t.Context(), n, model.Precondition{NoneMatch: true}, nil)
	wantCode(t, err, model.CodePreconditionFailed)

	c.Move(time.Second)
	n.ID.Name = "BANK" // the same network, which keeps its first name
	n.Desired.NodeCount = 5
	n.ModifiedBy = "bob"
	second := put(t, s, n, model.Precondition{Match: first.ETag}, nil)
	if second.ID.Name != "bank" || second.Revision != 2 || second.ETag == first.ETag || second.CreatedBy != "ann" || second.ModifiedBy != "bob" {
		t.Errorf("got %+v, want revision 2 with a new ETag, created by ann and changed by bob", second)
	}
	_, err = s.PutDesired(t.Context(), n, model.Precondition{Match: first.ETag}, nil)
	wantCode(t, err, model.CodePreconditionFailed)
	put(t, s, n, model.Precondition{Match: "*"}, nil)
}

func checkNames(t *testing.T, s Store, _ *Clock) {
	put(t, s, Network("bank"), model.Precondition{}, nil)
	n := Network("Bank")
	n.ID.Group = "other"
	_, err := s.PutDesired(t.Context(), n, model.Precondition{}, &model.Operation{Kind: model.KindCreate})
	wantCode(t, err, model.CodeAlreadyExists)
	if running, err := s.RunningOperations(t.Context()); err != nil || len(running) != 0 {
		t.Errorf("an operation is left: %v, %v", running, err)
	}
}

func checkQuota(t *testing.T, s Store, _ *Clock) {
	cond := model.Precondition{NetworksMax: 1}
	n := put(t, s, Network("bank"), cond, nil)
	_, err := s.PutDesired(t.Context(), Network("second"), cond, nil)
	wantCode(t, err, model.CodeQuotaExceeded)
	put(t, s, n, cond, nil)
}

func checkStatus(t *testing.T, s Store, c *Clock) {
	n := put(t, s, Network("bank"), model.Precondition{}, &model.Operation{Kind: model.KindCreate})
	status := model.Status{
		ProvisioningState: model.StateCreating, RunningState: model.RunningActive, AppURI: "https://bank:443", MadeAt: c.Now(), ObservedRevision: 1, NextOrdinal: 3,
		Nodes: []model.NodeStatus{{
			Ordinal: 2, NodeID: "ab", Role: model.RolePrimary, Health: model.HealthOk, View: 2, Seqno: 10, CertificateNotAfter: c.Now().Add(time.Hour),
			Evidence: json.RawMessage(`{"b":1,"a":[2,{"d":3,"c":4}]}`),
		}},
		Conditions: []model.Condition{{Type: model.ConditionAvailable, Status: "True", Reason: "Serving", Since: c.Now()}},
	}
	check := func(what string) {
		t.Helper()
		got, err := s.Network(t.Context(), n.ID)
		if err != nil {
			t.Fatal(err)
		}
		wantSame(t, what, got.Status, status)
	}
	if err := s.PutStatus(t.Context(), n.ID, status); err != nil {
		t.Fatal(err)
	}
	check("first")
	// Each status is read as it was written last, however little has changed.
	for i, change := range []func(){
		func() { status.Nodes[0].Seqno++ },
		func() { status.Conditions[0].Message = "waiting" },
		func() { status.Nodes[0].Health = model.HealthUnknown },
		func() { status.Nodes[0].Seqno++; c.Move(time.Hour) },
		func() {},
	} {
		change()
		if err := s.PutStatus(t.Context(), n.ID, status); err != nil {
			t.Fatal(err)
		}
		check(fmt.Sprint("change ", i))
	}
	before, err := s.Network(t.Context(), n.ID)
	if err != nil {
		t.Fatal(err)
	}
	c.Move(time.Second)
	wanted := before
	wanted.Desired.NodeCount = 5
	put(t, s, wanted, model.Precondition{}, nil)
	before.Status.RunningState = model.RunningPaused
	if err := s.PutStatusUnlessChanged(t.Context(), before); !errors.Is(err, model.ErrNotFound) {
		t.Errorf("the status of an earlier revision was stored: %v", err)
	}
	check("after a change")
}

// wantSame compares two statuses. The order of keys in evidence does not count, nor do the severities
// that the store adds.
func wantSame(t *testing.T, what string, got, want model.Status) {
	t.Helper()
	var both [2]any
	for i, s := range []model.Status{got, want} {
		s.Conditions = slices.Clone(s.Conditions)
		for i := range s.Conditions {
			s.Conditions[i].Severity = ""
		}
		text, err := json.Marshal(s)
		if err != nil {
			t.Fatal(err)
		}
		if err := json.Unmarshal(text, &both[i]); err != nil {
			t.Fatal(err)
		}
	}
	wantEqual(t, what, both[0], both[1])
}

func checkOneOperation(t *testing.T, s Store, c *Clock) {
	create := &model.Operation{Kind: model.KindCreate}
	n := put(t, s, Network("bank"), model.Precondition{}, create)
	changed := n
	changed.Desired.NodeCount = 5
	_, err := s.PutDesired(t.Context(), changed, model.Precondition{}, &model.Operation{Kind: model.KindUpdate})
	wantCode(t, err, model.CodeOperationNotAllowed)
	wantCode(t, s.StartOperation(t.Context(), &model.Operation{Kind: model.KindBackup, Network: n.ID}), model.CodeOperationNotAllowed)
	if got, err := s.Network(t.Context(), n.ID); err != nil || got.Revision != 1 || got.Desired.NodeCount != 3 {
		t.Errorf("the refused write was stored: %+v, %v", got, err)
	}

	// A delete ends every other operation, and no other one starts.
	n.Desired.Deleted = true
	c.Move(time.Second)
	end := &model.Operation{Kind: model.KindDelete}
	if deleted := put(t, s, n, model.Precondition{}, end); deleted.Status.ProvisioningState != model.StateDeleting || !deleted.Desired.Deleted {
		t.Errorf("got %+v, want a network that is being deleted", deleted)
	}
	first, err := s.Operation(t.Context(), create.ID)
	if err != nil || first.Status != model.OperationCanceled || first.Error == nil || first.Error.Code != model.CodeOperationPreempted || !first.EndedAt.Equal(c.Now()) {
		t.Errorf("got %+v, %v, want an operation that was preempted just now", first, err)
	}
	first.Status = model.OperationSucceeded
	if err := s.UpdateOperation(t.Context(), first); !errors.Is(err, model.ErrOperationEnded) {
		t.Errorf("an end was changed: %v", err)
	}
	_, err = s.PutDesired(t.Context(), n, model.Precondition{}, &model.Operation{Kind: model.KindDelete})
	wantCode(t, err, model.CodeOperationNotAllowed)

	if err := s.RequestCancel(t.Context(), end.ID); err != nil {
		t.Fatal(err)
	}
	running, err := s.RunningOperation(t.Context(), n.ID)
	if err != nil || running == nil || running.ID != end.ID || !running.CancelRequested {
		t.Errorf("got %+v, %v, want the deletion, with a request to cancel", running, err)
	}
	end.Steps = []model.OperationStep{{Name: "stop nodes", Status: model.OperationSucceeded, StartedAt: c.Now()}}
	if err := errors.Join(s.UpdateOperation(t.Context(), *end), s.DeleteNetwork(t.Context(), n.ID)); err != nil {
		t.Fatal(err)
	}
	// The record of the network is gone, and the operation still has to be ended.
	if _, left, err := s.NetworkAndOperation(t.Context(), n.ID); !errors.Is(err, model.ErrNotFound) || left == nil || left.ID != end.ID {
		t.Errorf("got %+v, %v, want ErrNotFound and the deletion", left, err)
	}
	if all, err := s.RunningOperations(t.Context()); err != nil || len(all) != 1 || all[0].ID != end.ID {
		t.Errorf("got %+v, %v, want only the deletion", all, err)
	}
	end.Status, end.Result = model.OperationSucceeded, json.RawMessage(`{"message":"done"}`)
	if err := s.UpdateOperation(t.Context(), *end); err != nil {
		t.Fatal(err)
	}
	got, err := s.Operation(t.Context(), end.ID)
	if err != nil || !got.Ended() || !got.CancelRequested || len(got.Steps) != 1 || string(got.Result) != string(end.Result) {
		t.Errorf("got %+v, %v, want an ended operation with its step and result", got, err)
	}
	if err := s.RequestCancel(t.Context(), end.ID); !errors.Is(err, model.ErrOperationEnded) {
		t.Error(err)
	}
	if err := s.RequestCancel(t.Context(), "none"); !errors.Is(err, model.ErrNotFound) {
		t.Error(err)
	}
	all, err := s.Operations(t.Context(), n.ID, 10)
	if err != nil || len(all) != 2 || all[0].ID != end.ID {
		t.Errorf("got %+v, %v, want two operations, the deletion first", all, err)
	}
	if all, err := s.RunningOperations(t.Context()); err != nil || len(all) != 0 {
		t.Errorf("got %+v, %v, want no running operation", all, err)
	}
}

// checkManyWriters lets several processes start an operation at once: one succeeds.
func checkManyWriters(t *testing.T, s Store, _ *Clock) {
	n := put(t, s, Network("bank"), model.Precondition{}, nil)
	var all sync.WaitGroup
	started := make([]string, 8)
	for i := range started {
		// Goroutines: each starts one operation. The caller waits.
		all.Go(func() {
			op := model.Operation{Kind: model.KindBackup, Network: n.ID}
			err := s.StartOperation(t.Context(), &op)
			var refused *model.Error
			if err == nil {
				started[i] = op.ID
			} else if !errors.As(err, &refused) || refused.Code != model.CodeOperationNotAllowed {
				t.Error(err)
			}
			if err := s.PutStatus(t.Context(), n.ID, model.Status{ObservedRevision: int64(i)}); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	started = slices.DeleteFunc(started, func(id string) bool { return id == "" })
	running, err := s.RunningOperations(t.Context())
	if err != nil || len(started) != 1 || len(running) != 1 || running[0].ID != started[0] {
		t.Errorf("started %v, running %+v, %v", started, running, err)
	}
}

// checkBackupBesideAWait starts backups while an upgrade waits for members, and ends the two in each order.
func checkBackupBesideAWait(t *testing.T, s Store, c *Clock) {
	n := put(t, s, Network("bank"), model.Precondition{}, nil)
	start := func(kind string) model.Operation {
		t.Helper()
		c.Move(-time.Hour) // the order does not depend on the clock
		op := model.Operation{Kind: kind, Network: n.ID}
		must(t, s.StartOperation(t.Context(), &op))
		return op
	}
	refused := func(kind string) {
		t.Helper()
		wantCode(t, s.StartOperation(t.Context(), &model.Operation{Kind: kind, Network: n.ID}), model.CodeOperationNotAllowed)
	}
	update := func(op model.Operation, status, step string) {
		t.Helper()
		op.Status, op.Steps = status, []model.OperationStep{{Name: step}}
		must(t, s.UpdateOperation(t.Context(), op))
	}
	runs := func(want ...string) {
		t.Helper()
		all, err := s.RunningOperationsOf(t.Context(), n.ID)
		must(t, err)
		var got []string
		for _, op := range all {
			got = append(got, op.ID)
		}
		wantEqual(t, "the running operations", got, want)
		_, first, err := s.NetworkAndOperation(t.Context(), n.ID)
		if err != nil || first == nil || first.ID != want[0] {
			t.Fatalf("got %+v, %v, want the operation %s", first, err, want[0])
		}
	}
	upgrade := start(model.KindUpgrade)
	update(upgrade, model.OperationRunning, "StartNode 3")
	refused(model.KindBackup)
	update(upgrade, model.OperationRunning, model.StepWaitForMembers)
	refused(model.KindRenew)
	test := start(model.KindRehearse)
	refused(model.KindBackup)
	runs(upgrade.ID, test.ID)
	update(test, model.OperationSucceeded, "RecoverNode")
	runs(upgrade.ID)
	update(upgrade, model.OperationRunning, model.StepWaitForKeepers)
	backup := start(model.KindBackup)
	update(upgrade, model.OperationSucceeded, "RetireNode 0")
	runs(backup.ID)
	refused(model.KindRenew)

	recovery := start(model.KindRecover)
	update(recovery, model.OperationRunning, model.StepWaitForMembers)
	backup = start(model.KindBackup)
	wantEqual(t, "a second recovery", start(model.KindRecover).ID, recovery.ID)
	runs(recovery.ID, backup.ID)
	runs(start(model.KindDelete).ID)
	for _, id := range []string{recovery.ID, backup.ID} {
		op, err := s.Operation(t.Context(), id)
		must(t, err)
		wantEqual(t, op.Kind+" after a delete", op.Status, model.OperationCanceled)
	}
}

// checkRecovery starts recoveries. They end every operation but a delete. Two that are requested at
// once are the same.
func checkRecovery(t *testing.T, s Store, c *Clock) {
	n := put(t, s, Network("bank"), model.Precondition{}, nil)
	for _, kind := range []string{model.KindUpdate, model.KindReplace, model.KindUpgrade, model.KindRenew, model.KindBackup, model.KindRestore, model.KindRehearse} {
		other := &model.Operation{Kind: kind, Network: n.ID, Steps: []model.OperationStep{{Name: "Wait: QuorumLost", Status: model.OperationRunning, StartedAt: c.Now()}}}
		if err := s.StartOperation(t.Context(), other); err != nil {
			t.Fatal(err)
		}
		c.Move(time.Second)
		var asking sync.WaitGroup
		recoveries := make([]model.Operation, 2)
		for i := range recoveries {
			recoveries[i] = model.Operation{Kind: model.KindRecover, Network: n.ID, RequestedBy: fmt.Sprint("operator", i)}
			// Goroutines: each starts one operation. The caller waits.
			asking.Go(func() {
				if err := s.StartOperation(t.Context(), &recoveries[i]); err != nil {
					t.Error(err)
				}
			})
		}
		asking.Wait()
		wantEqual(t, kind+": two recoveries", recoveries[0], recoveries[1])
		got, err := s.Operation(t.Context(), other.ID)
		if err != nil || got.Status != model.OperationCanceled || got.Error == nil || got.Error.Code != model.CodeOperationPreempted ||
			!strings.Contains(got.Error.Message, recoveries[0].ID) || got.Steps[0].EndedAt.IsZero() {
			t.Errorf("%s: got %+v, %v, want an operation that the recovery has ended", kind, got, err)
		}
		// Nothing else takes its place.
		wantCode(t, s.StartOperation(t.Context(), &model.Operation{Kind: kind, Network: n.ID}), model.CodeOperationNotAllowed)
		// One that is being canceled is no longer given out.
		if err := s.RequestCancel(t.Context(), recoveries[0].ID); err != nil {
			t.Fatal(err)
		}
		next := model.Operation{Kind: model.KindRecover, Network: n.ID}
		if err := s.StartOperation(t.Context(), &next); err != nil || next.ID == recoveries[0].ID {
			t.Errorf("%s: got %+v, %v, want a new operation", kind, next, err)
		}
		next.Status = model.OperationSucceeded
		if err := s.UpdateOperation(t.Context(), next); err != nil {
			t.Fatal(err)
		}
	}
	restore := &model.Operation{Kind: model.KindRestore, Network: n.ID, Steps: []model.OperationStep{{Name: "FetchBackup"}, {Name: "DiscardNode 2"}}}
	if err := s.StartOperation(t.Context(), restore); err != nil {
		t.Fatal(err)
	}
	wantCode(t, s.StartOperation(t.Context(), &model.Operation{Kind: model.KindRecover, Network: n.ID}), model.CodeOperationNotAllowed)
	if err := s.StartOperation(t.Context(), &model.Operation{Kind: model.KindDelete, Network: n.ID}); err != nil {
		t.Fatal(err)
	}
	wantCode(t, s.StartOperation(t.Context(), &model.Operation{Kind: model.KindRecover, Network: n.ID}), model.CodeOperationNotAllowed)
}

// checkRecordedOperation stores an operation that had nothing to do.
func checkRecordedOperation(t *testing.T, s Store, _ *Clock) {
	n := put(t, s, Network("bank"), model.Precondition{}, &model.Operation{Kind: model.KindCreate})
	op := model.Operation{Kind: model.KindUpdate, Network: n.ID, Status: model.OperationSucceeded, RequestedBy: "ann"}
	if err := s.StartOperation(t.Context(), &op); err != nil {
		t.Fatal(err)
	}
	got, err := s.Operation(t.Context(), op.ID)
	if err != nil {
		t.Fatal(err)
	}
	wantEqual(t, "operation", got, op)
	if running, err := s.RunningOperations(t.Context()); err != nil || len(running) != 1 || running[0].Kind != model.KindCreate {
		t.Errorf("got %+v, %v, want one running creation", running, err)
	}
}

func checkDeletedNetwork(t *testing.T, s Store, c *Clock) {
	n := put(t, s, Network("bank"), model.Precondition{}, nil)
	if _, _, err := s.DeletedNetwork(t.Context(), n.ID); !errors.Is(err, model.ErrNotFound) {
		t.Fatal(err)
	}
	if err := s.DeleteNetwork(t.Context(), n.ID); err != nil {
		t.Fatal(err)
	}
	if err := s.DeleteNetwork(t.Context(), n.ID); !errors.Is(err, model.ErrNotFound) {
		t.Error(err)
	}
	if err := s.PutStatus(t.Context(), n.ID, model.Status{}); !errors.Is(err, model.ErrNotFound) {
		t.Error(err)
	}
	if _, err := s.Network(t.Context(), n.ID); !errors.Is(err, model.ErrNotFound) {
		t.Error(err)
	}
	got, at, err := s.DeletedNetwork(t.Context(), n.ID)
	if err != nil || !at.Equal(c.Now()) {
		t.Fatal(at, err)
	}
	wantEqual(t, "desired", got.Desired, n.Desired)
	wantEqual(t, "location", got.Location, n.Location)
	if again := put(t, s, Network("bank"), model.Precondition{NoneMatch: true}, &model.Operation{Kind: model.KindCreate}); again.Status.ProvisioningState != model.StateAccepted {
		t.Errorf("got %+v, want the state Accepted", again)
	}
}

// checkCanceledDelete takes a delete back.
func checkCanceledDelete(t *testing.T, s Store, _ *Clock) {
	n := put(t, s, Network("bank"), model.Precondition{}, nil)
	n.Desired.Deleted = true
	op := &model.Operation{Kind: model.KindDelete}
	n = put(t, s, n, model.Precondition{}, op)
	n.Desired.Deleted = false
	n = put(t, s, n, model.Precondition{Match: n.ETag}, nil)
	op.Status = model.OperationCanceled
	if err := s.UpdateOperation(t.Context(), *op); err != nil {
		t.Fatal(err)
	}
	got, running, err := s.NetworkAndOperation(t.Context(), n.ID)
	if err != nil || running != nil || got.Desired.Deleted {
		t.Errorf("got %+v, %+v, %v, want no deletion and no running operation", got.Desired, running, err)
	}
}

func checkLists(t *testing.T, s Store, _ *Clock) {
	for _, name := range []string{"delta", "Alpha", "charlie", "bravo"} {
		put(t, s, Network(name), model.Precondition{}, nil)
	}
	for _, test := range []struct {
		filter model.Filter
		want   []string
	}{
		{model.Filter{}, []string{"Alpha", "bravo", "charlie", "delta"}},
		{model.Filter{Subscription: "SUB", Group: "group", Limit: 2}, []string{"Alpha", "bravo"}},
		{model.Filter{After: "BRAVO", Limit: 2}, []string{"charlie", "delta"}},
		{model.Filter{Subscription: Subscription, Group: "other"}, nil},
		{model.Filter{Subscription: "none"}, nil},
		{model.Filter{Name: "CHARLIE"}, []string{"charlie"}},
	} {
		found, err := s.Networks(t.Context(), test.filter)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, n := range found {
			got = append(got, n.ID.Name)
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%+v: %v, want %v", test.filter, got, test.want)
		}
	}
}

func checkIncidents(t *testing.T, s Store, c *Clock) {
	n := put(t, s, Network("Bank"), model.Precondition{}, nil)
	if open, err := s.OpenIncident(t.Context(), n.ID); err != nil || open != nil {
		t.Fatal(open, err)
	}
	const many = 22
	for i := range many {
		incident := &model.Incident{BeganAt: c.Now(), Nodes: []model.LostNode{{Ordinal: i, At: c.Now(), Why: "killed by SIGKILL"}}}
		if err := s.PutIncident(t.Context(), n.ID, incident); err != nil {
			t.Fatal(err)
		}
		open, err := s.OpenIncident(t.Context(), n.ID)
		if err != nil {
			t.Fatal(err)
		}
		wantEqual(t, "open incident", open, incident)
		if err := s.PutIncident(t.Context(), n.ID, &model.Incident{BeganAt: c.Now()}); err == nil {
			t.Error("two at a time")
		}
		incident.EndedAt = c.Now().Add(time.Minute)
		for range model.IncidentStepsMax + 1 {
			incident.Steps = append(incident.Steps, model.OperationStep{Name: "StartNode"})
		}
		if err := s.PutIncident(t.Context(), n.ID, incident); err != nil {
			t.Fatal(err)
		}
		c.Move(time.Hour)
	}
	all, err := s.Incidents(t.Context(), model.NetworkID{Subscription: "SUB", Group: "group", Name: "bank"})
	if err != nil || len(all) == 0 || len(all) > many || all[0].Nodes[0].Ordinal != many-1 || len(all[0].Steps) != model.IncidentStepsMax {
		t.Errorf("%d incidents, %v", len(all), err)
	}
	// They go with the network: the next one of that name has none.
	if err := s.DeleteNetwork(t.Context(), n.ID); err != nil {
		t.Fatal(err)
	}
	if all, err := s.Incidents(t.Context(), n.ID); err != nil || len(all) != 0 {
		t.Errorf("%d incidents, %v", len(all), err)
	}
}

// checkWatch waits for a change of each kind. A store may report one change several times.
func checkWatch(t *testing.T, s Store, _ *Clock) {
	ctx, cancel := context.WithCancel(t.Context())
	changes := s.Watch(ctx)
	await := func(want ...model.Change) {
		t.Helper()
		for timeout := time.After(time.Minute); len(want) > 0; {
			select {
			case got := <-changes:
				want = slices.DeleteFunc(want, func(c model.Change) bool { return c == got })
			case <-timeout:
				t.Fatalf("no changes %+v", want)
			}
		}
	}
	op := &model.Operation{Kind: model.KindCreate}
	n := put(t, s, Network("bank"), model.Precondition{}, op)
	await(model.Change{Kind: model.ChangeNetwork, Network: n.ID}, model.Change{Kind: model.ChangeOperation, Network: n.ID, Operation: op.ID})
	if err := s.PutStatus(t.Context(), n.ID, model.Status{ProvisioningState: model.StateCreating}); err != nil {
		t.Fatal(err)
	}
	await(model.Change{Kind: model.ChangeStatus, Network: n.ID})
	op.Status = model.OperationSucceeded
	if err := s.UpdateOperation(t.Context(), *op); err != nil {
		t.Fatal(err)
	}
	await(model.Change{Kind: model.ChangeOperation, Network: n.ID, Operation: op.ID})
	if err := s.DeleteNetwork(t.Context(), n.ID); err != nil {
		t.Fatal(err)
	}
	await(model.Change{Kind: model.ChangeNetwork, Network: n.ID})
	cancel()
	for timeout := time.After(time.Minute); ; {
		select {
		case _, open := <-changes:
			if !open {
				return
			}
		case <-timeout:
			t.Fatal("the watch continues after its context")
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
