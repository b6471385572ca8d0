package process

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"synod/internal/managed/provision/driver"
	"synod/internal/store/wholefile"
)

// The log has the same last line in each case.
func TestCauseOfAnExitComesFromTheProcess(t *testing.T) {
	t.Parallel()
	const hello = "echo '20260101 [info ] node.go:1 | Started'\n"
	for name, tc := range map[string]struct {
		script    string
		act       func(*testing.T, *Driver, driver.Node)
		why, said string
	}{
		"in order":       {script: hello + "exit 0", why: "exit code 0", said: "Started"},
		"with a failure": {script: hello + "exit 103", why: "exit code 103", said: "Started"},
		"with a reason": {
			script: "echo '20260101 [fatal] node.go:1 | address in use'\necho bye\nexit 1",
			why:    "exit code 1: address in use",
		},
		"by a panic": {
			script: hello + "echo 'panic: runtime error: index out of range [3]'\necho\necho 'goroutine 1 [running]:'\nexit 2",
			why:    "exit code 2: panic: runtime error: index out of range [3]",
		},
		"with a reason that steers terminals": {script: "printf 'panic: \\033[2J\\007gone\\n'\nexit 2", why: "exit code 2: panic:  [2J gone"},
		"killed":                              {script: standIn, act: send(syscall.SIGKILL), why: "killed by SIGKILL", said: "Started"},
		// A line that looks like a reason is none: the process was killed.
		"killed after a panic was logged": {
			script: "echo 'panic: of a script, which was caught'\n" + standIn, act: send(syscall.SIGKILL),
			why: "killed by SIGKILL", said: "Started",
		},
		"by a signal without a name here": {script: standIn, act: send(syscall.Signal(40)), why: "killed by signal 40", said: "Started"},
		"stopped by the server": {script: standIn, why: "the server stopped it", said: "Started", act: func(t *testing.T, d *Driver, n driver.Node) {
			if err := d.Stop(t.Context(), "net-1", n.Ordinal, true); err != nil {
				t.Fatal(err)
			}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := newTestDriver(t, t.TempDir())
			began := time.Now()
			n := start(t, d, spec(t, tc.script))
			if tc.act != nil {
				tc.act(t, d, await(t, d, n.Ordinal, listens))
			}
			n = await(t, d, n.Ordinal, func(n driver.Node) bool { return !n.Alive && !n.EndedAt.IsZero() })
			if n.Why != tc.why || n.Said != tc.said {
				t.Errorf("%q, said %q", n.Why, n.Said)
			}
			if n.EndedAt.Before(began.Add(-time.Second)) || n.EndedAt.After(time.Now().Add(time.Second)) {
				t.Errorf("it ended at %v", n.EndedAt)
			}
		})
	}
}

func send(s syscall.Signal) func(*testing.T, *Driver, driver.Node) {
	return func(t *testing.T, _ *Driver, n driver.Node) {
		if err := syscall.Kill(n.PID, s); err != nil {
			t.Fatal(err)
		}
	}
}

// An exit without a record is reported as unknown.
func TestExitIsRecordedWhileNoServerRuns(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := spec(t, "echo 'panic: with a reason'\n"+standIn)
	for range 3 {
		cmd := exec.Command("/proc/self/exe", startOnly, dir, s.Release.Args[0])
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("got %v: %s, want success", err, out)
		}
	}
	d := newTestDriver(t, dir)
	note := func(ordinal int) (file string, p found) {
		t.Helper()
		await(t, d, ordinal, listens)
		file = filepath.Join(d.home("net-1", ordinal), "process.json")
		if !(&look{}).json(file, &p) || p.Parent == nil {
			t.Fatalf("got %+v, want a record with the parent process", p)
		}
		return file, p
	}
	kill := func(pid int, signals ...syscall.Signal) {
		t.Helper()
		for _, s := range signals {
			if err := syscall.Kill(pid, s); err != nil {
				t.Fatal(err)
			}
		}
	}
	_, p := note(0)
	kill(p.Parent.PID, syscall.SIGHUP, syscall.SIGINT, syscall.SIGTERM, syscall.SIGQUIT) // as a terminal or a service manager may
	kill(p.PID, syscall.SIGKILL)
	if n := await(t, d, 0, ended); n.Why != "killed by SIGKILL" || n.Said != "Started" || n.EndedAt.IsZero() {
		t.Errorf("got %+v, want SIGKILL, the log line Started and a time", n)
	}

	// As release 0.1.0 has started it, or with its parent killed.
	for ordinal, tc := range map[int]struct {
		change    func(*found)
		why, said string
	}{
		1: {func(p *found) { p.Boot, p.Parent = "", nil }, "the cause is unknown", "panic: with a reason"},
		2: {func(p *found) { p.Boot = "another" }, "the machine was switched off or restarted while it ran", "Started"},
	} {
		file, p := note(ordinal)
		kill(p.Parent.PID, syscall.SIGKILL)
		kill(p.PID, syscall.SIGKILL)
		tc.change(&p)
		if err := wholefile.WriteJSON(file, p); err != nil {
			t.Fatal(err)
		}
		if n := await(t, d, ordinal, ended); n.Why != tc.why || n.Said != tc.said || !n.EndedAt.IsZero() {
			t.Errorf("got %+v, want the case's cause and log line, and no time", n)
		}
	}
}

// After a reboot, another process may have both the PID and the start time of a node's parent.
func TestProcessWithAReusedPIDIsLeftAlone(t *testing.T) {
	t.Parallel()
	d := newTestDriver(t, t.TempDir())
	n := start(t, d, spec(t, "exit 0"))
	await(t, d, n.Ordinal, ended)
	other := exec.Command("/bin/sleep", "60")
	if err := other.Start(); err != nil {
		t.Fatal(err)
	}
	killed := make(chan error, 1)
	go func() { killed <- other.Wait() }()
	l := &look{}
	p := found{PID: 1, Boot: "another", Parent: &found{PID: other.Process.Pid}}
	p.Parent.Began, _ = l.beginOf(p.Parent.PID)
	if err := wholefile.WriteJSON(filepath.Join(d.home("net-1", n.Ordinal), "process.json"), p); err != nil {
		t.Fatal(err)
	}
	if err := d.Stop(t.Context(), "net-1", n.Ordinal, true); err != nil {
		t.Error(err)
	}
	if !l.runs(*p.Parent) {
		t.Error("it was ended")
	}
	if err := other.Process.Kill(); err != nil {
		t.Error(err)
	}
	<-killed //nolint:errcheck,gosec // the test only waits for the end
}

func TestMemoryLimitIsNamedOnlyAfterAnOOMKill(t *testing.T) {
	t.Parallel()
	l := Limits{Cgroup: t.TempDir()}
	if err := os.Mkdir(l.dir("net-1", 0), 0o700); err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]bool{"": false, "low 0\noom 3\noom_kill 0\n": false, "oom 3\noom_kill 1\noom_group_kill 0\n": true} {
		if err := os.WriteFile(filepath.Join(l.dir("net-1", 0), "memory.events"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := l.outOfMemory("NET-1", 0); got != want {
			t.Errorf("%q: got %v, want the opposite", text, got)
		}
	}
	if (Limits{}).outOfMemory("net-1", 0) {
		t.Error("without limits")
	}
}

func TestNodeGetsItsArgumentsUnchanged(t *testing.T) {
	t.Parallel()
	d := newTestDriver(t, filepath.Join(t.TempDir(), `a 'b' "$c"`))
	s := spec(t, standIn)
	s.Release.Args = append(s.Release.Args, "it's", "$HOME `x`", "")
	n := start(t, d, s)
	await(t, d, n.Ordinal, listens)
	text, err := os.ReadFile(filepath.Join(d.home("net-1", n.Ordinal), "args"))
	if want := "it's $HOME `x`  --config " + configFile(d.home("net-1", n.Ordinal)) + " --log-level info\n"; err != nil || string(text) != want {
		t.Errorf("got %q, %v, want the arguments unchanged", text, errors.Join(err))
	}
}
