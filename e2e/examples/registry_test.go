//go:build e2e

package examples

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// withPyscitt installs pyscitt, and returns the folder with its programs.
func withPyscitt(t *testing.T) string {
	t.Helper()
	python := strings.TrimSpace(must(t, ".", repo(t, "tools", "python", "find")))
	if exec.CommandContext(t.Context(), python, "-c", "import sys; sys.exit(sys.version_info < (3, 12))").Run() != nil {
		t.Skipf("pyscitt needs Python 3.12 or newer, and %s is older", python)
	}
	must(t, ".", repo(t, "tools", "python", "setup"), "e2e/examples/registry-requirements.txt", ".cache/pyscitt")
	return repo(t, ".cache", "pyscitt", "bin")
}

func TestRegistrySources(t *testing.T) { checkSources(t, "registry") }

// TestRegistry fills a register with pyscitt's client, and then reads and writes it in the browser.
func TestRegistry(t *testing.T) {
	python := filepath.Join(withPyscitt(t), "python")
	s := start(t, "registry")
	t.Log(mustWith(t, s.env(), s.Dir, python, "-B", repo(t, "e2e", "examples", "registry.py"), folder(t, "registry")))
	s.story(t, "registry.mjs", python, folder(t, "registry"))
}
