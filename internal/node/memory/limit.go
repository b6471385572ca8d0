package memory

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"

	"synod/internal/store/hostfile"
)

// The values of Budget.Source.
const (
	SourceGroup    = "control group"
	SourceVariable = "GOMEMLIMIT"
	SourceMachine  = "machine"
	SourceAssumed  = "assumed"
)

const (
	// assumed is the memory of a machine that does not tell, in bytes.
	assumed = 4 << 30
	// unlimited is the number of bytes from which a value means no limit. Go and version 1 of control
	// groups say so with a number near the largest.
	unlimited = 1 << 50
	// fileMax bounds a file of the kernel, in bytes. The list of mounts can be long.
	fileMax = 4 << 20
)

// Find returns the budget of this process, from the smallest of its limits. The budget is always
// usable. The error says which limits could not be read or kept, and is for the log.
//
// Only the first call looks, because the node later sets Go's limit itself.
func Find() (Budget, error) { return found() }

var found = sync.OnceValues(func() (Budget, error) {
	return find("/", debug.SetMemoryLimit(-1)) // Go has parsed GOMEMLIMIT, and does not start with a malformed one
})

// find takes the root of the file system, and the bytes of GOMEMLIMIT.
func find(root string, variable int64) (Budget, error) {
	machine, machineErr := machineMemory(root)
	group, groupErr := groupLimit(root)
	err := errors.Join(machineErr, groupErr)
	total, source := machine, SourceMachine
	if group < total {
		total, source = group, SourceGroup
	}
	// GOMEMLIMIT is a soft limit, which launchers set to nine tenths of the real one. They round down.
	const rounding = 16
	if variable < unlimited && variable*10/9+rounding < total {
		total, source = variable*10/9, SourceVariable
	}
	if total >= unlimited {
		total, source = assumed, SourceAssumed
		err = errors.Join(err, fmt.Errorf("found no limit, and assume %d MiB: set GOMEMLIMIT to nine tenths of the node's memory", total>>20))
	}
	if total < TotalMin {
		err = errors.Join(err, fmt.Errorf("the limit (%s) is %d MiB, but the node can need %d MiB: give it more memory", source, total>>20, TotalMin>>20))
	}
	return Divide(total, source), err
}

// machineMemory returns the bytes that the kernel manages, or unlimited.
func machineMemory(root string) (int64, error) {
	name := path.Join(root, "proc/meminfo")
	text, err := read(name)
	if text == "" {
		return unlimited, err
	}
	for line := range strings.Lines(text) {
		fields := strings.Fields(line)
		if len(fields) == 3 && fields[0] == "MemTotal:" {
			kibibytes, err := number(name, fields[1])
			return min(kibibytes<<10, unlimited), err
		}
	}
	return unlimited, fmt.Errorf("%s has no MemTotal", name)
}

// groupLimit returns the smallest limit of this process's control groups and their ancestors, or
// unlimited (Linux: Documentation/admin-guide/cgroup-v2.rst, and cgroup-v1/memory.rst).
func groupLimit(root string) (int64, error) {
	groups, groupsErr := read(path.Join(root, "proc/self/cgroup"))
	mounts, mountsErr := read(path.Join(root, "proc/self/mountinfo"))
	errs := []error{groupsErr, mountsErr}
	limit := int64(unlimited)
	for line := range strings.Lines(groups) {
		fields := strings.SplitN(strings.TrimSuffix(line, "\n"), ":", 3)
		if len(fields) < 3 {
			continue
		}
		// Above memory.high, the kernel all but stops a process whose memory it cannot reclaim.
		kind, files := "cgroup2", []string{"memory.max", "memory.high"}
		if namesMemory(fields[1]) {
			kind, files = "cgroup", []string{"memory.limit_in_bytes", "memory.stat"}
		} else if fields[1] != "" {
			continue
		}
		for _, dir := range groupDirs(mounts, kind, fields[2]) {
			for _, file := range files {
				bytes, err := readLimit(path.Join(root, dir, file))
				limit = min(limit, bytes)
				errs = append(errs, err)
			}
		}
	}
	return limit, errors.Join(errs...)
}

func namesMemory(list string) bool { return slices.Contains(strings.Split(list, ","), "memory") }

// groupDirs returns the directories of a group and of its ancestors, as far as they are mounted.
func groupDirs(mounts, kind, group string) (dirs []string) {
	for line := range strings.Lines(mounts) {
		before, after, _ := strings.Cut(line, " - ") // proc_pid_mountinfo(5)
		mount, system := strings.Fields(before), strings.Fields(after)
		if len(mount) < 5 || len(system) < 3 || system[0] != kind || kind == "cgroup" && !namesMemory(system[2]) {
			continue
		}
		below, inside := strings.CutPrefix(group+"/", strings.TrimSuffix(mount[3], "/")+"/")
		if !inside || strings.Contains("/"+below, "/../") {
			continue
		}
		for dir := path.Clean("/" + below); dir != "/"; dir = path.Dir(dir) {
			dirs = append(dirs, path.Join(mount[4], dir))
		}
		return append(dirs, mount[4])
	}
	return nil
}

// readLimit returns the limit in a file of a control group, or unlimited.
func readLimit(name string) (int64, error) {
	text, err := read(name)
	if path.Base(name) == "memory.stat" {
		// This line includes the ancestors that a container does not see.
		_, text, _ = strings.Cut(text, "hierarchical_memory_limit ")
	}
	text, _, _ = strings.Cut(text, "\n")
	if text == "" || text == "max" {
		return unlimited, err
	}
	return number(name, text)
}

// number returns at most unlimited. Its error does not quote the text, because the host can put any
// file in the place of this one.
func number(name, text string) (int64, error) {
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		return unlimited, fmt.Errorf("%s has no valid size, and is ignored", name)
	}
	return int64(min(n, unlimited)), nil
}

// read returns the text of a file of the kernel. Many systems lack some, so that is no error.
func read(name string) (string, error) {
	text, err := hostfile.ReadKernel(name, fileMax)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return string(text), err
}
