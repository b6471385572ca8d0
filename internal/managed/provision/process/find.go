package process

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"synod/internal/crypto/identity"
	"synod/internal/managed/provision/driver"
	"synod/internal/store/wholefile"
)

// ProcessFile is the file in a node's directory that identifies its process, once that has started.
const ProcessFile = "process.json"

// found identifies a process by its ID and its start time, in clock ticks since the start of the
// machine. No other process has the same pair until the machine restarts.
type found struct {
	PID   int    `json:"pid"`
	Began uint64 `json:"began"`
	// Boot identifies the start of the machine, and Parent waits for the node. Only nodes have them,
	// except those that release 0.1.0 started.
	Boot   string `json:"boot,omitempty"`
	Parent *found `json:"parent,omitempty"`
}

// look reads the state of nodes, and keeps the errors. A file that cannot be read, for example
// because no file descriptor is free, must not count as missing: the server would remove a running
// node.
type look struct {
	err error // all read errors
}

// read reads a file. ok is false if the file does not exist, or belongs to a process that has ended
// or runs as another user.
func (l *look) read(name string) (text []byte, ok bool) {
	text, err := os.ReadFile(name) //nolint:gosec // a file in the server's own directories
	switch {
	case err == nil:
		return text, true
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ESRCH), errors.Is(err, fs.ErrPermission) && strings.HasPrefix(name, "/proc/"):
	default:
		l.err = errors.Join(l.err, err)
	}
	return nil, false
}

// json decodes a file. ok is false if the file does not exist or is not valid.
func (l *look) json(name string, v any) (ok bool) {
	text, ok := l.read(name)
	return ok && json.Unmarshal(text, v) == nil
}

// stat returns the fields of /proc/PID/stat from field 3, the state (proc_pid_stat(5)). It returns
// nil if the process does not exist or has ended.
func (l *look) stat(pid int) []string {
	text, ok := l.read("/proc/" + strconv.Itoa(pid) + "/stat")
	if !ok {
		return nil
	}
	// Field 2, the name in parentheses, may contain anything. So search for its end.
	i := bytes.LastIndexByte(text, ')')
	fields := strings.Fields(string(text[i+1:]))
	if i < 0 || len(fields) < 20 || fields[0] == "Z" || fields[0] == "X" {
		return nil
	}
	return fields
}

// beginOf returns the start time of a process. ok is false if it does not run.
func (l *look) beginOf(pid int) (began uint64, ok bool) {
	fields := l.stat(pid)
	if fields == nil {
		return 0, false
	}
	began, err := strconv.ParseUint(fields[19], 10, 64)
	return began, err == nil
}

// parentOf returns the parent of a process, or 0 if the process does not run.
func (l *look) parentOf(pid int) int {
	fields := l.stat(pid)
	if fields == nil {
		return 0
	}
	parent, err := strconv.Atoi(fields[1])
	if err != nil {
		return 0
	}
	return parent
}

// runs reports whether exactly this process still runs.
func (l *look) runs(p found) bool {
	began, ok := l.beginOf(p.PID)
	return ok && began == p.Began
}

// commandHas reports whether word is an argument of a process.
func (l *look) commandHas(pid int, word string) bool {
	text, ok := l.read("/proc/" + strconv.Itoa(pid) + "/cmdline")
	return ok && slices.Contains(strings.Split(string(text), "\x00"), word)
}

// isNode reports whether a process is the node with this configuration file. The command line may
// be empty while a process starts or ends; then isNode returns true.
func (l *look) isNode(pid int, config string) bool {
	text, ok := l.read("/proc/" + strconv.Itoa(pid) + "/cmdline")
	return ok && (len(text) == 0 || slices.Contains(strings.Split(string(text), "\x00"), config))
}

// process finds the process of a node, and reports whether it runs. If process.json is missing,
// because the parent died before it wrote the file, process searches all command lines for the
// node's configuration file.
func (l *look) process(home string) (found, bool) {
	var p found
	if l.json(filepath.Join(home, ProcessFile), &p) {
		if p.Boot != "" && p.Boot != l.boot() {
			p.Parent = nil // another process may have this ID now
			return p, false
		}
		return p, l.runs(p) && l.isNode(p.PID, configFile(home))
	}
	if _, err := os.Stat(configFile(home)); err != nil {
		return found{}, false
	}
	entries, err := os.ReadDir("/proc")
	if err != nil {
		l.err = errors.Join(l.err, err)
		return found{}, false
	}
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil || !l.commandHas(pid, configFile(home)) {
			continue
		}
		parent := l.parentOf(pid)
		if l.commandHas(parent, configFile(home)) {
			continue // a child that the node has just forked: it still has the node's command line
		}
		if began, ok := l.beginOf(pid); ok {
			p = found{PID: pid, Began: began, Boot: l.boot()}
			if began, ok := l.beginOf(parent); ok && l.commandHas(parent, ParentCommand) {
				p.Parent = &found{PID: parent, Began: began}
			}
			// If this fails, the next call searches again.
			_ = wholefile.WriteJSON(filepath.Join(home, ProcessFile), p)
			return p, true
		}
	}
	return found{}, false
}

// node returns the state of a node.
func (d *Driver) node(network string, ordinal int) (driver.Node, error) {
	l := &look{}
	home := d.home(network, ordinal)
	n := driver.Node{Ordinal: ordinal}
	var spec specFile
	if l.json(filepath.Join(home, "spec.json"), &spec) {
		n.Kind, n.Zone, n.Release, n.StartedAt = spec.Kind, spec.Zone, spec.Release.Name, spec.StartedAt
		n.Reader, n.Spare, n.Platform = spec.Reader, spec.Spare, spec.Release.Platform()
		n.NetworkSince, n.Provisional = spec.NetworkSince, spec.Provisional
	}
	p, alive := l.process(home)
	n.PID, n.Alive = p.PID, alive
	if !alive {
		n.Why, n.Said, n.EndedAt = d.causeOfEnd(l, network, ordinal, p)
		l.json(filepath.Join(home, lentFile), &n.Lent)
	}
	var addresses map[string]string
	if l.json(filepath.Join(home, AddressesFile), &addresses) {
		n.Address, n.JoinAddress = addresses["main"], addresses[driver.JoinInterface]
	}
	if d.o.Launcher != nil {
		noteBoot(&n, home)
	}
	n.NodeID = l.nodeID(filepath.Join(home, "node_cert.pem"))
	if n.Kind != driver.KindJoin {
		if text, ok := l.read(filepath.Join(home, "service_cert.pem")); ok {
			n.ServiceCertificate = string(text)
		}
	}
	_, err := os.Stat(filepath.Join(home, "replace"))
	n.Replace = err == nil
	_, err = os.Stat(filepath.Join(home, stoppedFile))
	n.Stopped = err == nil
	if l.err != nil {
		return n, fmt.Errorf("read the state of node %d: %w", ordinal, l.err)
	}
	return n, nil
}

// nodeID returns the ID of a node: the SHA-256 of the public key in its certificate (DER). It
// returns "" while the certificate does not exist.
func (l *look) nodeID(file string) string {
	text, ok := l.read(file)
	if !ok {
		return ""
	}
	cert, err := identity.ParseCertPEM(text)
	if err != nil {
		return ""
	}
	return string(identity.NodeIDOf(cert.PublicKey))
}
