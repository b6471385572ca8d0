package pods

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/lab/testkit"
	"synod/internal/managed/provision/driver"
	"synod/operator/internal/handover"
)

const snapshotName = "snapshot_28_29.committed"

// startWithSnapshot starts a node that cannot fetch its snapshot. machine plays the machine of the pod that gets it.
func (b *bench) startWithSnapshot(machine func()) {
	b.t.Helper()
	b.o.Scratch = b.t.TempDir()
	s := spec(driver.KindJoin)
	s.Join.FetchSnapshot = func(_ context.Context, dir string) {
		_ = os.WriteFile(filepath.Join(dir, snapshotName), []byte("state"), 0o600)
	}
	started := make(chan error, 1)
	go func() {
		_, err := b.Start(b.t.Context(), s)
		started <- err
	}()
	testkit.Poll(time.Minute, time.Millisecond, func() bool { return b.has("bank-0-files", &corev1.Pod{}) || len(started) > 0 })
	machine()
	testkit.NoError(b.t, <-started)
	if left := testkit.Must(os.ReadDir(b.o.Scratch)); len(left) > 0 {
		b.t.Errorf("the operator has kept %v", left)
	}
}

func (b *bench) has(name string, into client.Object) bool {
	return b.Client.Get(b.t.Context(), inMoney(name), into) == nil
}

func TestNodeThatCannotFetchItsSnapshotGetsItFromTheOperator(t *testing.T) {
	b := newBench(t)
	l := testkit.Must(net.Listen("tcp", "127.0.0.1:0"))
	b.o.Dial = func(context.Context, string, string) (net.Conn, error) { return net.Dial("tcp", l.Addr().String()) }
	to := filepath.Join(t.TempDir(), snapshotName)
	b.startWithSnapshot(func() {
		args := b.pod("bank-0-files", running("m0")).Spec.Containers[0].Args
		want := []string{CommandReceive, "/etc/synod/handover.pem", "/var/lib/synod/snapshots/" + snapshotName, "5"}
		if !slices.Equal(args, want) || b.has("bank-0", &corev1.Pod{}) {
			t.Errorf("got %q, want %q, and no node yet", args, want)
		}
		config := &corev1.ConfigMap{}
		b.has("bank-0-files", config)
		testkit.NoError(t, handover.Receive(t.Context(), l, config.BinaryData["handover.pem"], to, 5))
	})
	b.pod("bank-0-files", ended(0, ""))
	b.nodes()
	if string(testkit.Must(os.ReadFile(to))) != "state" || !b.has("bank-0", &corev1.Pod{}) || b.has("bank-0-files", &corev1.ConfigMap{}) {
		t.Error("want the snapshot, the node's pod, and no key")
	}
}

func TestNodeStartsAlthoughItsSnapshotCannotBeSent(t *testing.T) {
	b := newBench(t)
	b.startWithSnapshot(func() { b.pod("bank-0-files", ended(1, "no room")) })
	nodes := b.nodes()
	if len(nodes) != 1 || !nodes[0].Alive || !b.has("bank-0", &corev1.Pod{}) || b.has("bank-0-files", &corev1.Pod{}) || b.has("bank-0-files", &corev1.ConfigMap{}) {
		t.Errorf("got %+v, want only the node's pod", nodes)
	}
}
