package harness

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"synod/internal/lab/testkit"
)

// LimitMemory returns a program that runs binary in a new control group with so many bytes, and
// without swap space. The groups are below the test's own, and the test fails if the kernel kills a
// process in one. It is skipped unless it may make groups of version 1: in version 2, a group that
// has processes cannot limit groups below it.
func LimitMemory(t testing.TB, binary string, bytes int64) string {
	t.Helper()
	groups, _ := os.ReadFile("/proc/self/cgroup") // other systems have none
	own := regexp.MustCompile(`(?m)^\d+:memory:(.*)$`).FindSubmatch(groups)
	if own == nil {
		t.Skip("it needs the memory controller of control groups, version 1")
	}
	parent, err := os.MkdirTemp(filepath.Join("/sys/fs/cgroup/memory", string(own[1])), "synod-test-") //nolint:usetesting // this directory is a control group
	if err != nil {
		t.Skipf("it needs to make control groups: %v", err)
	}
	t.Cleanup(func() { removeGroups(t, parent) })
	program := filepath.Join(t.TempDir(), "limited")
	script := fmt.Sprintf(`#!/bin/sh -e
group='%s'/$(basename "$PWD")
mkdir "$group"
echo %d > "$group/memory.limit_in_bytes"
echo 0 > "$group/memory.swappiness"
echo $$ > "$group/cgroup.procs"
exec '%s' "$@"
`, parent, bytes, binary)
	testkit.NoError(t, os.WriteFile(program, []byte(script), 0o700)) //nolint:gosec // a program of this test
	return program
}

// removeGroups removes a group and those below it, whose processes have ended.
func removeGroups(t testing.TB, parent string) {
	controls, _ := filepath.Glob(filepath.Join(parent, "*", "memory.oom_control"))
	for _, control := range controls {
		group := filepath.Dir(control)
		if regexp.MustCompile(`(?m)^oom_kill [1-9]`).MatchString(ReadText(t, control)) {
			t.Errorf("the kernel has killed %s for lack of memory", filepath.Base(group))
		}
		if err := os.Remove(group); err != nil { //nolint:gosec // a path of this test
			t.Error(err)
		}
	}
	if err := os.Remove(parent); err != nil { //nolint:gosec // a path of this test
		t.Error(err)
	}
}
