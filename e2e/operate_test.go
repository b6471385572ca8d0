//go:build e2e

package e2e

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// blocks returns the blocks of commands of a page.
func blocks(t *testing.T, page string, least int) []string {
	t.Helper()
	text, err := os.ReadFile(repo(t, page))
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	for _, b := range regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(string(text), -1) {
		all = append(all, b[1])
	}
	if len(all) < least {
		t.Fatalf("%s has %d blocks of commands, want at least %d", page, len(all), least)
	}
	return all
}

// typed runs what a page says to type. It returns the directory of the commands, and what they
// say.
func typed(t *testing.T, page string, least int) (dir, out string) {
	t.Helper()
	return typeIn(t, blocks(t, page, least))
}

// typeIn runs blocks of commands, one after the other in one shell and a directory of their own.
func typeIn(t *testing.T, blocks []string) (dir, out string) {
	t.Helper()
	script := "set -eu\ntrap 'kill $(jobs -p) 2>/dev/null || true; wait' EXIT\n" +
		"export PATH=" + repo(t, "bin") + ":$PATH CONSTITUTIONS=" + repo(t, "constitutions") + "\n"
	for _, b := range blocks {
		script += "echo \"# $(date +%T)\"\n" + b
	}
	// The page's ports may be taken on this machine.
	free, held := map[string]string{}, []net.Listener{}
	script = regexp.MustCompile(`127\.0\.0\.1:8\d{3}`).ReplaceAllStringFunc(script, func(address string) string {
		if free[address] == "" {
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			free[address] = l.Addr().String()
			held = append(held, l)
		}
		return free[address]
	})
	for _, l := range held {
		l.Close()
	}
	dir = t.TempDir()
	out, errs, code := run(t, dir, "bash", "-c", script)
	logs, err := filepath.Glob(dir + "/*/node.log")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range append(logs, dir+"/node.log") {
		log, err := os.ReadFile(file)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			t.Error(err)
		}
		if strings.Contains(string(log), "[fatal]") || code != 0 {
			t.Errorf("%s: got this log, want exit code 0 and no fatal line:\n%s", file, log)
		}
	}
	if code != 0 {
		t.Fatalf("exit code %d\n%s\n%s", code, out, errs)
	}
	return dir, out
}

// TestNodesPageCommandsRun types what docs/operate/nodes.md says: three nodes from their
// configurations, one more, each of them replaced, one of them dead, certificates
// renewed.
func TestNodesPageCommandsRun(t *testing.T) {
	dir, out := typed(t, "docs/operate/nodes.md", 10)
	for i := range 8 {
		if _, err := os.Stat(fmt.Sprintf("%s/node%d/node.log", dir, i)); err != nil {
			t.Error(err)
		}
	}
	for _, want := range []string{`"service_status":"Open"`, `"leadership_state":"Leader"`, "true# ", ".committed"} {
		if !strings.Contains(out, want) {
			t.Errorf("the page's commands do not say %q:\n%s", want, out)
		}
	}
}

// TestRehearsalCommandsRun types the rehearsal of docs/operate/disaster-recovery.md: a sandbox that is killed
// comes back with its user.
func TestRehearsalCommandsRun(t *testing.T) {
	dir, out := typeIn(t, append([]string{onlyPrograms("curl")}, blocks(t, "docs/operate/disaster-recovery.md", 9)...))
	user := must(t, dir, "sh", "-c", "openssl x509 -in user1_cert.pem -outform DER | sha256sum | cut -c1-64")
	for _, want := range []string{
		"next: start the other nodes", "the service waits for recovery shares by proposal", "1/1 recovery shares successfully submitted",
		"next: nothing: the service is open", strings.TrimSpace(user),
	} {
		if !strings.Contains(out, want) {
			t.Errorf("the page's commands do not say %q:\n%s", want, out)
		}
	}
}

// onlyPrograms returns commands that leave only Synod, some POSIX utilities and the named programs on the PATH,
// so that a guide fails if it needs a program that it does not name.
func onlyPrograms(names string) string {
	return `mkdir .path
for program in awk cat cp date grep mkdir sleep ` + names + `; do ln -s "$(command -v $program)" .path/; done
export PATH=$(dirname "$(command -v synod)"):$PWD/.path XDG_STATE_HOME=$PWD/.state
`
}

// TestManagedGuidesRun types each guide to the managed service in an empty directory.
func TestManagedGuidesRun(t *testing.T) {
	// Nodes outlive their server, so a guide that fails halfway would leave them running.
	const cleanUp = `trap 'for name in bank audit audit2; do synod network delete $name --yes || true; done' ERR
`
	for _, guide := range []struct {
		page, programs string
		want           []string
		lost           string
	}{
		{page: "managed-service", programs: "jq", want: []string{"(Opening)", "is active", "Primary  Ok", "bank: deleted"}},
		{page: "backup", want: []string{"verified: ", "served by a recovered node", "keeping the last 7"}},
		{
			page: "restore", programs: "jq", lost: "after the backup",
			want: []string{"(Recovering)", "subledger:0        before the backup", "verified: entry"},
		},
		{page: "recover-network", programs: "jq", want: []string{"(QuorumLost)", "(Recovering)", "before the outage"}},
	} {
		t.Run(guide.page, func(t *testing.T) {
			commands := blocks(t, "docs/operate/"+guide.page+".md", 4)
			_, out := typeIn(t, append([]string{onlyPrograms(guide.programs), cleanUp}, commands...))
			for _, want := range guide.want {
				if !strings.Contains(out, want) {
					t.Errorf("the page's commands do not say %q:\n%s", want, out)
				}
			}
			if guide.lost != "" && strings.Contains(out, guide.lost) {
				t.Errorf("got the entry %q, which the page says is lost:\n%s", guide.lost, out)
			}
		})
	}
}
