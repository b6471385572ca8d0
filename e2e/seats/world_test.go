//go:build e2e && linux

package seats

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
)

const patience = 2 * time.Minute

func TestMain(m *testing.M) { harness.Isolate(m) }

var worlds atomic.Int32

// world is a network with the machines of three parties.
type world struct {
	t                 *testing.T
	root              string // has the machines' disks
	bridge, subnet    string
	alice, bob, carol *machine
	machines          []*machine
	blocks            []string       // of the guide
	plug              func(*machine) // connects its eth0 to the bridge
}

// machine is one party's.
type machine struct {
	harness.Machine
	w        *world
	name, ip string
	cable    string
	services []string // the commands that it starts at each boot
}

func newWorld(t *testing.T) *world {
	t.Helper()
	return newWorldWith(t, func(m *machine) {
		m.w.ip("link add %s master %s up type veth peer name eth0 netns %s", m.cable, m.w.bridge, m.Netns)
	})
}

func newWorldWith(t *testing.T, plug func(*machine)) *world {
	t.Helper()
	n := worlds.Add(1)
	w := &world{t: t, plug: plug, root: t.TempDir(), bridge: fmt.Sprint("bridge", n), subnet: fmt.Sprintf("10.0.%d.", n)}
	w.blocks = harness.PageCommands(t, "docs/operate/seats.md", 7)
	w.ip("link add %s up type bridge", w.bridge)
	w.ip("address add %s254/24 dev %s", w.subnet, w.bridge)
	w.alice, w.bob, w.carol = w.addMachine("alice"), w.addMachine("bob"), w.addMachine("carol")
	return w
}

func (w *world) ip(format string, a ...any) string {
	w.t.Helper()
	return harness.IP(w.t, format, a...)
}

func (w *world) addMachine(name string) *machine {
	number := len(w.machines) + 1
	m := &machine{w: w, name: name, ip: fmt.Sprint(w.subnet, number), cable: fmt.Sprintf("%s-%d", w.bridge, number)}
	m.Machine = harness.NewMachine(w.t, m.cable, filepath.Join(w.root, name))
	w.machines = append(w.machines, m)
	w.plug(m)
	w.ip("-n %s address add %s/24 dev eth0", m.Netns, m.ip)
	w.ip("-n %s link set eth0 up", m.Netns)
	harness.Runner{}.Run(w.t, "cp", harness.Bin("synod"), harness.Bin("synod-node"), m.path("bin"))
	w.t.Cleanup(func() {
		m.Kill(w.t)
		if w.t.Failed() {
			w.t.Logf("%s:\n%s\n%s", name, harness.Tail(m.read("seat.log"), 120), harness.Tail(m.read("keeper.log"), 20))
		}
	})
	return m
}

func (m *machine) path(name string) string { return filepath.Join(m.Disk, name) }

func (m *machine) url() string { return "https://" + m.ip + ":8000" }

func (m *machine) read(name string) string {
	text, _ := os.ReadFile(m.path(name)) // empty until the program has started
	return string(text)
}

// try runs commands on the machine, which sees no other machine's disk.
func (m *machine) try(script string) (output string, code int) {
	m.w.t.Helper()
	return m.Try(m.w.t, script)
}

func (m *machine) run(script string) string {
	m.w.t.Helper()
	out, code := m.try(script)
	if code != 0 {
		m.w.t.Fatalf("%s: %s: exit code %d\n%s", m.name, script, code, out)
	}
	return out
}

// synod runs a member's command at the machine's own node.
func (m *machine) synod(args string) string {
	m.w.t.Helper()
	return m.run(fmt.Sprintf("synod %s --as %s --policy trust.json --url %s", args, m.name, m.url()))
}

// guide returns the guide's block with a text, as this party would type it.
func (m *machine) guide(text string) string {
	m.w.t.Helper()
	i := slices.IndexFunc(m.w.blocks, func(block string) bool { return strings.Contains(block, text) })
	if i < 0 {
		m.w.t.Fatalf("the guide has no block with %q", text)
	}
	return strings.NewReplacer("--address 192.0.2.1", "--address "+m.ip, "192.0.2.", m.w.subnet, "alice", m.name, "bob", m.name).Replace(m.w.blocks[i])
}

// boot starts what systemd would.
func (m *machine) boot() {
	m.w.t.Helper()
	m.connect()
	m.run(strings.Join(m.services, "\n"))
}

func (m *machine) connect()    { m.w.ip("link set %s up", m.cable) }
func (m *machine) disconnect() { m.w.ip("link set %s down", m.cable) }

// cutPower stops all machines before any ends, so that none sees the end of another, or a closed connection.
func (w *world) cutPower(machines ...*machine) {
	for _, m := range machines {
		m.Signal(syscall.SIGSTOP)
	}
	for _, m := range machines {
		m.disconnect()
		m.Kill(w.t)
	}
}

// received returns the bytes that the machine has got from the network.
func (m *machine) received() int64 {
	var links []struct {
		Stats struct {
			Tx struct{ Bytes int64 }
		} `json:"stats64"`
	}
	testkit.NoError(m.w.t, json.Unmarshal([]byte(m.w.ip("-json -stats link show dev %s", m.cable)), &links))
	return links[0].Stats.Tx.Bytes
}

// send copies a public file to another machine, as by e-mail.
func (m *machine) send(name string, to *machine) {
	testkit.NoError(m.w.t, os.WriteFile(to.path(name), []byte(m.read(name)), 0o600))
}

// awaitLog waits until the seat's log has one of some texts after an offset.
func (m *machine) awaitLog(offset int, texts ...string) {
	m.w.t.Helper()
	testkit.Eventually(m.w.t, patience, fmt.Sprintf("%q in %s's log", texts, m.name), func() bool {
		log := m.read("seat.log")[offset:]
		return slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(log, text) })
	})
}

// found types the guide's set-up on all machines. edit may change each machine's commands.
func (w *world) found(edit func(commands []string) []string) {
	w.t.Helper()
	for _, m := range w.machines {
		m.run(m.guide("seat keygen"))
		for _, other := range w.machines {
			m.send(m.name+"_party.json", other)
		}
	}
	w.runOnAll(func(m *machine) string {
		block := m.guide("bob_host")
		if m == w.alice {
			block = m.guide("--start")
		}
		commands := strings.Split(strings.TrimSpace(block), "\n")
		if 1+len(commands) > 5 {
			w.t.Errorf("the guide has %d commands for %s, want at most 5", 1+len(commands), m.name)
		}
		commands = edit(commands)
		m.services = slices.DeleteFunc(slices.Clone(commands), func(line string) bool { return !strings.HasSuffix(line, "&") })
		return strings.Join(commands, "\n")
	})
}

// runOnAll runs commands that wait for the other parties.
func (w *world) runOnAll(scriptOf func(*machine) string) {
	w.t.Helper()
	results := make(chan string)
	for _, m := range w.machines {
		script := scriptOf(m)
		go func() {
			out, code := m.try(script)
			if code == 0 {
				out = ""
			}
			results <- out
		}()
	}
	failures := ""
	for range w.machines {
		failures += <-results
	}
	if failures != "" {
		w.t.Fatal(failures)
	}
}
