//go:build e2e && linux

package year

import (
	"cmp"
	"flag"
	"fmt"
	"log"
	"maps"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"synod/e2e/harness"
	"synod/e2e/year/observer"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/ports"
	"synod/internal/lab/testkit/tier"
)

var (
	seedsFlag  = flag.String("seeds", "1-20", "the seeds to run, such as 1-20,33")
	eventsFlag = flag.Int("events", 15, "the number of events of each seed")
	planFlag   = flag.String("plan", "", "run these events instead of those of the seed")
	binFlag    = flag.String("bin", testkit.Repo("bin"), "the directory with the binaries")
	oldFlag    = flag.String("old", "", "the directory with the binaries of the last release, for every fourth seed")
	keepFlag   = flag.Bool("keep", false, "also keep the logs of seeds that pass")
	patience   = flag.Duration("patience", 4*time.Minute, "how long a repair or a report may take")
)

// The observer's three checks, as findings name them.
const (
	lostWrite  = "lost write"
	falseClaim = "false claim"
	noReturn   = "no return"
)

// needlessAction is the finding if people have to do more than the episode justifies.
const needlessAction = "needless action"

// isolated marks the process that has namespaces of its own.
const isolated = "SYNOD_YEAR_ISOLATED"

// TestMain moves a search into its own namespaces. There it mounts its disks, keeps its ports
// through a power cut, and sees no other processes. The nodes end with it, although they outlive their servers.
func TestMain(m *testing.M) {
	if os.Getenv(isolated) != "" || !canMount() {
		os.Exit(m.Run())
	}
	// The shell stays as process 1, and reaps the orphans. No signal ends a process that waits for a frozen disk,
	// so the shell also thaws the disks after Ctrl-C.
	command := strings.Fields("unshare --mount --net --pid --fork --kill-child --mount-proc bash -c")
	command = append(command, `PATH=$PATH:/usr/sbin:/sbin
		trap 'findmnt -lno TARGET | grep /`+diskName+`$ | xargs -rn1 fsfreeze --unfreeze 2>/dev/null' EXIT
		ip link set lo up && "$0" "$@"`)
	path, err := exec.LookPath(command[0])
	if err == nil {
		err = syscall.Exec(path, append(command, os.Args...), append(os.Environ(), isolated+"=1")) //nolint:gosec // this test
	}
	log.Fatal(err)
}

func canMount() bool {
	_, err := os.Stat("/dev/loop-control")
	return err == nil && os.Geteuid() == 0
}

const cannotMount = "the disks need root, and loop devices"

func needDisks(t *testing.T) {
	if !canMount() {
		t.Skip(cannotMount)
	}
}

// TestShortYear is what CI has time for: one service that loses its primary, and its power during that repair. Then
// it loses its power twice in a row, and erases its entries.
func TestShortYear(t *testing.T) {
	needDisks(t)
	events, err := parsePlan("kill-primary join:power-cut-everywhere power-cuts-in-a-pair erasure")
	testkit.NoError(t, err)
	port, _ := ports.Range(t, portsOfAWorld)
	newWorld(t, 1, events, harness.StartS3(t), port).live(&totals{})
}

func TestYear(t *testing.T) {
	tier.Search(t, "make year")
	if !canMount() {
		t.Fatal(cannotMount)
	}
	if *binFlag == testkit.Repo("bin") {
		*binFlag = linkWithClocks(t, map[string]string{})
	}
	seeds, err := parseSeeds(*seedsFlag)
	testkit.NoError(t, err)
	given, err := parsePlan(*planFlag)
	testkit.NoError(t, err)
	s3 := harness.StartS3(t)
	var sum totals
	t.Cleanup(func() {
		t.Logf("%d of %d seeds have passed. %d events have passed the checks, %d of them during a repair",
			sum.seeds.Load(), len(seeds), sum.events.Load(), sum.duringRepair.Load())
	})
	for _, seed := range seeds {
		port, _ := ports.Range(t, portsOfAWorld) // reserved until all seeds have ended, because it names the bucket
		t.Run(fmt.Sprint("seed", seed), func(t *testing.T) {
			t.Parallel()
			p := given
			if len(p) == 0 {
				p = newPlan(seed, *eventsFlag)
			}
			newWorld(t, seed, p, s3, port).live(&sum)
		})
	}
}

type totals struct{ seeds, events, duringRepair atomic.Int64 }

// live runs the plan.
func (w *world) live(sum *totals) {
	defer func() { w.t.Logf("seed %d: %d votes; further actions of people: %s", w.seed, w.decided, w.actions) }()
	w.found()
	w.check()
	unchecked := int64(0)
	for i, s := range w.plan {
		w.awaitTiming(s.when)
		w.begun++
		w.log.Printf("=== event %d: %s", w.begun, s)
		s.happen(w)
		unchecked++
		if i+1 == len(w.plan) || w.plan[i+1].when == afterRepair {
			w.check()
			sum.events.Add(unchecked)
			sum.duringRepair.Add(unchecked - 1)
			unchecked = 0
		}
	}
	sum.seeds.Add(1)
}

func (w *world) awaitTiming(when timing) {
	switch when {
	case atJoin:
		before := w.runningNodes()
		testkit.Poll(8*time.Second, 50*time.Millisecond, func() bool { // not every repair starts a node
			now := w.runningNodes()
			several := len(now) > 1
			maps.DeleteFunc(now, func(pid int, _ bool) bool { return before[pid] })
			return several && len(now) > 0
		})
	case soon:
		testkit.Elapse(time.Duration(w.random.Int64N(int64(6*time.Second))), "the repair proceeds")
	default:
	}
}

// check ends the faults that still last, and makes the observer's three checks.
func (w *world) check() {
	ctx := w.t.Context()
	w.awaitClients() // before the faults end: the service must return without a keeper that is down, or its store
	w.store.resume()
	w.startKeepers()
	since := time.Now()
	w.repair(func() error { return cmp.Or(w.observer.Returned(since, w.runningNodes()), w.readyForReboot()) })

	var entries []observer.Entry
	listedAt := time.Now()
	w.await(noReturn, "the entries cannot be read", func() (err error) {
		entries, err = w.observer.Entries(ctx)
		return err
	})
	found, err := w.observer.CheckWrites(entries, listedAt)
	w.require(lostWrite, err)
	w.checkFiles()
	w.await(falseClaim, "members have voted for a period", w.observer.AwaitsHorizon(ctx))
	w.require(falseClaim, w.observer.CheckBackupClaim(ctx))
	w.awaitBackup(listedAt.Add(-observer.BackupWindow))

	w.require(falseClaim, w.observer.CheckAvailability(ctx, w.managedSince))
	w.require(falseClaim, w.observer.CheckAvailability(ctx, w.episode.began))
	w.log.Printf("=== checked, with %d writes", found)
	w.episode = episode{began: time.Now()}
}

// awaitClients waits until all clients write.
func (w *world) awaitClients() {
	since := time.Now()
	w.repair(func() error { return w.observer.AllWrite(since) })
}

// awaitBackup waits until the bucket has a sound backup with all writes from before a time.
func (w *world) awaitBackup(before time.Time) {
	seqno := w.observer.NewestWrite(before)
	w.await(lostWrite, "a restore would fail, or lose too much", func() error { return w.observer.CheckBackup(w.t.Context(), seqno) })
}

// awaitReport waits until health and an alert tell of a fault that lasts.
func (w *world) awaitReport(fault, condition string) {
	w.await(falseClaim, fault, func() error { return w.observer.Reports(condition, w.alertsSince) })
}

// repair waits until done returns nil. Meanwhile, people take the steps that the product may ask of them.
func (w *world) repair(done func() error) {
	w.await(noReturn, "the repair does not end", func() error {
		if done() == nil {
			return nil
		}
		began := time.Now()
		w.peopleAct()
		w.peopleTime += time.Since(began)
		return done()
	})
}

// await waits until done returns nil, and reports a finding if that takes too long. All the while, the product's
// claims must be true.
func (w *world) await(finding, what string, done func() error) {
	var err error
	began, peopleTime := time.Now(), w.peopleTime
	// People run their commands in turn, some twenty after a restore. Up to a limit, that is not the product's time.
	testkit.Poll(3**patience, 500*time.Millisecond, func() bool {
		w.restartClients()
		w.require(falseClaim, w.observer.CheckClaims(w.alertsSince))
		// Until a restore has ended, the files and the status can be those of different histories.
		if time.Since(w.filesReadAt) > filesEvery && !w.episode.restored {
			w.checkFiles()
		}
		err = done()
		return err == nil || time.Since(began)-(w.peopleTime-peopleTime) > *patience
	})
	if err != nil {
		w.require(finding, fmt.Errorf("%s: after %v, %w", what, *patience, err))
	}
}

func (w *world) require(finding string, err error) {
	if err != nil {
		w.log.Printf("=== %s: %v", finding, err)
		w.t.Fatalf("%s: %v\nlast status: %s", finding, err, w.observer.Status())
	}
}
