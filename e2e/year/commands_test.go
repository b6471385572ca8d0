//go:build e2e && linux

package year

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
)

// exitUndecided is the exit code of a command that has done its part, and waits for other members.
const exitUndecided = 6

// command returns synod on a person's machine. Nothing else runs synod, so no action escapes the count.
func (w *world) command(ctx context.Context, p *person, bin string, args ...string) *exec.Cmd {
	why := w.reasonFor(p, args)
	w.actions[why]++
	if why == needless {
		w.require(needlessAction, fmt.Errorf("nothing was lost, but %s has to run synod %s", p.name, strings.Join(args, " ")))
	}
	env := append(os.Environ(), "SYNOD_URL="+w.url, "SYNOD_SERVICE_CERT=", "SYNOD_POLICY=", "SYNOD_SERVER=", "SYNOD_SERVER_DATA=",
		"XDG_STATE_HOME="+filepath.Join(p.dir, "state"), "XDG_CONFIG_HOME="+filepath.Join(p.dir, "config"))
	if p == w.operator {
		env = append(env, "SYNOD_SERVER_DATA="+w.data)
	}
	return harness.Runner{Dir: p.dir, Env: env}.Command(ctx, filepath.Join(bin, "synod"), args...)
}

// run is a command whose output a person reads.
type run struct {
	person         *person
	cmd            *exec.Cmd
	stdout, stderr strings.Builder
}

func (w *world) begin(ctx context.Context, p *person, bin string, args ...string) *run {
	r := &run{person: p, cmd: w.command(ctx, p, bin, args...)}
	r.cmd.Stdout = &r.stdout
	r.cmd.Stderr = &r.stderr
	testkit.NoError(w.t, r.cmd.Start())
	return r
}

// finish waits for a command, and returns its standard output. The error has all that it has printed.
func (w *world) finish(r *run) (string, error) {
	err := r.cmd.Wait()
	report := fmt.Sprintf("%s$ synod %s: exit code %d\n%s%s", r.person.name, strings.Join(r.cmd.Args[1:], " "), r.cmd.ProcessState.ExitCode(), &r.stdout, &r.stderr)
	w.log.Print(strings.ReplaceAll(strings.TrimSpace(report), "\n", "\n\t"))
	if err != nil {
		return r.stdout.String(), fmt.Errorf("%s(%w)", report, err)
	}
	return r.stdout.String(), nil
}

func isUndecided(err error) bool {
	ended, ok := errors.AsType[*exec.ExitError](err)
	return ok && ended.ExitCode() == exitUndecided
}

func (w *world) try(p *person, args ...string) (string, error) {
	return w.tryWith(p, *binFlag, args...)
}

func (w *world) tryWith(p *person, bin string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(w.t.Context(), *patience)
	defer cancel()
	return w.finish(w.begin(ctx, p, bin, args...))
}

// must repeats a command of the operator until it succeeds, as a person would after an election or another passing fault.
func (w *world) must(args ...string) string { return w.mustWith(w.operator, *binFlag, args...) }

func (w *world) mustWith(p *person, bin string, args ...string) (stdout string) {
	w.insist(func() (err error) {
		stdout, err = w.tryWith(p, bin, args...)
		return err
	})
	return stdout
}

func (w *world) insist(try func() error) {
	var err error
	testkit.Poll(*patience, peoplePause, func() bool {
		err = try()
		return err == nil
	})
	if err != nil {
		w.t.Fatalf("%s: %v", noReturn, err)
	}
}

// printed returns the arguments of the first command in a text that matches a pattern, or nil.
func printed(text, pattern string) []string {
	match := regexp.MustCompile("synod (" + pattern + ")").FindStringSubmatch(text)
	if match == nil {
		return nil
	}
	return strings.Fields(match[1])
}

var askedFlag = regexp.MustCompile(`(--accept-loss|--accept-changes|--members) ([0-9a-f]+)\b`)

// obey runs a command. If that refuses and says how to confirm, the person does so. In honest use, that is a finding.
func (w *world) obey(p *person, args ...string) (string, error) {
	stdout, err := w.try(p, args...)
	if err == nil || isUndecided(err) {
		return stdout, err
	}
	if w.confirming && strings.Contains(err.Error(), "pass --yes") && !slices.Contains(args, "--yes") {
		return w.obey(p, append(slices.Clone(args), "--yes")...)
	}
	signing := printed(err.Error(), `trust sign --as MEMBER --accept-loss \d+`)
	if signing != nil && args[0] != "trust" {
		signing[slices.Index(signing, "MEMBER")] = p.key
		_, err = w.obey(p, append(signing, "--policy", trustFile)...)
		if err != nil {
			return "", err
		}
		return w.try(p, args...)
	}
	for _, asked := range askedFlag.FindAllStringSubmatch(err.Error(), -1) {
		if !slices.Contains(args, asked[1]) {
			return w.obey(p, append(slices.Clone(args), asked[1], asked[2])...)
		}
	}
	return stdout, err
}

const startMark = "=== start"

// start runs synod in the background. Unlike with harness.Runner.Start, all runs of a program share a log, which
// outlasts the test.
func (w *world) start(p *person, name, dir, bin string, args ...string) *exec.Cmd {
	cmd := w.command(w.t.Context(), p, bin, args...)
	cmd.Dir = dir
	cmd.Env = append(cmd.Env, "XDG_STATE_HOME="+filepath.Join(dir, name+"-state")) // a service has a user of its own
	cmd.Stdout = w.openLog(name)
	cmd.Stderr = cmd.Stdout
	testkit.Must(fmt.Fprintln(cmd.Stdout, startMark, time.Now().Format(time.TimeOnly)))
	testkit.NoError(w.t, cmd.Start())
	return cmd
}

// lastOutput returns what the newest run of a program of start has printed.
func (w *world) lastOutput(name string) string {
	output := harness.ReadText(w.t, filepath.Join(w.dir, name+".log"))
	return output[strings.LastIndex(output, startMark):]
}

func hasEnded(cmd *exec.Cmd) bool {
	var info unix.Siginfo
	err := unix.Waitid(unix.P_PID, cmd.Process.Pid, &info, unix.WEXITED|unix.WNOHANG|unix.WNOWAIT, nil)
	return err == nil && info.Signo != 0
}

// kill ends a program of start, if there is one. It must not have ended by itself; restartClients judges proxies.
func (w *world) kill(program **exec.Cmd) {
	cmd := *program
	if cmd == nil {
		return
	}
	*program = nil
	err := errors.Join(cmd.Process.Kill(), cmd.Wait())
	if cmd.ProcessState.Exited() && cmd.Args[1] != "proxy" {
		w.t.Errorf("%s had ended by itself: %v", cmd, err)
	}
}

func (w *world) openLog(name string) *os.File {
	f, err := os.OpenFile(filepath.Join(w.dir, name+".log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600) //nolint:gosec // the test's own directory
	testkit.NoError(w.t, err)
	w.t.Cleanup(func() { testkit.NoError(w.t, f.Close()) })
	return f
}
