package testkit

import (
	"syscall"
	"testing"
)

// ForbidNewFiles keeps the whole process from opening files and sockets, until the test ends or calls allow.
// The test must not be parallel.
func ForbidNewFiles(t testing.TB) (allow func()) {
	t.Helper()
	var limit syscall.Rlimit
	NoError(t, syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit))
	allow = func() { NoError(t, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit)) }
	t.Cleanup(allow)
	NoError(t, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Max: limit.Max}))
	return allow
}
