//go:build e2e

package managed

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"synod/client"
	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/managed/provision"
)

// deleteNetwork deletes a network, and returns the operation at its end.
func (w *world) deleteNetwork(name string) (last model.Operation, result model.MessageResult) {
	w.t.Helper()
	last = w.wait(w.change(name, model.KindDelete, func(d *model.Desired) { d.Deleted = true }), time.Minute)
	if len(last.Result) > 0 {
		testkit.NoError(w.t, json.Unmarshal(last.Result, &result))
	}
	return last, result
}

func TestDeletedNetworkComesBackFromItsFinalBackup(t *testing.T) {
	t.Parallel()
	w := newWorldOn(t, t.TempDir(), func(o *provision.Options) {
		o.Deleted = func(ctx context.Context) ([]model.Deleted, error) { return o.Store.(*model.Store).DeletedNetworks(ctx) }
	})
	m := newMember(t, false)
	w.succeed(put(t, w.store, "net1", model.KindCreate, desired(3, m)), time.Minute)
	w.user("net1", m).activate()
	w.deployNotes(m)
	w.note("PUT", "early")
	w.note("PUT", "live")
	cut := w.note("DELETE", "early")

	t.Log("a store that takes no files leaves the network as it is")
	blocker := filepath.Join(w.dir, "backups", "_shared")
	testkit.NoError(t, os.WriteFile(blocker, nil, 0o600))
	last, _ := w.deleteNetwork("net1")
	if last.Error == nil || last.Error.Code != model.CodeFinalBackupFailed || w.network("net1").Desired.Deleted {
		t.Fatalf("got %s with %+v, want a network that stays", last.Status, last.Error)
	}
	testkit.NoError(t, os.Remove(blocker))

	t.Log("the ledger is pruned, its last write is in an open file, and two of three nodes are dead")
	w.vote(w.client("net1"), client.Action{Name: "set_retention", Args: map[string]any{"up_to": cut.SeqNo}}, m)
	w.awaitErasure(cut, "the nodes have erased", func(c model.Condition) bool { return c.Status == "True" })
	earlier := w.backup("net1")
	written := w.note("PUT", "late")
	for _, n := range backups(w.whole("net1", 3, time.Minute)) {
		testkit.NoError(t, w.driver.Signal("net1", n.Ordinal, syscall.SIGKILL))
	}
	last, result := w.deleteNetwork("net1")
	final := result.Backup
	if last.Status != model.OperationSucceeded || final == nil || final.Seqno < uint64(written.SeqNo) || !strings.Contains(result.Message, "can be restored until") {
		t.Fatalf("got %s with %+v and %s, want a final backup with %s", last.Status, last.Error, last.Result, written)
	}
	w.succeed(w.restore("net1", final.Share, desired(1, m)), time.Minute)
	w.wantNotes("live", "late")

	t.Log("only the final backup expires")
	names := func() (all []string) {
		for _, b := range testkit.Must(w.manager.Backups().List(t.Context(), "")) {
			all = append(all, b.Share)
		}
		return all
	}
	if !slices.Contains(names(), final.Share) {
		t.Fatalf("got %q before the seven days have passed", names())
	}
	w.move(model.FinalBackupKept + time.Minute)
	w.eventually(20*time.Second, "the final backup is gone", func() bool { return slices.Equal(names(), []string{earlier.Share}) }, func() any { return names() })
}
