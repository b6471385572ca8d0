//go:build !windows

package filelock

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// TryLock opens a file, and locks it until it is closed, or the process ends.
func TryLock(name string) (*os.File, error) { return tryLock(name, 0) }

// TryLockUnlinked is TryLock for a directory of a hostile host, whose link would have a file created anywhere.
func TryLockUnlinked(name string) (*os.File, error) {
	return tryLock(name, syscall.O_NOFOLLOW|syscall.O_NONBLOCK|syscall.O_NOCTTY)
}

func tryLock(name string, flag int) (*os.File, error) {
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE|flag, 0o600) //nolint:gosec // in the user's directory
	if err != nil {
		return nil, err
	}
	if err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err == nil {
		return f, nil
	}
	_ = f.Close()
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return nil, ErrLocked
	}
	return nil, fmt.Errorf("lock %s: %w", name, err)
}
