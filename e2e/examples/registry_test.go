//go:build e2e

package examples

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

// withPyscitt installs pyscitt, and returns the directory with its binaries.
func withPyscitt(t *testing.T) string {
	t.Helper()
	harness.In(".").Run(t, testkit.Repo("tools", "python", "setup"), "e2e/examples/registry-requirements.txt", ".cache/pyscitt")
	return testkit.Repo(".cache", "pyscitt", "bin")
}

func TestRegistrySources(t *testing.T) { checkSources(t, "registry") }

// TestRegistry fills a register with pyscitt's client, and then reads and writes it in the browser.
func TestRegistry(t *testing.T) {
	tier.Search(t, "make long") // CI has TestRegistrySources
	t.Parallel()
	python := filepath.Join(withPyscitt(t), "python")
	s := start(t, "registry")
	t.Log(harness.In(s.Dir).WithEnv(s.env()).Run(t, python, "-B", testkit.Repo("e2e", "examples", "registry.py"), exampleDir(t, "registry")))
	s.runScript(t, "registry.mjs", python, exampleDir(t, "registry"))
}

// TestRegistryPage types the commands of the manual, and then recovers their service.
func TestRegistryPage(t *testing.T) {
	tier.Search(t, "make long") // CI has TestRegistrySources
	bin := withPyscitt(t)
	page, err := os.ReadFile(testkit.Repo("examples/registry/README.md"))
	if err != nil {
		t.Fatal(err)
	}
	pins, err := os.ReadFile("registry-requirements.txt")
	if err != nil {
		t.Fatal(err)
	}
	blocks := regexp.MustCompile("(?s)```(sh)?\n(.*?)```").FindAllStringSubmatch(string(page), -1)
	script := "set -e; exec 2>&1; " + harness.StopJobs
	wanted := []string{"PolicyFailed: Members have not admitted the issuer", "Statement is transparent: 1.0.receipt.cose"}
	for _, block := range blocks[1:] { // the first is the diagram
		pin := regexp.MustCompile(`pip install (\S+)`).FindStringSubmatch(block[2])
		switch {
		case block[1] == "":
			wanted = append(wanted, block[2])
		case pin == nil:
			script += block[2]
		case !strings.Contains(string(pins), pin[1]+"\n"):
			t.Errorf("the page installs %s, but the test has another version", pin[1])
		}
	}
	script = strings.NewReplacer(
		"https://127.0.0.1:8000", `$(grep -om1 'https://[0-9.]*:[0-9]*' sandbox.log)`,
		"127.0.0.1:8000", "127.0.0.1:0",
	).Replace(script) + ". " + shellWord(testkit.Repo("e2e", "examples", "registry-recovery.sh"))
	path := strings.Join([]string{bin, testkit.Repo("bin"), os.Getenv("PATH")}, string(filepath.ListSeparator))
	out := harness.In(t.TempDir()).WithEnv(append(os.Environ(), "PATH="+path)).Run(t, "bash", "-c", script)
	for _, want := range append(wanted, "The recovered register has passed.") {
		if !strings.Contains(out, want) {
			t.Errorf("the output lacks %q:\n%s", want, out)
		}
	}
}

func shellWord(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }
