//go:build e2e && linux

package year

import (
	"context"
	"crypto/rsa"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"synod/e2e/year/observer"
	"synod/internal/lab/testkit"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
	"synod/internal/store/takeover"
)

// The events here aim at history that is lost, or that stays although it is called erased.

// filesEvery is the time between two readings of all files during a repair.
const filesEvery = 5 * time.Second

// checkFiles applies both oracles that read files.
func (w *world) checkFiles() {
	w.filesReadAt = time.Now()
	w.require(lostWrite, w.observer.CheckHistory(w.t.Context(), observer.OnNodes))
	w.require(falseClaim, w.observer.CheckErasure(w.t.Context(), w.observer.Status(), time.Time{}))
}

// secretOf combines the shares of all who have ever been members. It returns nil if they open nothing.
func (w *world) secretOf(record []byte) []byte {
	var issued tables.RecoveryShares
	testkit.NoError(w.t, json.Unmarshal(record, &issued))
	var shares []secrets.Share
	for id, encrypted := range issued.EncryptedShares {
		if key := w.shareKeys[string(id)]; key != nil {
			shares = append(shares, testkit.Must(secrets.ParseShare(testkit.Must(secrets.DecryptLabelled(key, encrypted, nil)))))
		}
	}
	for threshold := range len(shares) {
		secret, _, err := secrets.OpenWrapped(shares, threshold+1, issued.WrappedLatestLedgerSecret)
		if err == nil {
			raw := secret.Bytes()
			return raw[:]
		}
	}
	return nil
}

// shareKeys are the members' encryption keys, by the members' IDs.
type shareKeys map[string]*rsa.PrivateKey

func (w *world) networkFile(path ...string) string {
	return filepath.Join(w.data, "networks", network, filepath.Join(path...))
}

// powerCutsInAPair cuts the power again after a restart. The primary lasts a moment longer, so it has the last
// signature. A new node can have a gap for minutes, but this short ledger is fetched too fast. So the event makes the gap.
func (w *world) powerCutsInAPair() {
	w.powerCut(0)
	w.awaitClients()
	var primary observer.Node
	var unfetched string
	w.repair(func() (err error) {
		primary, unfetched, err = w.findFileToLack()
		return err
	})
	w.kill(&w.server)
	for pid := range w.runningNodes() {
		if pid != primary.PID {
			w.signal(pid, syscall.SIGSTOP)
		}
	}
	ctx, cancel := context.WithTimeout(w.t.Context(), time.Second)
	defer cancel()
	w.log.Printf("the last write to node %d: %v", primary.Ordinal, w.observer.WriteTo(ctx, "https://"+primary.Address))
	w.cutPower()
	for _, file := range testkit.Must(filepath.Glob(w.networkFile("nodes", fmt.Sprint(primary.Ordinal), "ledger", unfetched))) {
		w.log.Printf("the node has not fetched %s", file)
		testkit.NoError(w.t, os.Remove(file))
	}
	w.startServer(*binFlag)
}

// findFileToLack returns the primary, and the pattern of a file before its snapshot that all new nodes have.
func (w *world) findFileToLack() (primary observer.Node, pattern string, err error) {
	s := w.observer.Status()
	i := slices.IndexFunc(s.Nodes, func(n observer.Node) bool { return n.Role == "Primary" && w.runningNodes()[n.PID] })
	homes := testkit.Must(filepath.Glob(w.networkFile("nodes", "*")))
	if i < 0 || len(homes) != nodeCount || len(w.runningNodes()) != nodeCount {
		return primary, "", errors.New("the restart has not ended")
	}
	home := w.networkFile("nodes", fmt.Sprint(s.Nodes[i].Ordinal))
	snapshot := testkit.Must(takeover.NewestSnapshot(filepath.Join(home, "snapshots")))
	files, _, err := ledger.List(filepath.Join(home, "ledger"))
	files = slices.DeleteFunc(ledger.OnlyCommitted(files), func(c ledger.Chunk) bool { return c.First == 1 || c.Last > snapshot.SeqNo })
	if err != nil || len(files) == 0 {
		return primary, "", errors.Join(errors.New("the primary has no file between its first one and its snapshot"), err)
	}
	pattern = fmt.Sprintf("ledger_%d-*", files[w.random.IntN(len(files))].First)
	if len(testkit.Must(filepath.Glob(w.networkFile("nodes", "*", "ledger", pattern)))) < nodeCount {
		return primary, "", errors.New("a node has not fetched " + pattern)
	}
	return s.Nodes[i], pattern, nil
}

// writeBallast makes the ledger longer. The last entry is small, because snapshots have it.
func (w *world) writeBallast(size int) {
	const entry = 512 << 10
	for range size / entry {
		w.insist(func() error { return w.observer.WriteBallast(w.t.Context(), entry) })
	}
	w.insist(func() error { return w.observer.WriteBallast(w.t.Context(), 1) })
}

// killInBackup kills the server while it copies a ledger file into the store on its own disk.
func (w *world) killInBackup() {
	const ballast = 8 << 20 // so that the copy takes a while
	w.insist(func() error {
		w.insist(func() error { return w.observer.WriteOnce(w.t.Context()) }) // even a short copy has a marked write
		w.writeBallast(ballast)
		before := w.unfinishedCopies()
		isNew := func(path string) bool { return !slices.Contains(before, path) }
		w.must("backup", "create", network, "--to", "store:default", "--no-wait")
		caught := testkit.Poll(30*time.Second, time.Millisecond, func() bool {
			w.signal(w.server.Process.Pid, syscall.SIGSTOP)
			found := slices.ContainsFunc(w.unfinishedCopies(), isNew)
			if !found {
				w.signal(w.server.Process.Pid, syscall.SIGCONT)
			}
			return found
		})
		if !caught {
			return errors.New("no copy was seen in progress")
		}
		w.kill(&w.server)
		left := w.unfinishedCopies()
		w.log.Printf("the server has left %v", left)
		w.startServer(*binFlag)
		if !slices.ContainsFunc(left, isNew) { // a signal does not stop all threads at once
			return errors.New("the copy was finished before the kill")
		}
		return nil
	})
}

// unfinishedCopies returns the copies of ledger files in the server's own store that have no final name. It leaves
// out those without a marked write, because the observer would not notice if they outlast an erasure.
func (w *world) unfinishedCopies() (found []string) {
	_ = filepath.WalkDir(filepath.Join(w.data, "backups"), func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return nil //nolint:nilerr // the server has renamed it, or has not made the store yet
		}
		_, isFinal := ledger.ParseName(d.Name())
		if isFinal || !strings.HasPrefix(d.Name(), "ledger_") {
			return nil
		}
		b, _ := os.ReadFile(path) //nolint:gosec // the test's own directory. A file that has gone has no write
		if w.observer.HasWrite(b) {
			found = append(found, path)
		}
		return nil
	})
	return found
}

var (
	namedBackup = regexp.MustCompile(network + `-[-\w]+`)
	wholeBackup = regexp.MustCompile(network + `-\d{8}-\d{6}`)
	namedStore  = regexp.MustCompile(`store:\w+`)
)

// erase has members let all writes so far go. The operator removes what the status names, until that says "erased".
func (w *world) erase() {
	seqno, cut := w.observer.Cut()
	before := w.observer.Status().Condition("HistoryErased")
	w.decideRetention(fmt.Sprint("up_to=", seqno))
	var s observer.Status
	w.await(noReturn, "the erasure does not end", func() error {
		s = w.observer.Status()
		c := s.Condition("HistoryErased")
		if c.Status == "True" && c != before {
			return nil
		}
		w.removeNamed(c)
		return fmt.Errorf("HistoryErased is %s: %s", c.Status, c.Message)
	})
	w.require(falseClaim, w.observer.CheckErasure(w.t.Context(), s, cut))
}

// removeNamed removes the disks or the backup that keep an erasure from its end.
func (w *world) removeNamed(c observer.Condition) {
	name := namedBackup.FindString(c.Message)
	switch {
	case c.Reason == "OnKeptDisks":
		testkit.NoError(w.t, os.RemoveAll(w.networkFile("replaced")))
	case c.Reason == "InBackup" && name != "" && name != w.newestBackup().Name && c != w.episode.obeyed:
		_, err := w.try(w.operator, "backup", "delete", namedStore.FindString(c.Message), name, "--yes")
		if err == nil {
			w.episode.obeyed = c
		}
	}
}

// restoreInPlace takes the running network back to its continuous backup.
func (w *world) restoreInPlace() {
	w.prepareRestore()
	w.restoreTo(w.newestBackup().Name, time.Now())
}

// restoreBehindACut goes back to a backup from long before a cut. The next erasure then has a lower number than the
// one to which the backups of the dropped history are pruned.
func (w *world) restoreBehindACut() {
	const dropped = 200 // writes
	w.prepareRestore()
	chosenAt := time.Now()
	name := wholeBackup.FindString(w.must("backup", "create", network))
	for range dropped {
		w.insist(func() error { return w.observer.WriteOnce(w.t.Context()) })
	}
	whole := w.newestBackup().Name
	seqno, _ := w.observer.Cut()
	w.decideRetention(fmt.Sprint("up_to=", seqno))
	w.await(noReturn, "no backup follows the cut", func() error {
		if w.newestBackup().Name == whole {
			return errors.New("the newest is still " + whole)
		}
		return nil
	})
	w.restoreTo(name, chosenAt)
}

func (w *world) restoreTo(name string, chosenAt time.Time) {
	w.beginRestore()
	w.must("backup", "restore", network, name, "--from", "store:offsite", "--in-place", "--yes")
	w.observer.DisksLost(chosenAt)
	w.managedSince, w.episode.began = time.Now(), time.Now()
}

// deleteNetwork deletes the network while clients write, and restores it from its final backup. No write may be lost.
func (w *world) deleteNetwork() {
	w.awaitUpgrade()
	for _, kept := range []string{"replaced", "unread"} { // the disks that earlier events have left stop a deletion
		testkit.NoError(w.t, os.RemoveAll(w.networkFile(kept)))
	}
	var deleted struct{ FinalBackup struct{ Share string } }
	testkit.NoError(w.t, json.Unmarshal([]byte(w.must("network", "delete", network, "--yes", "-o", "json")), &deleted))
	w.require(lostWrite, w.observer.CheckHistory(w.t.Context(), observer.InBackups))
	w.beginRestore()
	w.alertsSince = time.Now()
	w.must("backup", "restore", network, deleted.FinalBackup.Share, "--from", "store:offsite", "--node-count", fmt.Sprint(nodeCount))
	w.managedSince, w.episode.began = time.Now(), time.Now()
}
