//go:build e2e

package managed

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/ports"
	"synod/internal/lab/testkit/tier"
	"synod/internal/managed/history"
	"synod/internal/managed/model"
)

// smallDiskDir names, for a test that runs in a mount namespace of its own, where it mounts its disk.
const smallDiskDir = "SYNOD_TEST_SMALL_DISK"

func (s *realServer) health(code int, pattern string) {
	s.t.Helper()
	s.prints(code, pattern, "network", "health", "book")
}

const smallDiskBytes = 216 << 20

// smallDisk returns the directory of a small disk. If it returns "", it has run the whole test in another process.
func smallDisk(t *testing.T) string {
	t.Helper()
	data := os.Getenv(smallDiskDir)
	if data == "" {
		env := append(os.Environ(), smallDiskDir+"="+t.TempDir())
		harness.Runner{Env: env}.Run(t, "unshare", "--map-root-user", "--mount", os.Args[0], "-test.run=^"+t.Name()+"$")
		return ""
	}
	testkit.NoError(t, syscall.Mount("tmpfs", data, "tmpfs", 0, "size="+strconv.Itoa(smallDiskBytes)))
	return data
}

// fillSmallDisk takes all free room of the small disk with a file.
func fillSmallDisk(t *testing.T, filler string) {
	t.Helper()
	err := os.WriteFile(filler, make([]byte, smallDiskBytes), 0o600)
	if !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("got %v, want a full disk", err)
	}
}

func TestServerStartsAndDeletesOnAFullDisk(t *testing.T) {
	t.Parallel()
	data := smallDisk(t)
	if data == "" {
		return
	}
	s := newRealServer(t, data, 1, ports.ForServer(t, map[string]any{}))
	s.prints(0, "", "backup", "create", "book")
	list, _ := s.run("backup", "list", "book")
	backup := regexp.MustCompile(`(?m)^book-\d\S+`).FindString(list)
	s.kill()
	fillSmallDisk(t, filepath.Join(data, "before the start"))
	s.start()

	// Each command runs once, because a repetition could use room that the first attempt has freed.
	for i, command := range [][]string{{"backup", "delete", "book", backup, "--yes"}, {"network", "delete", "book", "--yes", "--skip-final-backup"}} {
		fillSmallDisk(t, filepath.Join(data, "before command "+strconv.Itoa(i)))
		out, code := s.run(command...)
		if code != 0 {
			t.Fatalf("%q: got %d, %s, want success", command, code, out)
		}
	}
}

// TestFullDiskTurnsHealthAndSendsAlerts fills the disk that the nodes share with the server's database.
func TestFullDiskTurnsHealthAndSendsAlerts(t *testing.T) {
	t.Parallel()
	data := smallDisk(t)
	if data == "" {
		return
	}
	s := newRealServer(t, data, 3, ports.ForServer(t, map[string]any{}))
	write := []string{"entry", "append", "text", "--timeout", "2s"}
	s.prints(0, "", write...)
	s.health(0, `Available +True`)
	s.prints(0, `available +100.00 %`, "network", "metrics", "book") // a full disk has no room for a first sample

	filler := filepath.Join(data, "filler")
	fillSmallDisk(t, filler)
	s.health(1, `Degraded +True .*DiskFull`) // before any write has failed
	s.await(`Available +False .*DiskFull`, func() string {
		written, _ := s.run(write...)
		health, _ := s.run("network", "health", "book")
		return written + health
	})
	s.await(`webhook: .*free space`, s.notifications)
	s.await(`mail: .*book is not available.*free space`, s.notifications)
	// The history takes a sample every ten seconds, so the outage must last until the next one.
	s.prints(0, `available +(-|\S+ %) +\d?\d\.\d\d %`, "network", "metrics", "book")

	testkit.NoError(t, os.Remove(filler))
	s.prints(0, "", write...)
	s.health(0, `Available +True`)
	s.prints(0, `available +(-|\S+ %) +\d?\d\.\d\d %`, "network", "metrics", "book")
}

func TestPowerCutCountsInIncidentAndAvailability(t *testing.T) {
	tier.Search(t, "make long") // it checks statistics; CI has TestPowerCutsDuringARestart
	t.Parallel()
	s := newRealServer(t, t.TempDir(), 1, ports.ForServer(t, map[string]any{}))
	s.prints(0, "", "proposal", "create", "--action", "set_sealed_resume", "--arg", "allowed=true", "--as", "book/member0", "--vote")
	s.await(`service.sealed.json`, func() string {
		sealed, err := filepath.Glob(filepath.Join(s.data, "networks", "book", "nodes", "0", "sealed", "*"))
		testkit.NoError(t, err)
		return filepath.Join(sealed...)
	})
	s.prints(0, `available +100.00 %`, "network", "metrics", "book")
	s.cutPower()
	cut := time.Now()
	testkit.Elapse(history.Step, "the outage itself: one measurement is missed")
	s.start()

	s.prints(0, `incident +Healed.*no writes for \S+ \(estimated`, "network", "events", "book")
	type event struct{ Incident *model.Incident }
	var events []event
	out, _ := s.run("network", "events", "book", "-o", "json")
	testkit.NoError(t, json.Unmarshal([]byte(out), &events))
	incident := events[slices.IndexFunc(events, func(e event) bool { return e.Incident != nil })].Incident
	if early := cut.Sub(incident.WritesStoppedAt); early < 0 || early > model.StatusMaxAge {
		t.Errorf("writes stopped at %v, want shortly before the power cut at %v", incident.WritesStoppedAt, cut)
	}
	for _, period := range []string{"1h", "30d"} {
		s.prints(0, `available .* \d?\d\.\d\d % or more(?s:.*)Availability is unknown for`, "network", "metrics", "book", "--range", period)
	}
}

// blockReads replaces a file with a pipe, so that reading it hangs as on a disk that does not respond.
func blockReads(t *testing.T, name string) (unblock func()) {
	t.Helper()
	text, err := os.ReadFile(name)
	testkit.NoError(t, err)
	testkit.NoError(t, os.Link(name, name+".kept"))
	testkit.NoError(t, syscall.Mkfifo(name+".pipe", 0o600))
	testkit.NoError(t, os.Rename(name+".pipe", name))
	unblock = sync.OnceFunc(func() {
		pipe, err := os.OpenFile(name, os.O_RDWR, 0)
		testkit.NoError(t, err)
		testkit.NoError(t, os.Rename(name+".kept", name))
		_, err = pipe.Write(text)
		testkit.NoError(t, errors.Join(err, pipe.Close()))
	})
	t.Cleanup(unblock)
	return unblock
}

// TestStatusIsUnknownUntilObserved restarts a server whose worker then hangs.
func TestStatusIsUnknownUntilObserved(t *testing.T) {
	t.Parallel()
	var refuses atomic.Bool
	collector := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if refuses.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	defer collector.Close()
	settings := ports.ForServer(t, map[string]any{})
	settings["logs"] = map[string]any{"otlp": map[string]string{"endpoint": collector.URL + "/v1/logs"}}
	s := newRealServer(t, t.TempDir(), 1, settings)
	s.health(0, `Available +True`)
	s.kill()
	unblock := blockReads(t, filepath.Join(s.data, "networks", "book", "nodes", "0", "spec.json"))
	s.start()

	if out, code := s.run("network", "wait", "book", "--healthy", "--timeout", "1s"); code == 0 {
		t.Errorf("got %q, want no success from the status of the previous process", out)
	}
	s.health(1, `Available +Unknown .*Stale(?s:.*)node 0 +Unknown`)
	s.prints(0, `book +\S+ +Unknown +0/1`, "network", "list")
	s.prints(0, `book: Unknown`, "network", "show", "book")
	s.await(`webhook: .*the state of the network is unknown`, s.notifications)
	unblock()
	s.health(0, `Available +True(?s:.*)MembersInControl +True(?s:.*)LogsExported +True`)

	// The conditions follow the network again. The proposal also makes the node log.
	refuses.Store(true)
	s.prints(0, "", "proposal", "create", "--action", "trigger_snapshot", "--as", "book/member0", "--vote")
	s.health(1, `LogsExported +False`)

	// A member without an encryption key leaves the recovery to the operator.
	s.prints(0, "", "member", "keygen", "--name", "keyless", "--enc-key=false")
	s.prints(0, "", "network", "create", "other", "--kind", "ledger", "--node-count", "1", "--members", "{certificate:keyless_cert.pem}", "--allow-operator-share")
	s.prints(1, `MembersInControl +False .*OperatorRecovers`, "network", "health", "other")
}

// TestStatusStaysRecentDuringALongStep holds up the start of a node, while the network serves at first.
func TestStatusStaysRecentDuringALongStep(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.succeed(put(t, w.store, "net1", model.KindCreate, desired(1, newMember(t, false))), time.Minute)
	node := w.whole("net1", 1, time.Minute)[0]
	blockReads(t, filepath.Join(w.dir, "networks", "net1", "next"))
	w.change("net1", model.KindUpdate, func(d *model.Desired) { d.NodeCount = 3 })
	w.turns(model.ConditionProgressing, "True", "StartNode")
	w.turns(model.ConditionDegraded, "True", "NodesMissing")
	shown := func() any {
		n := w.network("net1")
		n.Status = model.Freshness{MaxAge: model.StatusMaxAge}.Apply(n.Status, w.now())
		return n.Condition(model.ConditionAvailable).Status
	}
	w.move(time.Minute)
	w.eventually(30*time.Second, "a recent status", func() bool { return shown() == "True" }, shown)

	w.signal("net1", node, syscall.SIGKILL)
	w.move(time.Minute)
	const longerThanOneCheck = 6 * time.Second
	var got any
	changed := func() bool {
		got = shown()
		return got != "Unknown"
	}
	if testkit.Poll(longerThanOneCheck, 100*time.Millisecond, changed) {
		t.Fatalf("got %s, want Unknown for a network whose node has ended during the step", got)
	}
}
