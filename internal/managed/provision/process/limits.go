package process

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	"synod/internal/node/memory"
)

// Limits bound the memory and CPU time of each node. The kernel enforces them in a directory of control groups,
// version 2, in which this process may create groups, with the controllers memory and cpu enabled.
// Without one, a node keeps to its memory by itself.
type Limits struct {
	Cgroup string // directory, such as /sys/fs/cgroup/synod; empty for no limits
	// MemoryBytes bounds the memory of a node; 0 gives it a share of the machine. CPUs bounds its CPUs; 0 means no limit.
	MemoryBytes int64
	CPUs        float64
}

func (l Limits) check(launched bool) error {
	switch {
	case l.Cgroup == "" && l.CPUs != 0:
		return errors.New("nodes.cpus needs a directory of control groups: set nodes.cgroup")
	case l.Cgroup == "" && l.MemoryBytes != 0 && launched:
		return errors.New("for virtual machines, nodes.memoryBytes needs a directory of control groups: set nodes.cgroup, or use nodes.machine.memoryBytes")
	case l.Cgroup == "" && l.MemoryBytes != 0 && l.MemoryBytes < memory.TotalMin:
		return fmt.Errorf("nodes.memoryBytes is %d, but a node needs at least %d bytes", l.MemoryBytes, memory.TotalMin)
	case l.Cgroup == "":
		return nil
	}
	if _, err := os.Stat(filepath.Join(l.Cgroup, "cgroup.controllers")); err != nil {
		return fmt.Errorf("nodes.cgroup: %s is not a directory of control groups, version 2: %w", l.Cgroup, err)
	}
	return nil
}

func (l Limits) dir(network string, ordinal int) string {
	return filepath.Join(l.Cgroup, fmt.Sprintf("synod-%s-%d", strings.ToLower(network), ordinal))
}

// apply makes cmd start in its own control group. The caller calls release after the start.
func (l Limits) apply(cmd *exec.Cmd, network string, ordinal int) (release func(), err error) {
	if l.Cgroup == "" {
		return func() {}, nil
	}
	dir := l.dir(network, ordinal)
	if err := os.MkdirAll(dir, 0o755); err != nil { //nolint:gosec // a control group
		return nil, fmt.Errorf("make control group: %w", err)
	}
	const period = 100_000 // microseconds, the kernel's default
	settings := map[string]string{}
	if l.MemoryBytes > 0 {
		settings["memory.max"] = strconv.FormatInt(l.MemoryBytes, 10)
	}
	if l.CPUs > 0 {
		settings["cpu.max"] = fmt.Sprintf("%d %d", int64(l.CPUs*period), period)
	}
	for name, value := range settings {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(value), 0o644); err != nil { //nolint:gosec // a control group
			return nil, fmt.Errorf("limit %s: %w", name, err)
		}
	}
	group, err := os.Open(dir) //nolint:gosec // a file in the server's own directories
	if err != nil {
		return nil, fmt.Errorf("open control group: %w", err)
	}
	cmd.SysProcAttr.UseCgroupFD, cmd.SysProcAttr.CgroupFD = true, int(group.Fd())
	return func() { _ = group.Close() }, nil
}

// outOfMemory reports whether the kernel killed a process of a node because of the memory limit.
func (l Limits) outOfMemory(network string, ordinal int) bool {
	if l.Cgroup == "" {
		return false
	}
	text, err := os.ReadFile(filepath.Join(l.dir(network, ordinal), "memory.events"))
	if err != nil {
		return false
	}
	for line := range strings.Lines(string(text)) {
		if count, ok := strings.CutPrefix(strings.TrimSpace(line), "oom_kill "); ok {
			return count != "0"
		}
	}
	return false
}

// remove removes the control group of a node that has ended. It ignores errors, because an empty
// group does no harm.
func (l Limits) remove(network string, ordinal int) {
	if l.Cgroup != "" {
		_ = os.Remove(l.dir(network, ordinal))
	}
}
