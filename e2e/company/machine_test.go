//go:build e2e && linux

package company

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
)

const patience = 2 * time.Minute

func TestMain(m *testing.M) { harness.Isolate(m) }

// machine is a server, or a person's computer.
type machine struct {
	harness.Machine
	t       *testing.T
	profile string // commands that precede each script
}

// newMachine makes a machine that shows the end of its files *.log if the test fails.
func newMachine(t *testing.T, disk string) *machine {
	t.Helper()
	m := &machine{t: t, Machine: harness.NewMachine(t, filepath.Base(disk), disk)}
	m.profile = "set -o pipefail\nPATH=" + filepath.Dir(harness.Bin("synod")) + ":$PATH\n"
	t.Cleanup(func() {
		m.Kill(t)
		if !t.Failed() {
			return
		}
		logs, _ := filepath.Glob(m.path("*.log")) // the pattern is valid
		for _, log := range logs {
			t.Logf("%s: %s:\n%s", m.Netns, filepath.Base(log), harness.Tail(harness.ReadText(t, log), 40))
		}
	})
	return m
}

func (m *machine) path(name string) string { return filepath.Join(m.Disk, name) }

func (m *machine) read(name string) string {
	text, _ := os.ReadFile(m.path(name)) // a log is empty until its program has started
	return string(text)
}

func (m *machine) write(name, text string) {
	m.t.Helper()
	testkit.NoError(m.t, os.WriteFile(m.path(name), []byte(text), 0o600))
}

// send copies files to another machine, as by e-mail.
func (m *machine) send(to *machine, names ...string) {
	m.t.Helper()
	for _, name := range names {
		to.write(name, harness.ReadText(m.t, m.path(name)))
	}
}

// run runs commands that must succeed, and returns what a terminal would show.
func (m *machine) run(script string) string {
	m.t.Helper()
	return m.exits(0, script)
}

func (m *machine) exits(want int, script string) string {
	m.t.Helper()
	began := time.Now()
	out, code := m.Try(m.t, m.profile+script)
	m.t.Logf("%s, %.1fs: $ %s\n%s", m.Netns, time.Since(began).Seconds(), script, harness.Tail(out, 40))
	if code != want {
		m.t.Fatalf("got exit code %d, want %d", code, want)
	}
	return out
}

// repeat runs a command until its output matches a pattern, whatever its exit code.
func (m *machine) repeat(script, pattern string) {
	m.t.Helper()
	wanted := regexp.MustCompile(pattern)
	testkit.Retry(m.t, patience, func() error {
		out, _ := m.Try(m.t, m.profile+script)
		if !wanted.MatchString(out) {
			return fmt.Errorf("%s: %s: got this, want a match of %s:\n%s", m.Netns, script, pattern, out)
		}
		return nil
	})
}

// start runs a command in the background. Its output goes to the file NAME.log.
func (m *machine) start(name, command string) {
	m.t.Helper()
	m.write(name+".log", "")
	m.run("(" + command + " && code=0 || code=$?; echo \"exit code $code\") >> " + name + ".log 2>&1 &")
}

// await waits until NAME.log matches a pattern, and returns the match. It ends the test if the command ends before.
func (m *machine) await(name, pattern string) string {
	m.t.Helper()
	wanted, ended := regexp.MustCompile(pattern), regexp.MustCompile(`exit code \d+\n$`)
	var log string
	testkit.Eventually(m.t, patience, pattern+" in "+name+".log of "+m.Netns, func() bool {
		log = m.read(name + ".log")
		return wanted.MatchString(log) || ended.MatchString(log)
	})
	return find(m.t, log, pattern)
}

// find returns the first match of a pattern, or of its group if it has one.
func find(t *testing.T, text, pattern string) string {
	t.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if match == nil {
		t.Fatalf("got this, want a match of %s:\n%s", pattern, text)
	}
	return match[len(match)-1]
}

// page is a chapter of the manual, by its path below docs.
type page string

func (p page) text(t *testing.T) string {
	t.Helper()
	return harness.ReadText(t, testkit.Repo("docs", string(p)))
}

// shows returns a command that the page must have. changes are pairs of a text, and what the reader types in its place.
func (p page) shows(t *testing.T, command string, changes ...string) string {
	t.Helper()
	if !strings.Contains(p.text(t), command) {
		t.Fatalf("docs/%s does not show %q", p, command)
	}
	return strings.NewReplacer(changes...).Replace(command)
}

// block returns the page's only block that is in a language, and has a text.
func (p page) block(t *testing.T, language, text string) string {
	t.Helper()
	blocks := harness.CodeBlocks(p.text(t), language)
	blocks = slices.DeleteFunc(blocks, func(block string) bool { return !strings.Contains(block, text) })
	if len(blocks) != 1 {
		t.Fatalf("docs/%s has %d blocks of %s with %q, want 1", p, len(blocks), language, text)
	}
	return blocks[0]
}
