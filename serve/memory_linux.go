package serve

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// Numbers of Linux that package syscall does not have.
const (
	rlimitMemlock = 8
	mclOnFault    = 4
	infinite      = ^uint64(0)
)

// limitCoreDumps lowers the limit for core dumps to one byte. Linux ignores a limit of 0 if it
// passes dumps to a process, but makes none at all for a limit of 1 (linux: fs/coredump.c). The
// hard limit stays, so that a developer can raise the limit again with prlimit.
func limitCoreDumps() error {
	var l syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_CORE, &l); err != nil {
		return err
	}
	l.Cur = min(1, l.Max)
	return syscall.Setrlimit(syscall.RLIMIT_CORE, &l)
}

// denyTracing makes the process undumpable: only root can attach a debugger, or read its files
// in /proc that show memory (PR_SET_DUMPABLE in prctl(2)).
func denyTracing() error {
	if _, _, errno := syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_SET_DUMPABLE, 0, 0); errno != 0 {
		return errno
	}
	return nil
}

// runtimeStderr is the file with descriptor 2. Without a reference, Go would close it, and the
// next file would get this descriptor and the crash reports.
var runtimeStderr []os.File

// hideCrashes discards all that Go's runtime prints. Its reports have registers and the arguments
// of functions, and the host can cause one at any moment: by a signal, or by a lack of memory.
// GOTRACEBACK=none does not prevent these reports.
//
// The runtime writes to descriptor 2. os.Stderr gets another descriptor for the same output, so
// that an application's loggers still work.
func hideCrashes() error {
	kept, _, errno := syscall.Syscall(syscall.SYS_FCNTL, 2, syscall.F_DUPFD_CLOEXEC, 3)
	if errno != 0 {
		return errno
	}
	runtimeStderr = append(runtimeStderr, *os.Stderr)
	*os.Stderr = *os.NewFile(kept, os.Stderr.Name())
	// Nothing can be written to the end of a pipe that is for reading. /dev/null could be any file.
	var pipe [2]int
	if err := syscall.Pipe2(pipe[:], syscall.O_CLOEXEC); err != nil {
		return err
	}
	return errors.Join(syscall.Dup3(pipe[0], 2, 0), syscall.Close(pipe[0]), syscall.Close(pipe[1]))
}

// lockMemory keeps all present and future memory out of swap space. Pages are locked when they
// are first used (MCL_ONFAULT), so the process needs no more memory than without it, and Go's
// runtime still returns what it frees. Without MCL_ONFAULT, it would keep its peak size.
//
// A finite limit would end the process later, when it needs more. So the limit must be infinite,
// or the process privileged; a limit of 0 tells, because only privileged processes pass it.
func lockMemory() error {
	var l syscall.Rlimit
	if err := syscall.Getrlimit(rlimitMemlock, &l); err != nil {
		return err
	}
	during := syscall.Rlimit{Cur: 0, Max: l.Max}
	if l.Max == infinite {
		during.Cur = infinite
	}
	if err := syscall.Setrlimit(rlimitMemlock, &during); err != nil {
		return err
	}
	if _, _, errno := syscall.RawSyscall(syscall.SYS_MLOCKALL, syscall.MCL_CURRENT|syscall.MCL_FUTURE|mclOnFault, 0, 0); errno != 0 {
		_ = syscall.Setrlimit(rlimitMemlock, &l)
		return fmt.Errorf("%w: %w", errNotPermitted, errno)
	}
	return nil
}

// swapDevices returns where this machine can write memory. Without the list, there is no swap.
func swapDevices() []string {
	text, err := os.ReadFile("/proc/swaps")
	if err != nil {
		return nil
	}
	return swapOnDisk(string(text))
}
