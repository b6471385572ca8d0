//go:build linux

// Command cputime runs a command, and writes the milliseconds of CPU time that it has used into a file:
//
//	cputime FILE COMMAND…
//
// The shell's time misses each process that outlives its parent, as managed nodes and the parts of
// Chromium do. This command adopts these, and so counts all that end before the command does.
package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"time"

	"golang.org/x/sys/unix"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) < 3 {
		log.Fatal("usage: cputime FILE COMMAND…")
	}
	used, status, err := run(os.Args[2], os.Args[3:]...)
	if err != nil {
		log.Fatal("cputime: ", err)
	}
	err = os.WriteFile(os.Args[1], fmt.Appendln(nil, used.Milliseconds()), 0o600) //nolint:gosec // the caller's own file
	if err != nil {
		log.Fatal("cputime: ", err)
	}
	os.Exit(status)
}

// run returns the status -1 for a command that a signal has ended.
func run(name string, args ...string) (used time.Duration, status int, err error) {
	err = unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
	if err != nil {
		return 0, 0, fmt.Errorf("adopt orphans: %w", err)
	}
	cmd := exec.Command(name, args...) //nolint:gosec // the caller's own command
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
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
			return 0, 0, fmt.Errorf("wait for %s: %w", name, err)
		}
		used += time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
		if pid == cmd.Process.Pid {
			return used, ended.ExitStatus(), nil
		}
	}
}
