package guest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"os/exec"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"synod/internal/image/launch"
	"synod/internal/node/config"
)

const (
	nodeBinary = "/synod-node"
	nodeUser   = 1000 // and its group
	// stopWait is how long a node has to stop, before it is killed.
	stopWait = 30 * time.Second
	// relayInterval is the time between two looks at the node's output files.
	relayInterval = 250 * time.Millisecond
	// signalBase is added to the number of a signal that ended the node, as shells do.
	signalBase = 128
)

// nodeSettings says how a node runs.
type nodeSettings struct {
	level    string
	address  netip.Addr
	configfs bool
	memory   uint64 // bytes
	// keep gets the node's certificates, before the host does. It can be nil.
	keep func(name string, content []byte) error
}

// setLimits sets the limits that nodes inherit, and returns the memory for one. Later, the cache of the disk
// would count as used.
func setLimits() (memory uint64, err error) {
	var system unix.Sysinfo_t
	err = errors.Join(unix.Sysinfo(&system),
		unix.Setrlimit(unix.RLIMIT_MEMLOCK, &unix.Rlimit{Cur: unix.RLIM_INFINITY, Max: unix.RLIM_INFINITY}),
		unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: 1 << 16, Max: 1 << 16}))
	return system.Freeram / 10 * 9, err
}

// runNode runs the node until it ends, or ctx does. It returns the exit code.
func (m *machine) runNode(ctx context.Context, s nodeSettings) (int, error) {
	if ctx.Err() != nil {
		return 0, context.Cause(ctx)
	}
	node := exec.CommandContext(ctx, nodeBinary, "--config", launch.ConfigFile, "--log-level", s.level, "--published-host", s.address.String()) //nolint:gosec // Merge has checked the level
	node.Dir, node.Stdout, node.Stderr = launch.OutputDir, os.Stdout, os.Stdout
	// There is no swap space, so the node collects garbage before the kernel would kill it.
	node.Env = []string{fmt.Sprintf("GOMEMLIMIT=%d", s.memory), "TMPDIR=" + launch.OutputDir, config.LargeFilesEnv}
	node.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nodeUser, Gid: nodeUser}}
	if s.configfs { // configfs-tsm gives the files of each new request to root
		node.SysProcAttr.AmbientCaps = []uintptr{unix.CAP_DAC_OVERRIDE}
	}
	node.Cancel = func() error {
		m.log.LogAttrs(ctx, slog.LevelInfo, "stopping the node")
		// With ignore_first_sigterm, only the second signal stops a node.
		time.AfterFunc(stopWait/2, func() { _ = node.Process.Signal(unix.SIGTERM) })
		return node.Process.Signal(unix.SIGTERM)
	}
	node.WaitDelay = stopWait
	if err := node.Start(); err != nil {
		return 0, fmt.Errorf("start the node: %w", err)
	}
	ended := make(chan error, 1)
	// Goroutine: ends with the node.
	go func() { ended <- node.Wait() }()
	out := &relay{output: launch.OutputDir, disk: launch.DataDir, keep: s.keep, report: m.report, log: m.log, sent: map[string][]byte{}}
	for {
		select {
		case <-time.After(relayInterval):
			out.pass(ctx)
		case err := <-ended:
			out.pass(ctx)
			if node.ProcessState == nil {
				return 0, fmt.Errorf("wait for the node: %w", err)
			}
			code := node.ProcessState.ExitCode()
			if status := node.ProcessState.Sys().(syscall.WaitStatus); status.Signaled() {
				code = signalBase + int(status.Signal())
			}
			m.log.LogAttrs(ctx, slog.LevelInfo, fmt.Sprintf("the node has ended with exit code %d", code))
			return code, nil
		}
	}
}
