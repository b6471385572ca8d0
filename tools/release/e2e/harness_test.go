//go:build e2e

// Package e2e installs the packages of a release in a clean Debian, and runs its images.
//
// The tests need root, and what tools/needs installs. Everything listens in network
// namespaces of its own that have only loopback.
package e2e

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"synod/tools/release/stage"
)

// TestMain runs the tests as root.
func TestMain(m *testing.M) {
	if os.Geteuid() == 0 {
		os.Exit(m.Run())
	}
	cmd := exec.Command("sudo", append([]string{"-n", "--preserve-env=PATH,SYNOD_TIER"}, os.Args...)...) //nolint:noctx // go test ends it
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	err := cmd.Run()
	if err != nil {
		fmt.Fprintln(os.Stderr, "these tests need root, directly or by sudo without a password:", err)
		os.Exit(1)
	}
}

// repo is an absolute path in the repository.
func repo(t *testing.T, path ...string) string {
	t.Helper()
	root, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	return filepath.Join(append([]string{root}, path...)...)
}

// run runs a command to its end, and returns what it printed.
func run(t *testing.T, name string, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	var out bytes.Buffer
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Stdout, cmd.Stderr = &out, &out
	cmd.WaitDelay = 5 * time.Second
	if err := cmd.Run(); err != nil {
		t.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, &out)
	}
	return out.String()
}

// staged makes a stage of the binaries that `make build` has made.
func staged(t *testing.T, version string) stage.Stage {
	t.Helper()
	dir := t.TempDir()
	for from, to := range map[string]string{
		"bin/synod": "bin/synod", "bin/synod-node": "bin/synod-node", "bin/synod-ledger": "bin/synod-ledger",
		"constitutions/default": "share/constitutions/default", "LICENSE": "share/doc/LICENSE",
	} {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, to)), 0o755); err != nil { //nolint:gosec // the test's own directory
			t.Fatal(err)
		}
		run(t, "cp", "-r", repo(t, from), filepath.Join(dir, to))
	}
	return stage.Stage{Dir: dir, OS: "linux", Arch: runtime.GOARCH, Version: version, Commit: strings.Repeat("0", 40), Time: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)}
}

// debian unpacks a minimal Debian with systemd and curl, and returns its directory. The
// packages come from the archives that this machine uses. The first use takes a minute,
// mostly of waiting for the disk; the result is kept in .cache.
func debian(t *testing.T) string {
	t.Helper()
	archive := repo(t, ".cache", "release", "debian.tar")
	if _, err := os.Stat(archive); errors.Is(err, os.ErrNotExist) {
		if err := os.MkdirAll(filepath.Dir(archive), 0o755); err != nil { //nolint:gosec // the test's own directory
			t.Fatal(err)
		}
		run(t, "apt-get", "update", "-qq") // the sources are listed from its result
		sources := run(t, "apt-get", "indextargets", "--format", "deb $(REPO_URI) $(CODENAME) $(COMPONENT)", "Created-By: Packages", strings.TrimSpace(run(t, "sed", "-n", "s/^Vendor: /Origin: /p", "/etc/dpkg/origins/default")))
		list := filepath.Join(t.TempDir(), "sources.list")
		if err := os.WriteFile(list, []byte(sources), 0o600); err != nil {
			t.Fatal(err)
		}
		run(t, "mmdebstrap", "--mode=root", "--variant=apt", "--include=systemd,curl,procps,passwd", "--dpkgopt=force-unsafe-io", "--format=tar", "", archive+".new", list)
		if err := os.Rename(archive+".new", archive); err != nil {
			t.Fatal(err)
		}
	}
	root := t.TempDir()
	run(t, "tar", "--numeric-owner", "-C", root, "-xf", archive)
	return root
}
