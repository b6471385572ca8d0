package vm

import "syscall"

func access(name string) error {
	const readWrite = 6
	return syscall.Access(name, readWrite)
}

// endWithThread lets the kernel kill a child when the thread that has started it ends.
func endWithThread() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }
