//go:build !linux

package vm

import "io/fs"

func access(string) error { return fs.ErrNotExist }
