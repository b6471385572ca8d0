package harness

import (
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"synod/internal/lab/testkit"
)

// machineTimeout limits a script on a machine.
const machineTimeout = 2 * time.Minute

// Isolate is the TestMain of a package with machines. It moves the tests into namespaces of their own, so that
// they need no root, and reach no other network.
func Isolate(m *testing.M) {
	const isolated = "SYNOD_TEST_ISOLATED"
	if os.Getenv(isolated) != "" {
		os.Exit(m.Run())
	}
	// The shell stays as process 1, and reaps the orphans.
	command := strings.Fields("unshare --map-root-user --mount --net --pid --fork --kill-child --mount-proc bash -c")
	command = append(command, `export PATH=$PATH:/usr/sbin:/sbin; mount -t tmpfs none /run && mkdir /run/home && ip link set lo up && "$0" "$@"; exit`)
	path, err := exec.LookPath(command[0])
	if err == nil {
		err = syscall.Exec(path, append(command, os.Args...), append(os.Environ(), isolated+"=1")) //nolint:gosec // this test
	}
	log.Fatal(err)
}

// IP runs the command ip, and returns its output.
func IP(t testing.TB, format string, a ...any) string {
	t.Helper()
	return Runner{}.Run(t, "ip", strings.Fields(fmt.Sprintf(format, a...))...)
}

// Machine is a network namespace with a home directory, in a package that calls Isolate.
type Machine struct {
	Netns string
	Disk  string // the home directory. The machine does not see the directories beside it
}

// NewMachine makes a machine without a network. The test must call Kill before it ends.
func NewMachine(t testing.TB, netns, disk string) Machine {
	t.Helper()
	IP(t, "netns add %s", netns)
	IP(t, "-n %s link set lo up", netns)
	testkit.NoError(t, os.MkdirAll(filepath.Join(disk, "bin"), 0o700))
	return Machine{Netns: netns, Disk: disk}
}

// Plug connects the machine to a bridge. It gets no route to another network.
func (m Machine) Plug(t testing.TB, bridge, address string) {
	t.Helper()
	IP(t, "link add master %s up type veth peer name %s netns %s", bridge, bridge, m.Netns)
	IP(t, "-n %s address add %s/24 dev %s", m.Netns, address, bridge)
	// An IPv6 address would appear some seconds later, and Chromium drops its requests when addresses change.
	IP(t, "-n %s link set %s addrgenmode none", m.Netns, bridge)
	IP(t, "-n %s link set %s up", m.Netns, bridge)
}

// Shell returns a command that runs one more argument as a script on the machine. Without --norc, bash reads
// start-up files if its input is a socket, as it is under Node.js.
func (m Machine) Shell() []string {
	const enter = `mount --bind "$1" /run/home && mount -t tmpfs none "$2" && cd /run/home && exec bash --norc -euc "$3"`
	return []string{"ip", "netns", "exec", m.Netns, "bash", "--norc", "-c", enter, "bash", m.Disk, filepath.Dir(m.Disk)}
}

// Try runs commands in the machine's home directory, /run/home, whose bin is on the path. Their mounts are their own.
func (m Machine) Try(t testing.TB, script string) (output string, code int) {
	t.Helper()
	command := append(m.Shell(), script)
	run := Runner{Timeout: machineTimeout, Env: []string{"HOME=/run/home", "PATH=/run/home/bin:" + os.Getenv("PATH")}}
	return run.TryCombined(t, command[0], command[1:]...)
}

// Signal sends a signal to all processes of the machine, and reports whether it has any.
func (m Machine) Signal(signal syscall.Signal) (found bool) {
	out, _ := exec.Command("ip", "netns", "pids", m.Netns).Output() //nolint:gosec,noctx // it also runs after the test's context has ended
	for text := range strings.FieldsSeq(string(out)) {
		pid, _ := strconv.Atoi(text)
		_ = syscall.Kill(pid, signal) // it may have ended
		found = true
	}
	return found
}

// Kill ends all processes of the machine without warning, and waits.
func (m Machine) Kill(t testing.TB) {
	t.Helper()
	testkit.Eventually(t, machineTimeout, "the end of the processes of "+m.Netns, func() bool { return !m.Signal(syscall.SIGKILL) })
}
