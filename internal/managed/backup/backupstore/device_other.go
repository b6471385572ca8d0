//go:build !unix

package backupstore

// DeviceOf returns 0, because no server runs on these systems.
func DeviceOf(string) uint64 { return 0 }
