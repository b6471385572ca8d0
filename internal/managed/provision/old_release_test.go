package provision

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
)

const oldRelease = "synod-0.5.0-abc"

// oldNetwork stores an open network of release 0.5.0, whose user has chosen that release, and returns its worker.
func oldNetwork(t *testing.T, alive bool, op *model.Operation) (*managed, *worker) {
	t.Helper()
	m := newIdle(t, nil)
	d := wanted()
	d.Release = oldRelease
	n := stuck(t, m.store, d)
	n.Status.Release = oldRelease
	testkit.NoError(t, m.store.PutStatus(t.Context(), n.ID, n.Status))
	if op != nil {
		op.Network = n.ID
		testkit.NoError(t, m.store.StartOperation(t.Context(), op))
	}
	return m, m.workerOn(driver.Node{Kind: driver.KindStart, NodeID: "id0", Release: oldRelease, Alive: alive, NetworkSince: n.CreatedAt})
}

func TestOperationOnOldNodesFailsAndChangesNothing(t *testing.T) {
	t.Parallel()
	op := &model.Operation{Kind: model.KindReplace, Input: json.RawMessage(`{"ordinal":0}`)}
	m, w := oldNetwork(t, true, op)
	m.driver.refuses = context.Canceled // a mark or a start would be retried, and the operation would go on
	w.runRound(t.Context())
	ended := testkit.Must(m.store.Operation(t.Context(), op.ID))
	if ended.Status != model.OperationFailed || !strings.Contains(ended.Error.Message, model.OldNodesAdvice) {
		t.Errorf("got %s with %v, want a failure with the advice", ended.Status, ended.Error)
	}
	if _, are := m.driver.started(); are != 1 {
		t.Errorf("got %d nodes, want the old one", are)
	}
	if n := testkit.Must(m.store.Network(t.Context(), testID)); !n.HasOldNodes() {
		t.Errorf("got the conditions %+v, want the reason %s", n.Status.Conditions, model.ReasonReleaseTooOld)
	}
}

// sealedDriver has a ledger and sealed secrets on the disk of node 0.
type sealedDriver struct {
	*fakeDriver
	spec driver.NodeSpec // of the last start
}

func (*sealedDriver) Furthest(context.Context, string) (driver.Disk, error) {
	return driver.Disk{Sealed: []int{0}}, nil
}

func (d *sealedDriver) Start(ctx context.Context, spec driver.NodeSpec) (driver.Node, error) {
	d.spec = spec
	return d.fakeDriver.Start(ctx, spec)
}

func TestStoppedOldNetworkRecoversOnPresentNodes(t *testing.T) {
	t.Parallel()
	m, w := oldNetwork(t, false, nil)
	d := &sealedDriver{fakeDriver: m.driver}
	m.manager.o.Driver = d
	w.runRound(t.Context())
	if d.spec.Kind != driver.KindRecover || d.spec.Release.Name != "own" || d.spec.Recover.Sealed {
		t.Errorf("got %+v, want a recovery with shares on the server's own release", d.spec)
	}
}

func TestChoiceOfAnOldReleaseFails(t *testing.T) {
	t.Parallel()
	op := &model.Operation{Kind: model.KindUpgrade}
	m, w := oldNetwork(t, false, op)
	w.runRound(t.Context())
	ended := testkit.Must(m.store.Operation(t.Context(), op.ID))
	if ended.Status != model.OperationFailed || !strings.Contains(ended.Error.Message, "choose a newer release") {
		t.Errorf("got %s with %v, want a refusal of the release", ended.Status, ended.Error)
	}
	if _, are := m.driver.started(); are != 1 {
		t.Errorf("got %d nodes, want only the stopped one", are)
	}
}
