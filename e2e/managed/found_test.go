//go:build e2e

package managed

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
)

// loseStore restarts the server without server.db.
func (w *world) loseStore() {
	w.t.Helper()
	w.stop()
	for _, file := range testkit.Must(filepath.Glob(filepath.Join(w.dir, "server.db*"))) {
		testkit.NoError(w.t, os.Remove(file))
	}
	w.start()
}

// recoverFound waits until net1 reports its disks, and recovers it from them.
func (w *world) recoverFound() {
	w.t.Helper()
	w.turns(model.ConditionAvailable, "False", model.ReasonDisksFound)
	op := &model.Operation{Kind: model.KindRecover, Network: id("net1")}
	testkit.NoError(w.t, w.store.StartOperation(w.t.Context(), op))
	w.succeed(op, 2*time.Minute)
}

// A user who has lost server.db creates the network again. The server must not take its disks for failed first starts.
func TestNetworkReturnsAfterServerDBIsLost(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	m := newMember(t, false)
	w.succeed(put(t, w.store, "net1", model.KindCreate, desired(1, m)), 2*time.Minute)
	u := w.user("net1", m)
	u.activate()
	u.must(http.MethodPut, "/app/account/alice", "")
	u.must(http.MethodPost, "/app/deposit/alice", `{"value":42}`)
	founded := w.network("net1").Status.ServiceCertificate
	hasData := func(when string, wantSameKey bool) {
		t.Helper()
		balance := w.user("net1", m).must(http.MethodGet, "/app/account/alice", "")
		if !strings.Contains(balance, "42") {
			t.Errorf("%s: got the balance %s, want 42", when, balance)
		}
		sameKey := identity.SameKey(w.network("net1").Status.ServiceCertificate, founded)
		if sameKey != wantSameKey {
			t.Errorf("%s: the service has its first key: got %t, want %t", when, sameKey, wantSameKey)
		}
	}

	w.loseStore()
	put(t, w.store, "net1", model.KindCreate, desired(1, m))
	w.recoverFound()
	hasData("with a running node", true)

	w.stop()
	w.killAll()
	w.loseStore()
	create := put(t, w.store, "net1", model.KindCreate, desired(1, m))
	w.turns(model.ConditionAvailable, "False", model.ReasonDisksFound)
	testkit.NoError(t, w.store.RequestCancel(t.Context(), create.ID))
	canceled := w.wait(create, time.Minute)
	if canceled.Status != model.OperationCanceled {
		t.Fatalf("got the creation %s, want it canceled", canceled.Status)
	}
	w.recoverFound()
	hasData("with a stopped node, and after a canceled creation", false)
}

// stallRepair is a scenario of TestRealFaultsFireEachAlert.
func stallRepair(t *testing.T) *watched {
	x := newWorld(t).watch(desired(1, newMember(t, false)), nil)
	next := filepath.Join(x.dir, "networks", "net1", "next")
	x.turn(func() {
		testkit.NoError(t, os.WriteFile(next, []byte("damaged"), 0o600))
		x.change("net1", model.KindUpdate, func(d *model.Desired) { d.NodeCount = 3 })
	}, "SynodStalled")
	got := x.network("net1").Condition(model.ConditionStalled).Message
	if !strings.Contains(got, "damaged") {
		t.Errorf("got %q, want the content of the damaged file", got)
	}
	testkit.NoError(t, os.Remove(next))
	x.quiet("SynodStalled")
	return x
}
