package driver

import (
	"testing"
)

// The cause of an end comes from the log of any driver, also if an application has written into it.
func TestExitIsDescribedFromCodeAndLog(t *testing.T) {
	for _, c := range []struct {
		code      int
		log       string
		why, said string
	}{
		{0, "2026 [info ] node.go:1 | bye\n", "exit code 0", "bye"},
		{1, "2026 [fatal] node.go:1 | disk full\nbye", "exit code 1: disk full", ""},
		{2, "panic: no\n\ngoroutine 1 [running]:\nmain.main()", "exit code 2: panic: no", ""},
		{137, "panic: earlier\nbye", "killed by SIGKILL", "bye"},
		{SignalBase + 40, "", "killed by signal 40", ""},
		{1, "\xff\x1b[2Jred", "exit code 1", "[2Jred"},
		{137, "bye\n2026 [info ][gov] gov.go:1 | GET /gov/service/users/a returning error 404: none", "killed by SIGKILL", "bye"},
		{137, "2026 [info ][gov] gov.go:1 | GET /gov/service/users/a returning error 404: none", "killed by SIGKILL", ""},
		{1, "", "exit code 1", ""},
	} {
		fatal, last := ParseLogTail([]byte(c.log))
		why, said := DescribeExit(c.code, fatal, last)
		if why != c.why || said != c.said {
			t.Errorf("%d %q: %q, said %q", c.code, c.log, why, said)
		}
	}
}
