//go:build e2e && linux

package main

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
)

// shell is a reader's terminal. It keeps its variables and jobs while the test does other things between two steps.
type shell struct {
	t     *testing.T
	input io.Writer
	ended chan struct{}
}

func newShell(t *testing.T, r harness.Runner) *shell {
	t.Helper()
	cmd := r.Command(t.Context(), "bash", "-euo", "pipefail")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	s := &shell{t: t, input: testkit.Must(cmd.StdinPipe()), ended: make(chan struct{})}
	testkit.NoError(t, cmd.Start())
	// Goroutine: waits for the shell, which the test's context ends. The cleanup waits for it.
	go func() {
		defer close(s.ended)
		_ = cmd.Wait() // run reports an early end
	}()
	t.Cleanup(func() { <-s.ended })
	testkit.Must(io.WriteString(s.input, harness.StopJobs))
	return s
}

// run wants each command of a step to succeed, and the output that the step shows. It returns the whole output.
func (s *shell) run(step harness.Step) string {
	s.t.Helper()
	files := s.t.TempDir()
	commands, output, done := filepath.Join(files, "commands"), filepath.Join(files, "output"), filepath.Join(files, "done")
	testkit.NoError(s.t, os.WriteFile(commands, []byte(step.Commands), 0o600))
	testkit.NoError(s.t, os.WriteFile(output, nil, 0o600))
	testkit.Must(fmt.Fprintf(s.input, "source %s < /dev/null &> %s; : > %s\n", commands, output, done))
	testkit.Retry(s.t, patience, func() error {
		select {
		case <-s.ended:
			s.t.Fatalf("a command has failed:\n%s\n%s", step.Commands, harness.ReadText(s.t, output))
		default:
		}
		_, err := os.Stat(done)
		if err != nil {
			return fmt.Errorf("still running:\n%s\n%s", step.Commands, harness.ReadText(s.t, output))
		}
		return nil
	})
	printed := harness.ReadText(s.t, output)
	missing := harness.MissingLine(step.Shown, printed)
	if missing != "" {
		s.t.Fatalf("%s\ndoes not print %q at its place:\n%s", step.Commands, strings.TrimSpace(missing), printed)
	}
	return printed
}
