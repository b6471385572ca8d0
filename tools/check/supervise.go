//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// superviseFlag makes this program the supervisor of one command.
const superviseFlag = "-supervise"

// The supervisor gets two pipes from the runner.
const (
	aliveDescriptor = 3 // is closed when the command must end
	cpuDescriptor   = 4 // takes the command's CPU time
)

// execute runs a command of bash under a supervisor. It returns whether the command has passed, and its times.
func (r *runner) execute(ctx context.Context, command string, out io.Writer) (ended result, err error) {
	if ctx.Err() != nil {
		return ended, context.Cause(ctx)
	}
	self, err := os.Executable()
	if err != nil {
		return ended, err
	}
	watch, alive, err := os.Pipe()
	if err != nil {
		return ended, err
	}
	defer watch.Close()
	defer alive.Close()
	readCPU, writeCPU, err := os.Pipe()
	if err != nil {
		return ended, err
	}
	defer readCPU.Close()
	cmd := exec.CommandContext(ctx, self, superviseFlag, command) //nolint:gosec // from the suite's script
	// The options of the make that has started this process, such as -i, must not reach those of the parts.
	cmd.Env = append(os.Environ(), "MAKEFLAGS=")
	cmd.Stdout = out
	cmd.Stderr = out
	cmd.ExtraFiles = []*os.File{watch, writeCPU}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.Cancel = alive.Close
	cmd.WaitDelay = 30 * time.Second
	began := time.Now()
	err = cmd.Run()
	_ = writeCPU.Close() // else the read below would wait for this process
	if ctx.Err() != nil {
		return ended, context.Cause(ctx)
	}
	if cmd.ProcessState == nil {
		return ended, err
	}
	ended.Passed = cmd.ProcessState.Success()
	ended.Took = time.Since(began)
	_, _ = fmt.Fscan(readCPU, &ended.CPU) // a supervisor that was killed reports none
	r.cpu.Add(int64(ended.CPU))
	return ended, nil
}

// supervise runs a command, and returns its exit status. It ends the command's process group when the runner's
// pipe is closed. That happens even if the runner is killed. Otherwise the command would go on, and meet its own repetition.
func supervise(command string) int {
	syscall.CloseOnExec(aliveDescriptor)
	syscall.CloseOnExec(cpuDescriptor)
	// This process is in the group too, but must wait for the command.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGTERM)
	endGroup := func() { _ = syscall.Kill(0, syscall.SIGTERM) }
	defer endGroup()
	// Goroutine: waits for the runner, and ends with this process.
	go func() {
		_, _ = io.Copy(io.Discard, os.NewFile(aliveDescriptor, "alive"))
		endGroup()
	}()
	used, status, err := measure(command)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	_, _ = fmt.Fprintln(os.NewFile(cpuDescriptor, "cpu"), int64(used)) // the runner may be gone
	return status
}

// measure runs a command, and returns its CPU time. The status is -1 if a signal has ended it.
//
// The usual count misses each process that outlives its parent, as managed nodes and the parts of
// Chromium do. This function adopts these, and so counts all that end before the command does.
func measure(command string) (used time.Duration, status int, err error) {
	err = unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
	if err != nil {
		return 0, 0, fmt.Errorf("adopt orphans: %w", err)
	}
	cmd := exec.Command("bash", "-c", command) //nolint:gosec // from the suite's script
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	err = cmd.Start()
	if err != nil {
		return 0, 0, err
	}
	for {
		var ended unix.WaitStatus
		var usage unix.Rusage
		pid, err := unix.Wait4(-1, &ended, 0, &usage)
		if errors.Is(err, unix.EINTR) {
			continue
		}
		if err != nil {
			return 0, 0, fmt.Errorf("wait for %s: %w", command, err)
		}
		used += time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
		if pid == cmd.Process.Pid {
			return used, ended.ExitStatus(), nil
		}
	}
}
