package harness

import (
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

// CommandTimeout is the usual limit of one command. An installation may have to compile.
const CommandTimeout = 10 * time.Minute

// Bin returns the path of a binary that make build has made.
func Bin(name string) string {
	path := testkit.Repo("bin", name)
	_, _ = os.Stat(path) // or Go would keep a test's result after the binary has changed
	return path
}

// Runner says where and how commands run.
type Runner struct {
	Dir string   // "" for the directory of the test's package
	Env []string // the whole environment; nil for that of the test
	// Timeout limits a command; 0 for no limit. Of a program in the background, it limits only the
	// wait until that is ready.
	Timeout time.Duration
	// StopTimeout is how long a program in the background may take to stop; 0 for a minute.
	StopTimeout time.Duration
	// AlwaysAxe has Browse check accessibility in CI too. Otherwise, only a search does.
	AlwaysAxe bool
}

// In returns a Runner for a directory, with CommandTimeout.
func In(dir string) Runner { return Runner{Dir: dir, Timeout: CommandTimeout} }

// WithEnv returns a copy of r whose whole environment is env.
func (r Runner) WithEnv(env []string) Runner {
	r.Env = env
	return r
}

// Run runs a command that must succeed, and returns its standard output.
func (r Runner) Run(t testing.TB, name string, args ...string) string {
	t.Helper()
	var stdout, stderr strings.Builder
	if _, err := r.execute(t, &stdout, &stderr, name, args); err != nil {
		t.Fatalf("%s: %v\n%s%s", commandLine(name, args), err, &stdout, &stderr)
	}
	return stdout.String()
}

// RunCombined is Run, but returns standard output and standard error as a terminal shows them.
func (r Runner) RunCombined(t testing.TB, name string, args ...string) string {
	t.Helper()
	var out strings.Builder
	if _, err := r.execute(t, &out, &out, name, args); err != nil {
		t.Fatalf("%s: %v\n%s", commandLine(name, args), err, &out)
	}
	return out.String()
}

// Try runs a command that may fail. Its exit code is -1 after a signal, and so also after the timeout.
func (r Runner) Try(t testing.TB, name string, args ...string) (stdout, stderr string, code int) {
	t.Helper()
	var out, errs strings.Builder
	code, _ = r.execute(t, &out, &errs, name, args)
	return out.String(), errs.String(), code
}

// TryCombined is Try, but returns standard output and standard error as a terminal shows them.
func (r Runner) TryCombined(t testing.TB, name string, args ...string) (output string, code int) {
	t.Helper()
	var out strings.Builder
	code, _ = r.execute(t, &out, &out, name, args)
	return out.String(), code
}

// RequireBrowser ends the test, with advice, if this machine has no Chromium.
func RequireBrowser(t testing.TB) {
	t.Helper()
	In(".").Run(t, testkit.Repo("tools", "browser"))
}

// Browse runs a Node.js script that drives Chromium, and which must succeed. Its output goes to the
// test's log at once, because it can run for minutes.
func (r Runner) Browse(t *testing.T, script string, args ...string) {
	t.Helper()
	RequireBrowser(t)
	views := tier.Size(t, "views in which a page is checked", 1, 3)
	if r.Env == nil {
		r.Env = os.Environ()
	}
	r.Env = append(slices.Clip(r.Env), "VIEWS="+strconv.Itoa(views))
	if !r.AlwaysAxe && tier.Size(t, "checks of a view by axe", 0, 1) == 0 {
		r.Env = append(r.Env, "NO_AXE=1")
	}
	log := t.Output()
	if _, err := r.execute(t, log, log, "node", append([]string{script}, args...)); err != nil {
		t.Fatalf("%s: %v", script, err)
	}
}

// execute runs a command to its end. One that cannot start ends the test, so that a missing binary is
// never taken for an expected refusal.
func (r Runner) execute(t testing.TB, stdout, stderr io.Writer, name string, args []string) (code int, err error) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	cmd := r.Command(ctx, name, args...)
	cmd.Stdout, cmd.Stderr = stdout, stderr
	if r.Timeout > 0 {
		cmd.WaitDelay = 5 * time.Second // children of a killed command may keep its output open
	}
	start(t, cmd)
	if r.Timeout > 0 {
		timer := time.AfterFunc(r.Timeout, cancel)
		defer timer.Stop()
	}
	err = cmd.Wait()
	if ctx.Err() != nil {
		t.Logf("%s has not ended within %v", filepath.Base(name), r.Timeout)
	}
	return cmd.ProcessState.ExitCode(), err
}

// Command only prepares a command, for a test that needs its pipes. ctx takes the place of Timeout.
func (r Runner) Command(ctx context.Context, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, name, args...) //nolint:gosec // the test's own command
	cmd.Dir, cmd.Env = r.Dir, r.Env
	return cmd
}

func start(t testing.TB, cmd *exec.Cmd) {
	t.Helper()
	if err := cmd.Start(); err != nil {
		t.Fatalf("%v: make e2e builds and installs what the tests need", err)
	}
}

func commandLine(name string, args []string) string {
	return filepath.Base(name) + " " + strings.Join(args, " ")
}
