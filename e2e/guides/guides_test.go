//go:build e2e

package guides

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
)

// baseTools are on every Linux machine, so a page need not ask for them.
var baseTools = []string{"cat", "cp", "cut", "date", "grep", "head", "sed", "sleep", "tee"}

func TestGuidesPrintWhatTheyShow(t *testing.T) {
	t.Parallel()
	for _, guide := range []struct {
		page    string
		needs   []string // the programs that the page asks for, besides Synod
		network string   // the managed network that it creates, if any
	}{
		{page: "docs/start/first-application.md", needs: []string{"curl"}},
		{page: "docs/start/tutorial.md", needs: []string{"curl"}, network: "notes"},
		{page: "examples/invoices/README.md", needs: []string{"curl"}},
		{page: "docs/develop/workloads.md", needs: []string{"curl", "jq", "openssl", "node"}},
		{page: "docs/govern/vote.md"},
		{page: "docs/govern/audit.md"},
		{page: "docs/govern/keys.md", needs: []string{"mkdir", "jq", "softhsm2-util", "pkcs11-tool"}, network: "bank"},
		{page: "docs/govern/charter.md", network: "joint"},
		{page: "docs/ledger/start.md", network: "audit"},
	} {
		t.Run(filepath.Base(guide.page), func(t *testing.T) {
			t.Parallel()
			page := harness.ReadText(t, testkit.Repo(guide.page))
			introduction, _, _ := strings.Cut(page, "\n## ")
			for _, program := range guide.needs {
				if !strings.Contains(introduction, program) {
					t.Errorf("the page's introduction does not ask for %s", program)
				}
			}
			follow(t, harness.Steps(page), guide.needs, guide.network)
		})
	}
}

func TestTutorialReliesOnItsContext(t *testing.T) {
	page := harness.ReadText(t, testkit.Repo("docs/start/tutorial.md"))
	_, later, found := strings.Cut(page, "\n## 2. ")
	if !found {
		t.Fatal("the tutorial has no second step")
	}
	for text, unwanted := range map[string]string{
		page:  `\b(sed|awk|cut|jq)\b|identity history|SYNOD_`,
		later: `--(url|server|service-cert|policy|cacert|cert|key)\b|--as \S*[/.]|_privk`,
	} {
		commands := strings.Join(harness.CodeBlocks(text, "sh"), "")
		used := regexp.MustCompile(unwanted).FindAllString(commands, -1)
		if commands == "" || len(used) > 0 {
			t.Errorf("got %q in these commands, want none:\n%s", used, commands)
		}
	}
}

// TestReadmePrintsWhatItShows follows the transcript under "Try it", and the instructions around it.
func TestReadmePrintsWhatItShows(t *testing.T) {
	t.Parallel()
	transcript := strings.Join(harness.CodeBlocks(harness.ReadText(t, testkit.Repo("README.md")), "console"), "")
	var steps []harness.Step
	for _, part := range strings.Split("\n"+transcript, "\n$ ")[1:] {
		command, shown, _ := strings.Cut(part, "\n")
		switch {
		case strings.HasPrefix(command, "synod network up"): // the reader pastes the line with export
			command += ` | tee up.txt; eval "$(grep '^  export ' up.txt)"`
		case strings.HasPrefix(shown, "synod: "): // an error
			command = "if " + command + "; then exit 1; fi"
		}
		steps = append(steps, harness.Step{Commands: command + "\n", Shown: shown})
	}
	follow(t, append(steps, harness.Step{Commands: "synod network delete audit --yes\nkill %1\n"}), nil, "audit")
}

// follow runs the steps in one shell, whose PATH has only Synod, baseTools and needs.
func follow(t *testing.T, steps []harness.Step, needs []string, network string) {
	t.Helper()
	if !slices.ContainsFunc(steps, func(s harness.Step) bool { return s.Shown != "" }) {
		t.Fatal("the page shows no command with its output")
	}
	tools := t.TempDir()
	for _, name := range slices.Concat(baseTools, needs) {
		path, err := exec.LookPath(name)
		testkit.NoError(t, err)
		testkit.NoError(t, os.Symlink(path, filepath.Join(tools, name)))
	}
	blocks := []string{"exec 2>&1\nset -o pipefail\nexport PATH=" + testkit.Repo("bin") + ":" + tools + " SYNOD_CONTEXT= XDG_STATE_HOME=" + t.TempDir() + " XDG_CONFIG_HOME=" + t.TempDir() + "\n"}
	if network != "" {
		// Nodes outlive their server, so a failure must delete the network too.
		blocks = append(blocks, "trap '[ $? = 0 ] || synod network delete "+network+" --yes || true; kill $(jobs -p) 2>/dev/null || true; wait' EXIT\n")
	}
	const separator = "==next-step=="
	for _, s := range steps {
		blocks = append(blocks, "echo "+separator+"\n"+s.Commands)
	}
	_, out := harness.RunBlocks(t, blocks)
	printed := strings.Split(out, separator)[1:]
	if len(printed) != len(steps) {
		t.Fatalf("%d steps have run, want %d", len(printed), len(steps))
	}
	for i, s := range steps {
		if line := harness.MissingLine(s.Shown, printed[i]); line != "" {
			t.Errorf("%sdoes not print %q at its place:%s", s.Commands, line, printed[i])
		}
	}
}
