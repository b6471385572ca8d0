package provision

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/plan"
)

// hangingBackup is a worker whose network's operation hangs until its context ends.
func hangingBackup(t *testing.T) (*worker, *model.Store, chan time.Duration) {
	t.Helper()
	w := newIdle(t, nil).alone(wanted(), &model.Operation{Kind: model.KindBackup})
	store := storeOf(w)
	began, ended := make(chan struct{}), make(chan time.Duration)
	go func() {
		ended <- w.runHandler(t.Context(), func(ctx context.Context, _ model.Network, _ model.Operation, report func(string, string, string)) (json.RawMessage, error) {
			report("CopyFiles", model.OperationRunning, "")
			close(began)
			<-ctx.Done()
			return nil, ctx.Err()
		})
	}()
	<-began
	return w, store, ended
}

// During a long operation, the status stays current, and lost nodes are replaced.
func TestHealsWhileABackupIsMade(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	m := newIdle(t, nil)
	m.driver.nodes = []driver.Node{{Ordinal: 0, Why: "killed"}}
	w := m.alone(wanted(), &model.Operation{Kind: model.KindRehearse})
	id, healing := w.op.ID, make(chan struct{}, 100)
	w.m.o.Fault = func(when string, s plan.Step) {
		if when == "before" && s.Kind == plan.StepStart && s.NodeKind == driver.KindRecover {
			healing <- struct{}{}
		}
	}
	w.runHandler(t.Context(), func(ctx context.Context, _ model.Network, _ model.Operation, report func(string, string, string)) (json.RawMessage, error) {
		select {
		case <-healing:
		case <-time.After(time.Minute):
			t.Error("no node is started")
		}
		n, err := storeOf(w).Network(ctx, testID)
		if err != nil || len(n.Status.Nodes) != 1 || n.Status.Nodes[0].Reason != "ended: killed" {
			t.Errorf("got %+v, %v, want one node that was killed", n.Status.Nodes, err)
		}
		report("RecoverNode", model.OperationSucceeded, "")
		return nil, nil
	})
	if op, err := storeOf(w).Operation(t.Context(), id); err != nil || op.Status != model.OperationSucceeded || len(op.Steps) != 1 {
		t.Errorf("got %+v, %v, want a successful operation with one step", op, err)
	}
}

func TestCancelOrDeleteEndsAHangingBackup(t *testing.T) {
	tier.Check(t)
	w, store, ended := hangingBackup(t)
	id := w.op.ID
	if err := store.RequestCancel(t.Context(), id); err != nil {
		t.Fatal(err)
	}
	<-ended
	if op, err := store.Operation(t.Context(), id); err != nil || op.Status != model.OperationCanceled || op.Error == nil || op.Error.Code != model.CodeCanceled {
		t.Errorf("got %+v, %v, want a canceled operation", op, err)
	}

	w, store, ended = hangingBackup(t)
	n := w.net
	n.Desired.Deleted = true
	if _, err := store.PutDesired(t.Context(), n, model.Precondition{}, &model.Operation{Kind: model.KindDelete}); err != nil {
		t.Fatal(err)
	}
	<-ended
	now, err := store.Network(t.Context(), n.ID)
	if w.op != nil || err != nil || now.Status.ProvisioningState != model.StateDeleting || len(w.nudge) == 0 {
		t.Errorf("got %+v, %+v, %v, want no operation, the state Deleting and a woken worker", w.op, now.Status, err)
	}
}

func TestBackupRunsBesideAnOperationThatWaits(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	waits := []plan.Step{{Kind: plan.StepWaitMembers, Ordinal: -1}, {Kind: plan.StepWait, Ordinal: -1, Reason: model.ReasonKeepers}}
	for i, tc := range []struct{ canceled, want string }{
		{"", "backup Succeeded, renewal Running, network Updating"},
		{model.KindBackup, "backup Canceled, renewal Running, network Updating"},
		{model.KindRenew, "backup Succeeded, renewal Canceled, network Succeeded"},
	} {
		m := newIdle(t, nil)
		renewal := model.Operation{Kind: model.KindRenew}
		w := m.alone(wanted(), &renewal)
		w.recordStep(t.Context(), waits[i%len(waits)], model.OperationRunning, "")
		backup := model.Operation{Kind: model.KindBackup, Network: testID, Input: []byte(`{"early":true}`)}
		testkit.NoError(t, m.store.StartOperation(t.Context(), &backup))
		statusOf := func(id string) string {
			op, err := m.store.Operation(t.Context(), id)
			testkit.NoError(t, err)
			return op.Status
		}
		w.m.o.Handlers[model.KindBackup] = func(ctx context.Context, _ model.Network, _ model.Operation, _ func(string, string, string)) (json.RawMessage, error) {
			if tc.canceled == model.KindRenew {
				testkit.NoError(t, m.store.RequestCancel(ctx, renewal.ID))
				m.wait("the renewal ends during the backup", func() bool { return statusOf(renewal.ID) == model.OperationCanceled })
			}
			return nil, nil
		}
		if tc.canceled == model.KindBackup {
			testkit.NoError(t, m.store.RequestCancel(t.Context(), backup.ID))
		}
		w.runRound(t.Context())
		n, err := m.store.Network(t.Context(), testID)
		testkit.NoError(t, err)
		got := fmt.Sprintf("backup %s, renewal %s, network %s", statusOf(backup.ID), statusOf(renewal.ID), n.Status.ProvisioningState)
		if got != tc.want {
			t.Errorf("got %s, want %s", got, tc.want)
		}
	}
}
