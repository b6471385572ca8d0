package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// data returns a path in the server's data directory, where commands find it by default.
func (m *network) data(path ...string) string {
	return filepath.Join(m.dir, "synod-server", filepath.Join(path...))
}

// The server's files in the network's directory.
const (
	serverConfig = "server.json"
	serverLog    = "server.log"
)

// configure gives the server ports that others are unlikely to want. A port is free while the power is off. With the
// default ones, another server of this machine would give it to its next network, or lose its own to the benchmark.
func (m *network) configure() error {
	const lowest, choices, count = 10_000, 7000, 100 // above the default, and below Linux's ephemeral ports
	from := lowest + rand.IntN(choices)              //nolint:gosec // no secret
	config := fmt.Appendf(nil, `{"endpoint": {"portsFrom": %d, "portsTo": %d}}`, from, from+count)
	return os.WriteFile(filepath.Join(m.dir, serverConfig), config, 0o600)
}

// withServerLog adds the end of the server's log to an error. A client sees only that the network is missing, and
// the log is deleted with the network.
func (m *network) withServerLog(err error) error {
	const linesMax = 10
	log, _ := os.ReadFile(filepath.Join(m.dir, serverLog)) // the server may never have started
	if err == nil || len(log) == 0 {
		return err
	}
	lines := strings.Split(strings.TrimSpace(string(log)), "\n")
	last := lines[max(len(lines)-linesMax, 0):]
	return fmt.Errorf("%w\nthe server's log ends with:\n%s", err, strings.Join(last, "\n"))
}

// powerOn starts the server, which starts the nodes.
func (m *network) powerOn(ctx context.Context) error {
	log, err := os.Create(filepath.Join(m.dir, serverLog))
	if err != nil {
		return err
	}
	defer log.Close() //nolint:errcheck // only the server writes to it
	server := m.command(ctx, "server", "--data", m.data(), "--config", serverConfig, "--listen", "127.0.0.1:0",
		"--node-binary", filepath.Join(m.bin, "logging"), "-o", "json")
	server.Stderr = log
	out, err := server.StdoutPipe()
	if err != nil {
		return err
	}
	if err := server.Start(); err != nil {
		return err
	}
	m.server = server
	if err := json.NewDecoder(out).Decode(&m.info); err != nil {
		return fmt.Errorf("synod server: %w", err)
	}
	return nil
}

// powerOff kills the server and its nodes, and waits for their end, also if ctx has ended.
func (m *network) powerOff(ctx context.Context) error {
	if m.server != nil {
		_ = m.server.Process.Kill() // it may have ended
		_ = m.server.Wait()         // it dies of the signal
		m.server = nil
	}
	return poll(context.WithoutCancel(ctx), func() error {
		left := m.nodeProcesses()
		if len(left) == 0 {
			return nil
		}
		errs := []error{fmt.Errorf("the processes %v still run", left)}
		for _, pid := range left {
			p, err := os.FindProcess(pid)
			if err == nil {
				err = errors.Join(p.Kill(), p.Release())
			}
			errs = append(errs, err)
		}
		return errors.Join(errs...)
	})
}

// nodeProcesses returns the nodes of this server, and their parents. They outlive the server, and are known by their
// command lines: a binary of the suite, with an argument in this network's own directory.
func (m *network) nodeProcesses() (pids []int) {
	lines, _ := filepath.Glob("/proc/[0-9]*/cmdline") // the pattern is valid
	for _, name := range lines {
		text, _ := os.ReadFile(name) //nolint:gosec // in /proc, and the process may have ended
		line := string(text)
		ours := strings.HasPrefix(line, filepath.Join(m.bin, "synod")) || strings.HasPrefix(line, filepath.Join(m.bin, "logging")) || strings.HasPrefix(line, m.dir)
		pid, err := strconv.Atoi(filepath.Base(filepath.Dir(name)))
		if err == nil && ours && strings.Contains(line, "\x00"+m.data("networks")) {
			pids = append(pids, pid)
		}
	}
	return pids
}

// emptyCache removes the files of the server and its nodes from the page cache, as a boot does.
func (m *network) emptyCache() error {
	return filepath.WalkDir(m.data(), func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}
		return evict(path)
	})
}
