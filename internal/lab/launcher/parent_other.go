//go:build !linux

package launcher

import "syscall"

func endWithParent(*syscall.SysProcAttr) {}
