package vm

import "syscall"

func access(name string) error {
	const readWrite = 6
	return syscall.Access(name, readWrite)
}
