//go:build unix

package command

import (
	"os"
	"syscall"
)

// isTyped tells a command that a person has typed from one in a script, which inherits the terminal.
// Only an interactive shell gives each command a process group of its own.
func isTyped() bool { return syscall.Getpgrp() == os.Getpid() }
