package process

import (
	"context"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"synod/internal/managed/provision/driver"
	"synod/internal/node/memory"
)

const (
	// nodesPerMachine is the number of nodes for which new networks leave room: two networks of three,
	// a replacement, and one share for the server and the system.
	nodesPerMachine = 8
	// comfortable is the memory, in bytes, below which a network leaves no room for others.
	comfortable = 512 << 20
	// usageEvery is the shortest time between two counts of all nodes' memory.
	usageEvery = 10 * time.Second
)

// memoryFor returns the bytes of memory for a new node, or 0 if a Launcher decides.
func (d *Driver) memoryFor(spec driver.NodeSpec) (int64, error) {
	if d.o.Limits.MemoryBytes > 0 || d.o.Launcher != nil {
		return d.o.Limits.MemoryBytes, nil
	}
	all, err := d.ordinals(spec.Network)
	if err != nil {
		return 0, err
	}
	l, earlier := &look{}, int64(0)
	for _, ordinal := range all {
		var started specFile
		l.json(filepath.Join(d.home(spec.Network, ordinal), "spec.json"), &started)
		earlier = max(earlier, started.MemoryBytes)
	}
	return share(d.machineMemory(), spec, earlier), l.err
}

// share is the rule of memoryFor. earlier is the most that a node of the network has got, running or
// not. A running node cannot give memory back, so the share does not depend on other networks.
func share(machine int64, spec driver.NodeSpec, earlier int64) int64 {
	alone := memory.Share(machine, spec.Voters+1) // a replacement runs beside the voters
	if earlier == 0 && spec.Kind != driver.KindStart {
		return alone // the state comes from a backup, or from nodes without a limit, and can be of any size
	}
	usual := min(alone, max(memory.Share(machine, nodesPerMachine), comfortable))
	return max(usual, earlier) // the state may have grown to fill the earlier share
}

// machineMemory returns the bytes that all nodes have together.
func (d *Driver) machineMemory() int64 {
	machine := memory.Machine()
	if d.o.Limits.Cgroup == "" {
		return machine
	}
	text, _ := os.ReadFile(filepath.Join(d.o.Limits.Cgroup, "memory.max")) // the root group has none
	limit, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
	if err != nil { // "max"
		return machine
	}
	return min(machine, limit)
}

// usage is the last result of Driver.Memory. All networks ask for it.
type usage struct {
	mu   sync.Mutex
	last driver.Memory // guarded by mu
	at   time.Time     // guarded by mu
}

// Memory implements driver.Sharing.
func (d *Driver) Memory(ctx context.Context) (driver.Memory, error) {
	if d.o.Launcher != nil {
		return driver.Memory{}, nil
	}
	d.usage.mu.Lock()
	defer d.usage.mu.Unlock()
	if time.Since(d.usage.at) < usageEvery {
		return d.usage.last, nil
	}
	networks, err := d.Networks(ctx)
	if err != nil {
		return d.usage.last, err
	}
	l, m := &look{}, driver.Memory{Machine: d.machineMemory()}
	for _, network := range networks {
		all, _ := d.ordinals(network) // a directory that is no network has no nodes; a network reports its own errors
		for _, ordinal := range all {
			l.addMemory(&m, d.home(network, ordinal))
		}
	}
	if l.err != nil {
		return d.usage.last, l.err
	}
	d.usage.last, d.usage.at = m, time.Now()
	return m, nil
}

// addMemory adds the node in the directory home to m, if it runs.
func (l *look) addMemory(m *driver.Memory, home string) {
	var p found
	var started specFile
	if !l.json(filepath.Join(home, ProcessFile), &p) || !l.runs(p) || !l.json(filepath.Join(home, "spec.json"), &started) {
		return
	}
	const rss = 24 - 3 // see stat
	fields, resident := l.stat(p.PID), int64(0)
	if len(fields) > rss {
		pages, _ := strconv.ParseInt(fields[rss], 10, 64)
		resident = pages * int64(os.Getpagesize())
	}
	m.Resident += resident
	m.Given += max(started.MemoryBytes, resident) // release 0.4.0 gave its nodes no limit
}
