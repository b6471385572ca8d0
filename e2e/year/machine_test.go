//go:build e2e && linux

package year

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"synod/internal/lab/testkit"
)

// diskSize is only a limit: the disk takes as much memory as its files.
const diskSize = 2 << 30

func (w *world) mountDisk() {
	testkit.NoError(w.t, syscall.Mount("tmpfs", w.data, "tmpfs", 0, fmt.Sprint("mode=700,size=", diskSize)))
}

func (w *world) unmountDisk() { testkit.NoError(w.t, syscall.Unmount(w.data, syscall.MNT_DETACH)) }

// leaveFree resizes the disk, so that it has this many free bytes. That fails if files grow beyond it meanwhile.
func (w *world) leaveFree(free uint64) {
	testkit.Retry(w.t, *patience, func() error {
		var disk syscall.Statfs_t
		if err := syscall.Statfs(w.data, &disk); err != nil {
			return err
		}
		used := (disk.Blocks - disk.Bfree) * uint64(disk.Bsize) //nolint:gosec // a size is positive
		return syscall.Mount("", w.data, "", syscall.MS_REMOUNT, fmt.Sprint("size=", used+free))
	})
}

// processesOnDisk returns the processes whose link in /proc, exe or cwd, points into the server's directory.
func (w *world) processesOnDisk(link string) map[int]bool {
	found := map[int]bool{}
	for _, entry := range testkit.Must(os.ReadDir("/proc")) {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil {
			continue
		}
		target, err := os.Readlink(filepath.Join("/proc", entry.Name(), link))
		if err == nil && strings.HasPrefix(target, w.data+"/") {
			found[pid] = true
		}
	}
	return found
}

// runningNodes returns the process IDs of the nodes, without asking the server.
func (w *world) runningNodes() map[int]bool { return w.processesOnDisk("exe") }

// signal sends a signal to a process, which may have ended.
func (w *world) signal(pid int, signal syscall.Signal) {
	if err := syscall.Kill(pid, signal); !errors.Is(err, syscall.ESRCH) {
		testkit.NoError(w.t, err)
	}
}

// cutPower ends the server, the nodes and their parents. All stop first, so that none records another's end.
func (w *world) cutPower() {
	w.kill(&w.server)
	testkit.Eventually(w.t, *patience, "the end of all nodes", func() bool {
		all := w.processesOnDisk("cwd")
		for _, signal := range []syscall.Signal{syscall.SIGSTOP, syscall.SIGKILL} {
			for pid := range all {
				w.signal(pid, signal)
			}
		}
		return len(all) == 0
	})
}
