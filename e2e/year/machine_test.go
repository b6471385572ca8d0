//go:build e2e && linux

package year

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
)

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

// endProcesses ends the server, the nodes and their parents. All stop first, so that none records another's end.
func (w *world) endProcesses() {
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

// cutPower switches off the machine of the server and its nodes.
func (w *world) cutPower() {
	w.endProcesses()
	w.signalKeepers(syscall.SIGCONT) // see castBallots
	w.disk.losePower(withJournal + w.random.IntN(2))
}

// rebootMembers cuts the power of the machines of all members and verifying clients.
func (w *world) rebootMembers() {
	var running []*person
	for _, m := range w.members {
		if m.keeper != nil {
			running = append(running, m)
		}
	}
	w.endMembersProcesses()
	w.home.losePower(withJournal + w.random.IntN(2))
	for _, m := range running {
		w.startKeeper(m)
	}
	for _, c := range w.clients {
		w.startClient(c)
	}
}

func (w *world) endMembersProcesses() {
	for _, m := range w.members {
		w.kill(&m.keeper)
		w.abortApproval(m)
	}
	for _, c := range w.clients {
		w.kill(&c.process)
	}
}

// hangSyncs lets no sync of one process return until resume is called. All nodes share a disk, so the fault of a
// single node's disk is made with strace.
func (w *world) hangSyncs(pid int) (resume func()) {
	const calls = "fsync,fdatasync"
	tracer := harness.Runner{}.Command(w.t.Context(), "strace", "-f", "-e", "trace="+calls, "-e", "signal=none",
		"-e", "inject="+calls+":delay_enter=3600s", "-p", strconv.Itoa(pid))
	tracer.Stderr = w.openLog("strace")
	testkit.NoError(w.t, tracer.Start())
	return func() {
		w.log.Printf("process %d syncs again; strace: %v", pid, errors.Join(tracer.Process.Kill(), tracer.Wait()))
	}
}
