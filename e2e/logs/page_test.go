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
	const page = "docs/ledger/import.md"
	sections := harness.PageSection(t, page, "Import a log") + harness.PageSection(t, page, "Pack lines")
	dir := t.TempDir()
	sandbox := harness.In(dir).StartSandbox(t, append([]string{"--kind", "ledger", "--dir", filepath.Join(dir, "sb")}, harness.LocalNodes(1)...)...)
	env := append(sandbox.Env(), "SYNOD_USER="+sandbox.Users[0], "XDG_STATE_HOME="+filepath.Join(dir, "state"), "PATH="+testkit.Repo("bin")+":"+os.Getenv("PATH"))
	got := harness.In(dir).WithEnv(env).RunCombined(t, "sh", "-ec", strings.Join(harness.Commands(t, sections, 5), ""))
	want := strings.Join(harness.CodeBlocks(sections, "text"), "")
	if strings.TrimSpace(got) != strings.TrimSpace(want) {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}
