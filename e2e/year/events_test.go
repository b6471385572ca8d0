//go:build e2e && linux

package year

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/minio/minio-go/v7"

	"synod/e2e/harness"
	"synod/e2e/year/observer"
	"synod/internal/lab/testkit"
)

// event is something that happens in a year.
type event struct {
	name   string
	weight int // how often plans have it
	// happen returns as soon as the repair can begin. If health must show the fault, it waits for that first.
	happen      func(*world)
	onOldNodes  bool // it may come before the upgrade
	needsHealth bool // it never begins during a repair
	needsLock   bool // of the bucket, which no plan with an erasure has
	erases      bool // members vote for a cut
	decides     bool // it ends with a vote that passes
}

const (
	upgradeEvent   = "upgrade"
	powerCutEvent  = "power-cut"
	retentionEvent = "retention"
)

func events() []event {
	return []event{
		{name: "kill-primary", weight: 3, happen: func(w *world) { w.hitNode("Primary", syscall.SIGKILL) }, onOldNodes: true},
		{name: "kill-follower", weight: 3, happen: func(w *world) { w.hitNode("Backup", syscall.SIGKILL) }, onOldNodes: true},
		{name: "pause-primary", weight: 2, happen: func(w *world) { w.pauseNode("Primary") }, onOldNodes: true},
		{name: "pause-follower", weight: 2, happen: func(w *world) { w.pauseNode("Backup") }, onOldNodes: true},
		{name: powerCutEvent, weight: 8, happen: func(w *world) { w.powerCut(0) }},
		{name: "long-power-cut", weight: 2, happen: func(w *world) { w.powerCut(50 * time.Second) }},
		{name: "power-cut-with-little-space", weight: 1, happen: (*world).powerCutWithLittleSpace, needsHealth: true},
		{name: "power-cuts-in-a-pair", weight: 3, happen: (*world).powerCutsInAPair, needsHealth: true},
		{name: "power-cut-everywhere", weight: 4, happen: (*world).powerCutEverywhere},
		{name: "hung-disk", weight: 2, happen: (*world).hangDisk},
		{name: "hung-primary", weight: 2, happen: func(w *world) { w.hangNode("Primary") }, needsHealth: true},
		{name: "hung-follower", weight: 1, happen: func(w *world) { w.hangNode("Backup") }, needsHealth: true},
		{name: "clock-ahead", weight: 2, happen: wrongClock(1, false)},
		{name: "clock-behind", weight: 2, happen: wrongClock(-1, false)},
		{name: "boot-ahead", weight: 2, happen: wrongClock(1, true)},
		{name: "boot-behind", weight: 2, happen: wrongClock(-1, true)},
		{name: "full-disk", weight: 3, happen: (*world).fillDisk},
		{name: "damaged-ledger", weight: 1, happen: (*world).damageLedger, needsHealth: true},
		{name: "hung-store", weight: 2, happen: (*world).hangStore, onOldNodes: true},
		{name: "damaged-store", weight: 2, happen: (*world).damageStore, onOldNodes: true, needsLock: true},
		{name: "locked-backup-deleted", weight: 1, happen: (*world).deleteLockedBackup, needsHealth: true, needsLock: true},
		{name: "killed-in-backup", weight: 3, happen: (*world).killInBackup, needsHealth: true},
		{name: "quiet", weight: 2, happen: (*world).beQuiet, onOldNodes: true},
		{name: "renewal", weight: 2, happen: (*world).renew, onOldNodes: true},
		{name: "rekey", weight: 3, happen: (*world).rekey, onOldNodes: true, decides: true},
		{name: "sealing-switched", weight: 1, happen: (*world).switchSealing, needsHealth: true, decides: true},
		{name: "application-changed", weight: 4, happen: (*world).changeApplication, decides: true},
		{name: "user-changed", weight: 4, happen: (*world).changeUser, decides: true},
		{name: "member-admitted", weight: 3, happen: (*world).admitMember, decides: true},
		{name: "member-removed", weight: 2, happen: (*world).removeMember, decides: true},
		{name: "key-replaced", weight: 3, happen: (*world).replaceKey, decides: true},
		{name: "vote-left-open", weight: 1, happen: (*world).leaveVoteOpen},
		{name: "keeper-down", weight: 3, happen: func(w *world) { w.stopKeepers(1) }},
		{name: "two-keepers-down", weight: 1, happen: func(w *world) { w.stopKeepers(2) }},
		{name: "directory-lost", weight: 3, happen: (*world).loseDirectory},
		{name: "restored-in-place", weight: 2, happen: (*world).restoreInPlace, needsHealth: true},
		{name: "restored-behind-a-cut", weight: 1, happen: (*world).restoreBehindACut, needsHealth: true, erases: true},
		{name: "network-deleted", weight: 2, happen: (*world).deleteNetwork, needsHealth: true},
		{name: "erasure", weight: 15, happen: (*world).erase, needsHealth: true, erases: true},
		{name: upgradeEvent, happen: (*world).upgrade, needsHealth: true},
		{name: retentionEvent, happen: (*world).retain, needsHealth: true},
	}
}

// findNode returns a node with a role, or the newest one if none has that role yet.
func (w *world) findNode(role string) (pid int) {
	var running map[int]bool
	w.repair(func() error {
		running = w.runningNodes()
		if len(running) == 0 {
			return errors.New("no node runs")
		}
		return nil
	})
	pid = slices.Max(slices.Collect(maps.Keys(running)))
	for _, n := range w.observer.Status().Nodes {
		if n.Role == role && running[n.PID] {
			pid = n.PID
		}
	}
	return pid
}

func (w *world) hitNode(role string, signal syscall.Signal) (pid int) {
	pid = w.findNode(role)
	w.log.Printf("process %d is %s", pid, signal)
	w.signal(pid, signal)
	return pid
}

// pauseNode stops a node for up to 20 seconds. The server gives it up after ten.
func (w *world) pauseNode(role string) {
	process := testkit.Must(os.FindProcess(w.hitNode(role, syscall.SIGSTOP)))
	pause := time.Duration(1+w.random.IntN(20)) * time.Second
	time.AfterFunc(pause, func() { w.log.Printf("process %d continues: %v", process.Pid, process.Signal(syscall.SIGCONT)) })
	if end := time.Now().Add(pause); end.After(w.episode.pausedUntil) {
		w.episode.pausedUntil = end
	}
}

func (w *world) powerCut(length time.Duration) {
	w.cutPower()
	testkit.Elapse(length, "the power is off")
	w.startServer(*binFlag)
}

func (w *world) powerCutEverywhere() {
	w.cutPower()
	w.rebootMembers()
	w.startServer(*binFlag)
}

// hangDisk lets the disk of the server and all nodes hang until that is reported.
func (w *world) hangDisk() {
	w.must("network", "list") // a server cannot start on such a disk
	resume := w.disk.hang()
	defer resume()
	w.await(falseClaim, "the disk hangs", func() error { return w.observer.ReportsOrHangs("Available", w.alertsSince) })
}

// hangNode lets the disk of one node hang until that is reported, and the others serve without it.
func (w *world) hangNode(role string) {
	resume := w.hangSyncs(w.findNode(role))
	defer resume()
	w.awaitReport("the disk of a node hangs", "Degraded")
	w.awaitClients()
}

// powerCutWithLittleSpace restarts the network on a disk that has no room for a copy of the ledger, or of its open file.
func (w *world) powerCutWithLittleSpace() {
	// Both are larger than the free space, because the event proves nothing if a copy fits.
	const ballast, free = 16 << 20, 12 << 20
	if !w.ballast {
		w.writeBallast(ballast)
		w.decide(action("trigger_snapshot")...)
		w.awaitClients()
		w.ballast = true
	}
	w.writeBallast(ballast)
	w.cutPower()
	// If the cut has interrupted a backup, the server deletes its temporary copy at the start, which would make room.
	release := w.disk.holdSpace(filepath.Join(w.data, "scratch"))
	w.disk.leaveFree(free)
	began := time.Now()
	w.powerCut(0)
	w.awaitClients()
	w.require(noReturn, w.observer.NeverFull(began))
	release()
	w.disk.leaveFree(diskSize)
}

func (w *world) fillDisk() {
	// The last event may have restarted the server. The filler would take the room that a start frees for itself.
	w.must("network", "list")
	w.await(falseClaim, "the disk is full", func() error {
		w.disk.leaveFree(0) // again and again, because a repair may delete files
		return w.observer.Reports("Available", w.alertsSince)
	})
	w.disk.leaveFree(diskSize)
}

// damageLedger changes a byte of a node's first ledger file, and puts the file back once that is reported.
func (w *world) damageLedger() {
	nodes := w.observer.Status().Nodes
	node := nodes[w.random.IntN(len(nodes))]
	pattern := filepath.Join(w.data, "networks", network, "nodes", fmt.Sprint(node.Ordinal), "ledger", "ledger_1-*")
	files := testkit.Must(filepath.Glob(pattern))
	if len(files) != 1 {
		w.require(falseClaim, fmt.Errorf("LedgerWhole is True, but %s matches %v", pattern, files))
	}
	content := []byte(harness.ReadText(w.t, files[0]))
	flip := func() {
		f := testkit.Must(os.OpenFile(files[0], os.O_WRONLY|os.O_SYNC, 0))
		content[len(content)/2] ^= 1
		_, err := f.Write(content)
		testkit.NoError(w.t, errors.Join(err, f.Close()))
	}
	flip()
	w.awaitReport("a ledger file is damaged", "LedgerWhole")
	flip()
}

// hangStore lets the store hang until the next check.
func (w *world) hangStore() {
	w.awaitSchedule()
	w.store.hang()
	w.awaitReport("the store hangs", "BackupRecent")
}

// awaitSchedule waits until a restored network has a schedule again. Before that, it claims nothing about backups.
func (w *world) awaitSchedule() {
	w.repair(func() error {
		if w.episode.unscheduled {
			return errors.New("the restored network has no backups")
		}
		return nil
	})
}

func (w *world) newestBackup() observer.Backup {
	b, err := w.observer.NewestBackup(w.t.Context())
	w.require(lostWrite, err)
	return b
}

// damageStore deletes or overwrites a file of the continuous backup.
func (w *world) damageStore() {
	b := w.newestBackup()
	if w.episode.soundBackup == "" {
		testkit.Elapse(time.Second, "the versions of a bucket have whole seconds")
		w.episode.soundBackup, w.episode.soundAt = b.Name, time.Now()
		testkit.Elapse(time.Second, "as above")
	}
	key := b.Name + "/" + b.Files[0].Path
	w.log.Printf("damaging %s", key)
	if w.random.IntN(2) == 0 {
		testkit.NoError(w.t, w.store.RemoveObject(w.t.Context(), w.store.bucket, key, minio.RemoveObjectOptions{}))
		return
	}
	text := strings.NewReader("overwritten")
	_, err := w.store.PutObject(w.t.Context(), w.store.bucket, key, text, text.Size(), minio.PutObjectOptions{SendContentMd5: true})
	testkit.NoError(w.t, err)
}

// deleteLockedBackup makes a whole backup, and has the operator delete it while Object Lock protects it.
func (w *world) deleteLockedBackup() {
	name := wholeBackup.FindString(w.must("backup", "create", network))
	_, refusal := w.try(w.operator, "backup", "delete", network, name, "--yes")
	_, err := w.observer.ReadObject(w.t.Context(), name+"/manifest.json")
	if err != nil || refusal == nil {
		w.require(lostWrite, errors.Join(fmt.Errorf("the locked backup %s was deleted", name), err))
	}
}

// beQuiet stops the clients until the backup has everything. Then one more write must reach it too.
func (w *world) beQuiet() {
	w.store.resume()
	w.awaitSchedule()
	w.awaitClients()
	resume := w.observer.Quiet()
	defer resume()
	w.awaitBackup(time.Now())
	w.insist(func() error { return w.observer.WriteOnce(w.t.Context()) })
	seqno := w.observer.NewestWrite(time.Now())
	w.await(lostWrite, "the last write of a quiet network is not copied", func() error {
		w.require(falseClaim, w.observer.CheckBackupClaim(w.t.Context()))
		return w.observer.CheckBackup(w.t.Context(), seqno)
	})
}

// stopKeepers ends keepers until the next check.
func (w *world) stopKeepers(count int) {
	for _, m := range w.shuffled(w.voters())[:count] {
		w.kill(&m.keeper)
	}
	if w.countKeepers() {
		return
	}
	// The server tells what a reboot would mean only for an open service, and with sealing it needs no keepers.
	if w.plan[w.begun-1].when == afterRepair && !w.sealed {
		w.awaitReport("too few keepers run", "SurvivesReboot")
	}
}

// loseDirectory destroys the server's machine with all disks. The operator then begins a restore on a new one, as
// docs/operate/backup.md says.
func (w *world) loseDirectory() {
	w.prepareRestore()
	w.cutPower()
	w.disk.unmount()
	w.disk = newDisk(w.t, w.machine)
	restore := []string{"backup", "restore", network, "--from", "store:offsite", "--node-count", fmt.Sprint(nodeCount)}
	if w.episode.soundBackup != "" && w.observer.CheckBackup(w.t.Context(), 0) != nil {
		restore = append(restore, w.episode.soundBackup, "--as-of", w.episode.soundAt.UTC().Format(time.RFC3339))
		w.observer.DisksLost(w.episode.soundAt)
	} else {
		restore = append(restore, w.newestBackup().Name)
		w.observer.DisksLost(time.Now())
	}
	w.beginRestore()
	w.alertsSince = time.Now()
	w.startServer(*binFlag)
	w.hastenAlerts()
	w.must(restore...)
	w.managedSince, w.episode.began = time.Now(), time.Now()
}

// prepareRestore waits until the backup has the last change of the members. A restore undoes the last minute's votes
// too, and this test does not follow members and users who return in that way.
func (w *world) prepareRestore() {
	w.store.resume()
	w.awaitUpgrade()
	if w.newMembers {
		w.awaitSchedule()
		w.awaitClients()
		w.awaitBackup(time.Now())
		w.newMembers, w.episode.soundBackup = false, ""
	}
}

// beginRestore notes that people may now have to do what a restore needs.
func (w *world) beginRestore() {
	w.episode.restored, w.episode.unscheduled = true, true
	clear(w.votes)
	for _, m := range w.members {
		w.abortApproval(m)
		m.awayUntil = 0 // its keeper will call it
		m.mayHaveSeenLoss = true
	}
}

// upgrade begins to replace the nodes of the last release, and returns when the first new one runs.
func (w *world) upgrade() {
	for _, r := range w.releases() {
		if r.Name != w.oldRelease {
			w.must("upgrade", "start", network, r.Name, "--no-wait")
		}
	}
	w.episode.upgrading = true
	w.repair(func() error {
		if !slices.ContainsFunc(w.observer.Status().Nodes, func(n observer.Node) bool { return n.Release != w.oldRelease }) {
			return errors.New("no node has the new release")
		}
		return nil
	})
}

func (w *world) awaitUpgrade() {
	w.repair(func() error {
		if w.oldRelease != "" {
			return errors.New("the upgrade has not ended")
		}
		return nil
	})
}
