//go:build e2e

package cluster_test

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit/tier"
)

// Nothing is left of a cluster whose process was killed.
func TestCrashLeavesNothing(t *testing.T) {
	tier.Search(t, "make kubernetes")
	binary := filepath.Join(t.TempDir(), "up")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", binary, "./up").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	up := exec.CommandContext(t.Context(), binary, "-machines", "1", "sh", "-c", "echo $KUBECONFIG; exec sleep 1000")
	up.Stderr = os.Stderr
	out, err := up.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := up.Start(); err != nil {
		t.Fatal(err)
	}
	line, _ := bufio.NewReader(out).ReadString('\n') // an empty one fails below
	dir, _, _ := strings.Cut(line, "/keys/")
	if left := remains(dir); len(left) < 5 {
		t.Fatalf("a cluster has only %q", left)
	}
	_ = up.Process.Kill()
	_ = up.Wait()
	deadline, tick := time.After(20*time.Second), time.NewTicker(50*time.Millisecond)
	for left := remains(dir); len(left) > 0; left = remains(dir) {
		select {
		case <-deadline:
			t.Fatalf("left: %q", left)
		case <-tick.C:
		}
	}
}

// remains lists the directory, control groups and processes of a cluster.
func remains(dir string) []string {
	name := filepath.Base(dir)
	found, _ := filepath.Glob(dir)
	groups, _ := filepath.Glob("/sys/fs/cgroup/*/" + name + "-*")
	found = append(found, groups...)
	processes, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	for _, p := range processes {
		if text, _ := os.ReadFile(p); strings.Contains(string(text), name) {
			found = append(found, fmt.Sprintf("%s: %.200q", p, text))
		}
	}
	return found
}
