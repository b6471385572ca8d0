//go:build unix

package backupstore

import "syscall"

// DeviceOf returns the device that has a file, or 0 if that is not known.
func DeviceOf(path string) uint64 {
	var info syscall.Stat_t
	err := syscall.Stat(path, &info)
	if err != nil {
		return 0
	}
	return uint64(info.Dev) //nolint:gosec // its type depends on the system
}
