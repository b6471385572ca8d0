//go:build e2e

package logs

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
)

func TestPagePrintsWhatItShows(t *testing.T) {
	t.Parallel()
	section := harness.PageSection(t, "docs/ledger/import.md", "Import a log")
	dir := t.TempDir()
	sandbox := harness.In(dir).StartSandbox(t, append([]string{"--kind", "ledger", "--dir", filepath.Join(dir, "sb")}, harness.LocalNodes(1)...)...)
	env := append(sandbox.Env(), "SYNOD_USER="+sandbox.Users[0], "XDG_STATE_HOME="+filepath.Join(dir, "state"), "PATH="+testkit.Repo("bin")+":"+os.Getenv("PATH"))
	got := harness.In(dir).WithEnv(env).RunCombined(t, "sh", "-ec", strings.Join(harness.Commands(t, section, 4), ""))
	want := strings.Join(harness.CodeBlocks(section, "text"), "")
	if strings.TrimSpace(got) != strings.TrimSpace(want) {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}
