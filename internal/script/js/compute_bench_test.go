//go:build linux

package js

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"
)

// computeRounds is how often one process of qjs runs a workload, so that its start counts for little.
const computeRounds = 4

// BenchmarkCompute runs the functions of testdata/compute.js as endpoints, and in turn in the qjs on PATH.
// It compares the least CPU time of each side, because other work on the machine only adds to it.
func BenchmarkCompute(b *testing.B) {
	source, err := os.ReadFile("testdata/compute.js")
	if err != nil {
		b.Fatal(err)
	}
	qjs, _ := exec.LookPath("qjs") // without it, only our time is reported
	for _, name := range []string{"arithmetic", "sha256", "objects", "strings", "json", "regexps", "sort", "calls"} {
		b.Run(name, func(b *testing.B) {
			s := newService(b, Wasm2Go)
			s.options(`{"max_heap_bytes":104857600,"max_stack_bytes":1048576,"max_execution_time_ms":600000}`)
			main := fmt.Sprintf("%s\nexport const run = () => ({ body: %s() });", source, name)
			s.deploy(map[string]string{"main.js": main}, "POST /run main.js run")
			want := s.do("POST", "/run", "").Body
			script := fmt.Sprintf("%s\nlet result; for (let i = 0; i < %d; i++) result = %s(); console.log(result);", source, computeRounds, name)
			ours, native := time.Hour, time.Hour
			for b.Loop() {
				for range computeRounds {
					ours = min(ours, cpuTimeOf(func() { s.do("POST", "/run", "") }))
				}
				if qjs != "" {
					native = min(native, runNative(b, qjs, script, want)/computeRounds)
				}
			}
			b.ReportMetric(float64(ours), "ns/op")
			if qjs != "" {
				b.ReportMetric(float64(native), "qjs-ns/op")
				b.ReportMetric(float64(ours)/float64(native), "ours/qjs")
			}
		})
	}
}

func cpuTimeOf(f func()) time.Duration {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	now := threadClock()
	began := now()
	f()
	return now().Sub(began)
}

// runNative returns the CPU time of qjs for a module, which must print want.
func runNative(b *testing.B, qjs, script, want string) time.Duration {
	file := filepath.Join(b.TempDir(), "compute.mjs")
	err := os.WriteFile(file, []byte(script), 0o600)
	if err != nil {
		b.Fatal(err)
	}
	cmd := exec.CommandContext(b.Context(), qjs, file)
	out, err := cmd.CombinedOutput()
	got := strings.TrimSpace(string(out))
	if err != nil || got != want {
		b.Fatalf("qjs printed %q (%v), want our result %q", got, err, want)
	}
	return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
}
