//go:build !linux

package vm

import (
	"io/fs"
	"syscall"
)

func access(string) error { return fs.ErrNotExist }

func endWithThread() *syscall.SysProcAttr { return nil }
