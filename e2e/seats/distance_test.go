//go:build e2e && linux

package seats

import (
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"synod/client"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

// What a distant machine sends is delayed, so two of them are 150 ms apart.
const (
	uplinkDelay    = 75 * time.Millisecond
	uplinkByteTime = 8 * time.Second / 10_000_000
	uplinkQueue    = 256 // frames, including those under way; more are lost
)

// plugDistant connects a machine through this process, because not every kernel has netem.
func plugDistant(m *machine) {
	var relays sync.WaitGroup
	m.w.t.Cleanup(relays.Wait)
	outer, inner := openTap(m.w.t, m.cable), openTap(m.w.t, m.cable+"i")
	m.w.ip("link set %s master %s up", m.cable, m.w.bridge)
	m.w.ip("link set %si netns %s name eth0", m.cable, m.Netns)
	relays.Go(func() { relay(outer, inner, 0, 0) })
	relays.Go(func() { relay(inner, outer, uplinkDelay, uplinkByteTime) })
}

func openTap(t *testing.T, name string) *os.File {
	t.Helper()
	fd := testkit.Must(unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0))
	request := testkit.Must(unix.NewIfreq(name))
	request.SetUint16(unix.IFF_TAP | unix.IFF_NO_PI)
	testkit.NoError(t, unix.IoctlIfreq(fd, unix.TUNSETIFF, request))
	tap := os.NewFile(uintptr(fd), name) //nolint:gosec // a descriptor is not negative
	t.Cleanup(func() { testkit.NoError(t, tap.Close()) })
	return tap
}

// relay carries frames in one direction, until from is closed.
func relay(from, to *os.File, delay, byteTime time.Duration) {
	type frame struct {
		content []byte
		due     time.Time
	}
	queue := make(chan frame, uplinkQueue)
	defer close(queue)
	go func() {
		for f := range queue {
			testkit.Elapse(time.Until(f.due), "the link takes this long")
			_, _ = to.Write(f.content) // a link that is down loses it
		}
	}()
	free := time.Now()
	for {
		content := make([]byte, 2048)
		n, err := from.Read(content)
		if err != nil {
			return
		}
		sent := time.Now().Add(max(time.Until(free), 0) + time.Duration(n)*byteTime)
		select {
		case queue <- frame{content[:n], sent.Add(delay)}:
			free = sent
		default:
		}
	}
}

// TestDistantPartiesLoseNoCommit has three hosts 150 ms apart, each with 10 Mbit/s.
func TestDistantPartiesLoseNoCommit(t *testing.T) {
	tier.Search(t, "make long") // CI has the same links on simulated time, in internal/consensus
	t.Parallel()
	w := newWorldWith(t, plugDistant)
	w.found(func(commands []string) []string { return commands })
	now := w.awaitVoters(w.machines)
	w.deploy()
	writes := w.startWriter()

	t.Log("a write that takes two election timeouts to replicate costs no election")
	service := testkit.Must(w.connectPatiently(t.Context()))
	defer service.Close()
	before := testkit.Must(service.Write(t.Context(), "/app/notes/before", "x", nil))
	large := client.Request{Method: "POST", Path: "/app/notes/large", Body: []byte(strings.Repeat("x", 7<<20))}
	testkit.Must(service.Call(t.Context(), large)) // it repeats the write with its key if the node stops waiting for the commit
	after := testkit.Must(service.Write(t.Context(), "/app/notes/large", "x", nil))
	if after.TxID.View != before.TxID.View {
		t.Errorf("the writes around it are %s and %s", before.TxID, after.TxID)
	}

	t.Log("a host returns under writes")
	w.cutPower(w.bob)
	w.wantStatus("degraded")
	w.bob.measureBoot(now)
	now = w.awaitVoters(w.machines)

	t.Log("all lose power, and one is cut off during the recovery")
	w.cutPower(w.machines...)
	offset := len(w.carol.read("seat.log"))
	for _, m := range w.machines {
		m.boot()
	}
	w.carol.awaitLog(offset, "offering this host's ledger")
	w.carol.disconnect()

	t.Log("the other two lose each other for a while")
	w.bob.disconnect()
	apart := time.Now()
	committed := writes.count()
	w.neverHealthyUntil("the partition has lasted", func() bool { return time.Since(apart) > 20*time.Second })
	if writes.count() != committed {
		t.Errorf("%d writes were committed while no two hosts reached each other", writes.count()-committed)
	}
	w.bob.connect()
	w.neverHealthyUntil("two hosts commit", func() bool { return writes.count() >= committed+3 })
	w.wantStatus("degraded")
	w.carol.connect()
	w.awaitVoters(w.machines, now.all()...)
	writes.awaitCommits()
	writes.check()
	w.wantStatus("healthy")
}

// neverHealthyUntil keeps asking for the status while a host is missing.
func (w *world) neverHealthyUntil(what string, done func() bool) {
	w.t.Helper()
	testkit.Eventually(w.t, patience, what, func() bool {
		status, _ := w.alice.try(w.alice.guide("synod status"))
		if strings.Contains(status, "healthy") {
			w.t.Fatalf("a host is missing, but the status is %s", status)
		}
		return done()
	})
}
