package guest

import (
	"bytes"
	"context"
	"encoding/pem"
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

// runNode runs the node until it ends, or ctx does. It returns the exit code.
func (m *machine) runNode(ctx context.Context, level string, address netip.Addr, configfs bool) (int, error) {
	var system unix.Sysinfo_t
	if err := errors.Join(context.Cause(ctx), unix.Sysinfo(&system),
		unix.Setrlimit(unix.RLIMIT_MEMLOCK, &unix.Rlimit{Cur: unix.RLIM_INFINITY, Max: unix.RLIM_INFINITY}),
		unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: 1 << 16, Max: 1 << 16})); err != nil {
		return 0, err
	}
	node := exec.CommandContext(ctx, nodeBinary, "--config", launch.ConfigFile, "--log-level", level, "--published-host", address.String()) //nolint:gosec // Merge has checked the level
	node.Dir, node.Stdout, node.Stderr = launch.OutputDir, os.Stdout, os.Stdout
	// There is no swap space, so the node collects garbage before the kernel would kill it.
	node.Env = []string{fmt.Sprintf("GOMEMLIMIT=%d", system.Freeram/10*9), "TMPDIR=" + launch.OutputDir}
	node.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nodeUser, Gid: nodeUser}}
	if configfs { // configfs-tsm gives the files of each new request to root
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
	sent := map[string][]byte{}
	for {
		select {
		case <-time.After(relayInterval):
			m.relay(sent)
		case err := <-ended:
			m.relay(sent)
			if cause := context.Cause(ctx); cause != nil && !errors.Is(cause, errButton) {
				return 0, cause
			}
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

// relay reports the node's certificates when they are complete, and when they change.
func (m *machine) relay(sent map[string][]byte) {
	const most = 64 << 10 // bytes
	for _, name := range []string{launch.NodeCertificateFile, launch.ServiceCertificateFile} {
		content, _ := readInput(launch.OutputDir, name, most) // missing until the node writes it
		if block, _ := pem.Decode(content); block != nil && block.Type == "CERTIFICATE" && !bytes.Equal(content, sent[name]) {
			sent[name] = content
			m.report(launch.Status{File: name, Content: content})
		}
	}
	// The host can read these public files on the disk anyway, but not while the machine runs.
	cached, _ := os.ReadDir(launch.DataDir + "/" + launch.EndorsementsDir)
	for _, e := range cached {
		name := launch.EndorsementsDir + "/" + e.Name()
		content, err := readInput(launch.DataDir, name, most)
		if err == nil && launch.IsEndorsement(e.Name()) && !bytes.Equal(content, sent[name]) {
			sent[name] = content
			m.report(launch.Status{File: name, Content: content})
		}
	}
}
