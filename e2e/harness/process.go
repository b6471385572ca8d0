package harness

import (
	"cmp"
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit"
)

// Process is a program that runs in the background.
type Process struct {
	name           string
	cmd            *exec.Cmd
	stdout, stderr string // names of files: unlike a pipe, a file never makes the program wait
	readyTimeout   time.Duration
	stop           context.CancelFunc
	done           chan struct{}
}

// Start runs a program until Stop or the end of the test. Then it gets stopSignal, and is killed if it
// still runs after StopTimeout. The signal is sent before the test's cleanups run.
func (r Runner) Start(t testing.TB, stopSignal os.Signal, name string, args ...string) *Process {
	t.Helper()
	dir := t.TempDir()
	stdout, stderr := createLog(t, dir, "stdout"), createLog(t, dir, "stderr")
	ctx, stop := context.WithCancel(t.Context())
	t.Cleanup(stop)
	cmd := r.Command(ctx, name, args...)
	cmd.Stdout, cmd.Stderr = stdout, stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(stopSignal) }
	cmd.WaitDelay = cmp.Or(r.StopTimeout, time.Minute)
	start(t, cmd)
	p := &Process{
		name: commandLine(name, args), cmd: cmd, stdout: stdout.Name(), stderr: stderr.Name(),
		readyTimeout: cmp.Or(r.Timeout, CommandTimeout), stop: stop, done: make(chan struct{}),
	}
	// Goroutine: waits for the program. Stop ends it, and waits.
	go func() {
		defer close(p.done)
		_ = cmd.Wait() // Stop returns the exit code
	}()
	t.Cleanup(func() {
		code := p.Stop()
		if t.Failed() {
			t.Logf("%s: exit code %d\n%s", p.name, code, Tail(p.Output(t), 200))
		}
	})
	return p
}

// StartSynod runs a command of bin/synod that serves until Ctrl-C. It waits for the JSON that the
// command prints when it is ready, and decodes that into info.
func (r Runner) StartSynod(t testing.TB, info any, args ...string) *Process {
	t.Helper()
	return r.startJSON(t, info, Bin("synod"), args)
}

func (r Runner) startJSON(t testing.TB, info any, binary string, args []string) *Process {
	t.Helper()
	p := r.Start(t, os.Interrupt, binary, append(args, "-o", "json")...)
	p.Await(t, func() error {
		return json.NewDecoder(strings.NewReader(ReadText(t, p.stdout))).Decode(info)
	})
	return p
}

// Await waits until ready returns nil. It ends the test as soon as the program has ended.
func (p *Process) Await(t testing.TB, ready func() error) {
	t.Helper()
	testkit.Retry(t, p.readyTimeout, func() error {
		select {
		case <-p.done:
			t.Fatalf("%s has ended before it was ready", p.name)
		default:
		}
		return ready()
	})
}

// Wait waits until the program has ended by itself, and returns its exit code.
func (p *Process) Wait(t testing.TB) int {
	t.Helper()
	select {
	case <-p.done:
	case <-time.After(p.readyTimeout):
		t.Fatalf("%s has not ended within %v", p.name, p.readyTimeout)
	}
	return p.cmd.ProcessState.ExitCode()
}

// PID returns the ID of the process.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Output returns what the program has printed so far: standard output, and then standard error.
func (p *Process) Output(t testing.TB) string {
	t.Helper()
	return ReadText(t, p.stdout) + ReadText(t, p.stderr)
}

// Stop sends the program its stop signal, waits, and returns its exit code: -1 if a signal has ended it.
// Further calls return the same code.
func (p *Process) Stop() int {
	p.stop()
	<-p.done
	return p.cmd.ProcessState.ExitCode()
}

// Kill ends the program without warning, and waits. The test fails if the program had ended already.
func (p *Process) Kill(t testing.TB) {
	t.Helper()
	testkit.NoError(t, p.cmd.Process.Kill())
	<-p.done
}

// createLog makes a file that stays open until the test ends.
func createLog(t testing.TB, dir, name string) *os.File {
	t.Helper()
	f, err := os.Create(filepath.Join(dir, name)) //nolint:gosec // the test's own directory
	testkit.NoError(t, err)
	t.Cleanup(func() { testkit.NoError(t, f.Close()) })
	return f
}
