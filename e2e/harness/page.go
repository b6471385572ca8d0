package harness

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/ports"
)

// pageTimeout limits all commands of a page together.
const pageTimeout = 2 * time.Minute

// StopJobs is a line for bash that ends a script's background jobs with the script.
const StopJobs = "trap 'kill $(jobs -p) 2>/dev/null || true; wait' EXIT\n"

// CodeBlocks returns the blocks of one language in a Markdown text.
func CodeBlocks(markdown, language string) []string {
	var blocks []string
	for _, match := range regexp.MustCompile("(?s)```"+language+"\n(.*?)```").FindAllStringSubmatch(markdown, -1) {
		blocks = append(blocks, match[1])
	}
	return blocks
}

// PageSection returns the text below a heading of the second level. page is a path in the repository.
func PageSection(t testing.TB, page, heading string) string {
	t.Helper()
	_, rest, found := strings.Cut(ReadText(t, testkit.Repo(page)), "\n## "+heading+"\n")
	if !found {
		t.Fatalf("%s has no section %q", page, heading)
	}
	section, _, _ := strings.Cut(rest, "\n## ")
	return section
}

// Commands returns the blocks of commands in a Markdown text. It wants a least number of them, so that a
// test does not pass because the text has lost its commands.
func Commands(t testing.TB, markdown string, least int) []string {
	t.Helper()
	blocks := CodeBlocks(markdown, "sh")
	if len(blocks) < least {
		t.Fatalf("got %d blocks of commands in %.40q, want at least %d", len(blocks), markdown, least)
	}
	return blocks
}

// PageCommands is Commands for a page, given by its path in the repository.
func PageCommands(t testing.TB, page string, least int) []string {
	t.Helper()
	return Commands(t, ReadText(t, testkit.Repo(page)), least)
}

// RunPage is RunBlocks for all of PageCommands.
func RunPage(t testing.TB, page string, least int) (dir, stdout string) {
	t.Helper()
	return RunBlocks(t, PageCommands(t, page, least))
}

// RunBlocks runs blocks of commands as a reader would: in one shell, in a new directory, with bin on the
// path. Each command must succeed, and no node may log a fatal error.
func RunBlocks(t testing.TB, blocks []string) (dir, stdout string) {
	t.Helper()
	script := "set -eu\n" + StopJobs +
		"export PATH=" + testkit.Repo("bin") + ":$PATH CONSTITUTIONS=" + testkit.Repo("constitutions") + "\n"
	for _, block := range blocks {
		script += "echo \"# $(date +%T)\"\n" + block
	}
	dir = t.TempDir()
	stdout, stderr, code := Runner{Dir: dir, Timeout: pageTimeout}.Try(t, "bash", "-c", withFreePorts(t, script))
	logs, err := filepath.Glob(dir + "/*/node.log")
	testkit.NoError(t, err)
	for _, file := range append(logs, dir+"/node.log") {
		log, err := os.ReadFile(file) //nolint:gosec // the test's own file
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			t.Error(err)
		}
		if strings.Contains(string(log), "[fatal]") || code != 0 {
			t.Errorf("%s: got this log, want exit code 0 and no fatal line:\n%s", file, log)
		}
	}
	if code != 0 {
		t.Fatalf("exit code %d\n%s\n%s", code, stdout, stderr)
	}
	return dir, stdout
}

// serverStart matches the beginning of "synod server" without a subcommand.
var serverStart = regexp.MustCompile(`(?m)^synod server [^a-z]`)

// withFreePorts replaces the local addresses that pages use, because they may be taken on this machine.
// A server gets its own ports also where the page relies on the defaults.
func withFreePorts(t testing.TB, script string) string {
	t.Helper()
	script = serverStart.ReplaceAllStringFunc(script, func(line string) string {
		flags := " --listen 127.0.0.1:0 --config " + Runner{}.configWithPorts(t, nil)
		return strings.Replace(line, " server", " server"+flags, 1)
	})
	free := map[string]string{}
	return regexp.MustCompile(`127\.0\.0\.1:8\d{3}`).ReplaceAllStringFunc(script, func(address string) string {
		if free[address] == "" {
			free[address] = ports.Address(t)
		}
		return free[address]
	})
}

// NginxHTTP returns what nginx makes of a page's file for conf.d, without the directories of the system.
func NginxHTTP(config string) string {
	settings := "access_log off;"
	for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		settings += " " + kind + "_temp_path " + kind + ";"
	}
	return "http {\n" + settings + "\n" + config + "}\n"
}
