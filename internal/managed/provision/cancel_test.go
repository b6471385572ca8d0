package provision

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit/tier"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/backupjob"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/provisiontest"
)

// stuck is a network that was made, and whose nodes run and never respond: nothing that is
// begun comes to an end.
func stuck(t *testing.T, store *model.Store, d model.Desired) model.Network {
	t.Helper()
	n, err := store.PutDesired(t.Context(), model.Network{ID: testID, Location: "local", Desired: d}, model.Precondition{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	service, err := identity.NewMember("service", "", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	n.Status = model.Status{ProvisioningState: model.StateSucceeded, MadeAt: time.Now().UTC(), ServiceCertificate: service.CertPEM, ServiceStatus: "Open", Release: "own"}
	if err := store.PutStatus(t.Context(), n.ID, n.Status); err != nil {
		t.Fatal(err)
	}
	return n
}

// The record of each canceled operation says what is left.
func TestEveryOperationCanBeCanceled(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	for name, tc := range map[string]struct {
		kind   string
		input  any
		before func(*model.Desired)
		change func(*model.Desired)
		left   string
		check  func(model.Desired) bool
	}{
		"update": {
			kind: model.KindUpdate, change: func(d *model.Desired) { d.NodeCount = 5 },
			left: "The previous settings are in force again.", check: func(d model.Desired) bool { return d.NodeCount == 3 },
		},
		"pause": {
			kind: model.KindUpdate, change: func(d *model.Desired) { d.RunningState = model.RunningPaused },
			left: "stays paused", check: func(d model.Desired) bool { return d.RunningState == model.RunningPaused },
		},
		"resume": {
			kind: model.KindUpdate, before: func(d *model.Desired) { d.RunningState = model.RunningPaused }, change: func(d *model.Desired) { d.RunningState = model.RunningActive },
			left: "paused again", check: func(d model.Desired) bool { return d.RunningState == model.RunningPaused },
		},
		"an update of an older release": {
			kind: model.KindUpdate, input: struct{}{}, change: func(d *model.Desired) { d.NodeCount = 5 },
			left: "stays in force", check: func(d model.Desired) bool { return d.NodeCount == 5 },
		},
		"upgrade": {
			kind: model.KindUpgrade, change: func(d *model.Desired) { d.Release = "next" },
			left: "run release own again", check: func(d model.Desired) bool { return d.Release == "own" },
		},
		"replace":  {kind: model.KindReplace, input: model.ReplaceInput{Ordinal: 1}, left: "Node 1 stays."},
		"renew":    {kind: model.KindRenew, left: "Renewed certificates stay in force."},
		"recover":  {kind: model.KindRecover, left: "No node was stopped."},
		"backup":   {kind: model.KindBackup, input: model.BackupInput{}, left: "The copied files were removed."},
		"rehearse": {kind: model.KindRehearse, input: model.RestoreInput{RestoreSource: model.RestoreSource{Share: "bank-1"}}, left: "canceled"},
		"restore in place": {
			kind: model.KindRestore, input: model.RestoreInput{RestoreSource: model.RestoreSource{Share: "bank-1"}, InPlace: true},
			change: func(d *model.Desired) { d.RestoreFrom = &model.RestoreSource{Share: "bank-1"} },
			left:   "The network was not changed.", check: func(d model.Desired) bool { return d.RestoreFrom == nil },
		},
		"delete": {
			kind: model.KindDelete, change: func(d *model.Desired) { d.Deleted = true },
			left: "Nothing of the network was removed.", check: func(d model.Desired) bool { return !d.Deleted },
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := wanted()
			if tc.before != nil {
				tc.before(&d)
			}
			var n model.Network
			m := newManaged(t, func(s *model.Store) { n = stuck(t, s, d) })
			m.driver.hang()
			m.three()
			op := &model.Operation{Kind: tc.kind}
			if tc.input != nil {
				op.Input, _ = json.Marshal(tc.input)
			}
			if tc.change != nil {
				tc.change(&n.Desired)
			}
			if _, err := m.store.PutDesired(t.Context(), n, model.Precondition{}, op); err != nil {
				t.Fatal(err)
			}
			m.wait("it is begun", func() bool {
				now, err := m.store.Operation(t.Context(), op.ID)
				if now.Ended() {
					t.Fatalf("got %+v %v, want a running operation", now, now.Error)
				}
				return err == nil && len(now.Steps) > 0
			})
			if err := m.store.RequestCancel(t.Context(), op.ID); err != nil {
				t.Fatal(err)
			}
			last := m.ended(op)
			if last.Status != model.OperationCanceled || last.Error == nil || last.Error.Code != model.CodeCanceled || !strings.Contains(last.Error.Message, tc.left) {
				t.Errorf("got %s: %v, want a canceled operation that says what is left", last.Status, last.Error)
			}
			if now, err := m.store.Network(t.Context(), testID); err != nil || tc.check != nil && !tc.check(now.Desired) || now.Status.ProvisioningState != model.StateSucceeded {
				t.Errorf("got %+v, %+v, %v, want the case's desired state and Succeeded", now.Desired, now.Status, err)
			}
			if running, err := m.store.RunningOperation(t.Context(), testID); err != nil || running != nil {
				t.Errorf("got %+v, %v, want no running operation", running, err)
			}
		})
	}
}

// A canceled restore in place is undone while all nodes exist, and completed once one was removed.
func TestARestoreIsNeverLeftInBetween(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	for name, removed := range map[string]int{"nothing is removed": 0, "one node is": 1, "all are": 3} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := newIdle(t, nil)
			w := newWorker(m.manager, testID)
			w.net = stuck(t, m.store, wanted())
			w.net.Desired.RestoreFrom = &model.RestoreSource{Share: "bank-1"}
			w.op = &model.Operation{ID: "op", Kind: model.KindRestore, Network: testID, Input: []byte(`{"share":"bank-1","inPlace":true}`)}
			w.seen = &plan.Observed{}
			for ordinal := range 3 {
				if ordinal < removed {
					w.op.Steps = append(w.op.Steps, model.OperationStep{Name: "SetAsideNode " + string(rune('0'+ordinal))})
				} else {
					w.seen.Nodes = append(w.seen.Nodes, plan.NodeView{Node: driver.Node{Ordinal: ordinal}})
				}
			}
			writeStage(t, w)
			left, err := w.undo(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if took := w.net.Status.RestoredBy == "op"; took != (removed > 0) || took != strings.Contains(left, "continues from the backup") {
				t.Errorf("got %q, %+v, want the backup adopted only after a node was removed", left, w.net.Status)
			}
			if _, staged := w.m.backups.Staged(w.id); staged != (removed > 0) || (w.net.Desired.RestoreFrom != nil) != staged {
				t.Errorf("staged %v, %+v", staged, w.net.Desired.RestoreFrom)
			}
		})
	}
}

// three has a driver with three nodes that run.
func (m *managed) three() {
	m.driver.mu.Lock()
	defer m.driver.mu.Unlock()
	for ordinal := range 3 {
		m.driver.nodes = append(m.driver.nodes, driver.Node{Ordinal: ordinal, Alive: true, StartedAt: time.Now()})
	}
	m.driver.next = 3
}

func TestCanceledDeleteKeepsTheRemainingNodes(t *testing.T) {
	t.Parallel()
	var n model.Network
	m := newManaged(t, func(s *model.Store) { n = stuck(t, s, wanted()) })
	m.three()
	op := &model.Operation{Kind: model.KindDelete}
	m.driver.stopped = func(int) {
		if err := m.store.RequestCancel(t.Context(), op.ID); err != nil {
			t.Error(err)
		}
	}
	n.Desired.Deleted = true
	if _, err := m.store.PutDesired(t.Context(), n, model.Precondition{}, op); err != nil {
		t.Fatal(err)
	}
	if last := m.ended(op); last.Status != model.OperationCanceled || !strings.Contains(last.Error.Message, "Nodes removed with their data: 0.") {
		t.Errorf("got %s: %v, want a canceled operation that names node 0", last.Status, last.Error)
	}
	if _, are := m.driver.started(); are != 2 {
		t.Errorf("%d nodes are left", are)
	}
}

// alone is the worker of a manager from newIdle, with an operation that runs.
func (m *managed) alone(d model.Desired, op *model.Operation) *worker {
	m.t.Helper()
	n, err := m.store.PutDesired(m.t.Context(), stuck(m.t, m.store, d), model.Precondition{}, op)
	if err != nil {
		m.t.Fatal(err)
	}
	w := newWorker(m.manager, testID)
	w.net, w.op = n, op
	return w
}

// An operation that cannot be canceled at once, since somebody else changes the network
// too, does nothing more meanwhile.
func TestNothingIsDoneBeforeTheCancel(t *testing.T) {
	t.Parallel()
	m := newIdle(t, nil)
	m.three()
	d := wanted()
	d.Deleted = true
	w := m.alone(d, &model.Operation{Kind: model.KindDelete})
	if _, err := storeOf(w).PutDesired(t.Context(), w.net, model.Precondition{}, nil); err != nil {
		t.Fatal(err)
	}
	w.op.CancelRequested = true
	w.runRound(t.Context())
	if _, are := m.driver.started(); are != 3 {
		t.Errorf("%d nodes are left", are)
	}
}

func TestDeleteWithoutNodesCannotBeCanceled(t *testing.T) {
	t.Parallel()
	m := newIdle(t, nil)
	d := wanted()
	d.Deleted = true
	w := m.alone(d, &model.Operation{Kind: model.KindDelete})
	if err := storeOf(w).RequestCancel(t.Context(), w.op.ID); err != nil {
		t.Fatal(err)
	}
	w.op.CancelRequested = true
	w.runRound(t.Context())
	if _, err := storeOf(w).Network(t.Context(), testID); !errors.Is(err, model.ErrNotFound) {
		t.Errorf("the network: %v", err)
	}
}

func TestDeleteEndsARunningRestore(t *testing.T) {
	t.Parallel()
	m := newIdle(t, nil)
	m.three()
	d := wanted()
	d.RestoreFrom = &model.RestoreSource{Share: "bank-1"}
	w := m.alone(d, &model.Operation{Kind: model.KindRestore})
	writeStage(t, w)
	m.driver.stopped = func(ordinal int) {
		if ordinal == 0 {
			if err := storeOf(w).StartOperation(t.Context(), &model.Operation{Kind: model.KindDelete, Network: testID}); err != nil {
				t.Error(err)
			}
		}
	}
	w.runRound(t.Context())
	if _, are := m.driver.started(); are != 0 || w.net.Status.RestoredBy != "" {
		t.Errorf("%d nodes are left, %+v", are, w.net.Status)
	}
}

// writeStage completes the stage of a worker's operation.
func writeStage(t *testing.T, w *worker) {
	t.Helper()
	if err := w.m.backups.PutStage(w.id, backupjob.Stage{Operation: w.op.ID, Service: "PEM of the backup"}); err != nil {
		t.Fatal(err)
	}
}

// A cancellation interrupts the backoff after a failed step.
func TestCancelDoesNotWait(t *testing.T) {
	t.Parallel()
	op := &model.Operation{Kind: model.KindReplace, Network: testID}
	m := newIdle(t, func(s *model.Store) {
		stuck(t, s, wanted())
		if err := errors.Join(s.StartOperation(t.Context(), op), s.RequestCancel(t.Context(), op.ID)); err != nil {
			t.Fatal(err)
		}
	})
	w := newWorker(m.manager, testID)
	w.op, w.failures = op, 9
	w.wake()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	if nudged, ok := w.waitForNextRound(ctx, time.Hour); !nudged || !ok {
		t.Error("it waits")
	}
}

// Nodes that were asked to stop do not count for the quorum.
func TestCanceledPauseKeepsRunningOnlyWithAQuorum(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	for stopped, want := range []string{model.RunningActive, model.RunningActive, model.RunningPaused, model.RunningPaused} {
		m := newIdle(t, nil)
		w := newWorker(m.manager, testID)
		w.net = stuck(t, m.store, wanted())
		w.net.Desired.RunningState = model.RunningPaused
		before, err := json.Marshal(model.UpdateInput{Before: new(wanted())})
		if err != nil {
			t.Fatal(err)
		}
		w.op = &model.Operation{ID: "op", Kind: model.KindUpdate, Network: testID, Input: before}
		o := provisiontest.Scene("0 Pvt", "1 vt", "2 vt")
		for i := range stopped {
			n := &o.Nodes[2-i]
			n.Stopped, n.Alive = true, i == stopped-1 // the last is still ending
		}
		w.seen = &o
		if left, err := w.undo(t.Context()); err != nil || w.net.Desired.RunningState != want {
			t.Errorf("%d stopped: %s, %q, %v", stopped, w.net.Desired.RunningState, left, err)
		}
	}
}

// A canceled update withdraws the proposal for its release, as a canceled upgrade does.
func TestCanceledReleaseIsWithdrawn(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	for _, kind := range []string{model.KindUpdate, model.KindUpgrade} {
		w := newIdle(t, nil).alone(wanted(), &model.Operation{Kind: kind, Input: []byte(`{"before":{}}`)})
		var log bytes.Buffer
		w.m.o.Log = slog.New(slog.NewTextHandler(&log, nil))
		w.net.Desired.Release, w.seen = "next", &plan.Observed{Approving: true}
		if _, err := w.undo(t.Context()); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(log.String(), "failed to withdraw release proposal") { // there is no network that takes it back
			t.Errorf("%s: it is not tried: %s", kind, &log)
		}
	}
}

func TestCreateAfterAFailedRestoreHasNoOldIdentities(t *testing.T) {
	t.Parallel()
	for name, cancel := range map[string]bool{"it failed": false, "it was canceled": true} {
		w := newIdle(t, nil).alone(wanted(), &model.Operation{Kind: model.KindRestore})
		w.net.Status = model.Status{RestoredBy: "op", ServiceCertificate: "PEM", PreviousIdentities: []model.Identity{{Certificate: "before"}}}
		w.seen = &plan.Observed{}
		if cancel {
			if _, err := w.undo(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		if err := storeOf(w).PutStatus(t.Context(), w.id, w.net.Status); err != nil {
			t.Fatal(err)
		}
		if err := w.readDesired(t.Context()); err != nil || w.net.Status.PreviousIdentities != nil || w.net.Status.RestoredBy != "" {
			t.Errorf("%s: got %+v, %v, want no identities of the backup", name, w.net.Status, err)
		}
	}
}

func TestCanceledRecoverySaysWhetherItContinues(t *testing.T) {
	t.Parallel()
	m := newIdle(t, nil)
	for name, tc := range map[string]struct {
		nodes []string
		steps []model.OperationStep
		left  string
	}{
		"not begun":         {nodes: []string{"0 vt", "1 vtd", "2 vtd"}, left: "No node was stopped."},
		"all are stopped":   {nodes: []string{"0 vtd", "1 vtd", "2 vtd"}, steps: []model.OperationStep{{Name: "StopNodes"}}, left: "so the recovery continues"},
		"a new one runs":    {nodes: []string{"0 vtd", "1 vtd", "2 vtd", "3 c"}, steps: []model.OperationStep{{Name: "StopNodes"}}, left: "so the recovery continues"},
		"some are not yet ": {nodes: []string{"0 ovt", "1 vtd", "2 vtd"}, steps: []model.OperationStep{{Name: "StopNodes"}}, left: "recover the network again"},
	} {
		w := newWorker(m.manager, testID)
		w.op = &model.Operation{Kind: model.KindRecover, Steps: tc.steps}
		o := provisiontest.Scene(tc.nodes...)
		o.Recovering = provisiontest.Noon.Add(-time.Minute)
		w.seen = &o
		if left, err := w.undo(t.Context()); err != nil || !strings.Contains(left, tc.left) {
			t.Errorf("%s: got %q, %v, want a canceled operation that says what is left", name, left, err)
		}
	}
}

// It is removed after a cancellation, and after a preemption.
func TestPartialBackupIsRemoved(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	for _, kind := range []string{"", model.KindRecover, model.KindRenew} {
		m := newManaged(t, func(s *model.Store) { stuck(t, s, wanted()) })
		op := &model.Operation{Kind: model.KindBackup, Network: testID, Input: []byte("{}"), RequestedBy: "schedule"}
		if kind == model.KindRenew { // only an early backup gives way to it
			op.Input = []byte(`{"early":true}`)
		}
		if err := m.store.StartOperation(t.Context(), op); err != nil {
			t.Fatal(err)
		}
		var now model.Operation
		var err error
		m.wait("it is begun", func() bool {
			now, err = m.store.Operation(t.Context(), op.ID)
			return err == nil && len(now.Steps) > 0
		})
		m.backups.add(now.Steps[0].Message + "/ledger/ledger_1-2.committed") // the first step has the name
		if kind == "" {
			err = m.store.RequestCancel(t.Context(), op.ID)
		} else {
			err = m.store.StartOperation(t.Context(), &model.Operation{Kind: kind, Network: testID})
		}
		if err != nil {
			t.Fatal(err)
		}
		m.wait("its files are gone", func() bool {
			left, _ := m.backups.List(t.Context(), "")
			return len(left) == 0
		})
	}
}

// The same if its own report is the first to notice that it has ended.
func TestPartialBackupIsRemovedAfterAReport(t *testing.T) {
	t.Parallel()
	m := newIdle(t, nil)
	w := m.alone(wanted(), &model.Operation{Kind: model.KindBackup, Input: []byte("{}")})
	name := backupjob.Name(w.net, *w.op)
	m.backups.add(name + "/ledger/ledger_1-2.committed")
	w.runHandler(t.Context(), func(ctx context.Context, _ model.Network, _ model.Operation, report func(string, string, string)) (json.RawMessage, error) {
		if err := storeOf(w).StartOperation(ctx, &model.Operation{Kind: model.KindRecover, Network: testID}); err != nil {
			t.Error(err)
		}
		report("NameBackup", model.OperationSucceeded, name)
		<-ctx.Done()
		return nil, ctx.Err()
	})
	if left, _ := m.backups.List(t.Context(), ""); len(left) != 0 {
		t.Errorf("left: %v", left)
	}
}
