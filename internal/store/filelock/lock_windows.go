package filelock

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// errSharingViolation is Windows's ERROR_SHARING_VIOLATION.
const errSharingViolation = syscall.Errno(32)

// TryLock opens a file, and locks it until it is closed, or the process ends: it shares the file with nobody.
func TryLock(name string) (*os.File, error) {
	wide, err := syscall.UTF16PtrFromString(name)
	if err != nil {
		return nil, err
	}
	file, err := syscall.CreateFile(wide, syscall.GENERIC_READ|syscall.GENERIC_WRITE, 0, nil, syscall.OPEN_ALWAYS, syscall.FILE_ATTRIBUTE_NORMAL, 0)
	if errors.Is(err, errSharingViolation) {
		return nil, ErrLocked
	}
	if err != nil {
		return nil, fmt.Errorf("lock %s: %w", name, err)
	}
	return os.NewFile(uintptr(file), name), nil
}

// TryLockUnlinked is TryLock, because only Linux has TEEs.
func TryLockUnlinked(name string) (*os.File, error) { return TryLock(name) }
