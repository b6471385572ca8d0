//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit/tier"
)

// TestNodesPageCommandsRun types what docs/operate/nodes.md says: three nodes from their
// configurations, one more, each of them replaced, one of them dead, certificates
// renewed.
func TestNodesPageCommandsRun(t *testing.T) {
	tier.Search(t, "make long") // in CI, TestAttestationCommandsRun starts the service of this page, and replaces its nodes
	t.Parallel()
	dir, out := harness.RunPage(t, "docs/operate/nodes.md", 10)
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
	t.Parallel()
	commands := harness.PageCommands(t, "docs/operate/disaster-recovery.md", 14)
	ownNodes := commands[endOfServer(commands):]
	dir, out := harness.RunBlocks(t, append([]string{onlyPrograms("curl")}, ownNodes...))
	user := in(dir).Run(t, "sh", "-c", "openssl x509 -in user1_cert.pem -outform DER | sha256sum | cut -c1-64")
	for _, want := range []string{
		"next: start the other nodes", "votes are missing from member0, member1, member2", "needs nothing more from you",
		"next: nothing: the service is open", "succession: 2 signatures of 2 needed", strings.TrimSpace(user),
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

// endOfServer returns the number of blocks up to and with the one that stops a guide's managed server.
func endOfServer(blocks []string) int {
	return 1 + slices.IndexFunc(blocks, func(block string) bool { return strings.Contains(block, "kill $server") })
}

// TestManagedGuidesRun types each guide to the managed service in an empty directory.
func TestManagedGuidesRun(t *testing.T) {
	t.Parallel()
	// Nodes outlive their server, so a guide that fails halfway would leave them running.
	const cleanUp = `trap 'for name in bank audit audit2; do synod network delete $name --yes || true; done' ERR
`
	for _, guide := range []struct {
		page, programs string
		want           []string
		lost           string
	}{
		{
			page: "managed-service.md", programs: "jq",
			want: []string{"(Opening)", "is active", "Primary  Ok", "for one use", "group:ops is operator", "consistent: ", "bank: deleted"},
		},
		{
			page: "backup.md", programs: "jq", lost: "after the backup",
			want: []string{"served by a recovered node", "keeping the last 7", "needs nothing more from you", "subledger:0        before the backup", "verified: entry"},
		},
		{page: "disaster-recovery.md", programs: "jq", want: []string{"(QuorumLost)", "needs nothing more from you", "before the outage"}},
	} {
		t.Run(guide.page, func(t *testing.T) {
			t.Parallel()
			commands := harness.PageCommands(t, "docs/operate/"+guide.page, 4)
			// The variants after the end of the server need a bucket, another machine, a cluster or other nodes.
			if guide.page != "managed-service.md" {
				commands = commands[:endOfServer(commands)]
			}
			_, out := harness.RunBlocks(t, append([]string{onlyPrograms(guide.programs), cleanUp}, commands...))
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
