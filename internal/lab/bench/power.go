package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// data returns a path in the server's data directory, where commands find it by default.
func (m *network) data(path ...string) string {
	return filepath.Join(m.dir, "synod-server", filepath.Join(path...))
}

// powerOn starts the server, which starts the nodes.
func (m *network) powerOn(ctx context.Context) error {
	server := m.command(ctx, "server", "--data", m.data(), "--listen", "127.0.0.1:0", "--node-binary", filepath.Join(m.bin, "logging"), "-o", "json")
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
