//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit/tier"
	"synod/tools/release/linuxpkg"
)

// TestPackages tests the packages of two versions.
func TestPackages(t *testing.T) {
	tier.Search(t, "make release-test")
	first, err := linuxpkg.Build(staged(t, "0.2.0"), linuxpkg.NoMaintainer, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	next, err := linuxpkg.Build(staged(t, "0.2.1"), linuxpkg.NoMaintainer, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Run("deb", func(t *testing.T) { testDeb(t, first[0], next[0]) })
	t.Run("lintian", func(t *testing.T) {
		// A release strips its binaries, and make build does not.
		run(t, "lintian", "--fail-on", "error", "--suppress-tags", "unstripped-binary-or-object", first[0])
	})
	t.Run("rpm", func(t *testing.T) { testRPM(t, first[1], next[1]) })
}

// contains fails unless a text has all the parts.
func contains(t *testing.T, what, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%s lacks %q:\n%s", what, part, text)
		}
	}
}

func testDeb(t *testing.T, first, next string) {
	root := debian(t)
	for to, from := range map[string]string{
		"first.deb": first, "next.deb": next, "node.json": "testdata/node.json",
		"../etc/systemd/system/scenario.service": "testdata/scenario.service",
	} {
		run(t, "cp", from, filepath.Join(root, "root", to))
	}
	// In a root where nothing runs, as when an image is made.
	out := run(t, "chroot", root, "dpkg", "-i", "/root/first.deb")
	contains(t, "installation", out, "systemctl enable --now synod-server")
	out = run(t, "chroot", root, "systemd-analyze", "verify", "--man=no", "synod-server.service", "synod-node@bank0.service", "synod-keeper@bank.service", "synod-seat@bank.service")
	if out != "" {
		t.Errorf("systemd-analyze verify: %s", out)
	}
	run(t, "chroot", root, "systemctl", "enable", "scenario")
	run(t, "chroot", root, "systemctl", "mask", "console-getty")
	for _, script := range []string{"scenario.sh", "after-boot.sh"} {
		run(t, "cp", filepath.Join("testdata", script), filepath.Join(root, "root", "scenario.sh"))
		run(t, "rm", "-f", filepath.Join(root, "root", "output"))
		boot(t, root)
		said, err := os.ReadFile(filepath.Join(root, "root", "output"))
		if err != nil || !strings.HasSuffix(string(said), "\npassed\n") {
			t.Fatalf("%s: got %v\n%s\nwant the last line to be passed", script, err, said)
		}
	}
}

// boot starts systemd in a root, and waits for its end.
func boot(t *testing.T, root string) {
	t.Helper()
	text, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		t.Fatal(err)
	}
	_, own, _ := strings.Cut(string(text), "0::")
	own, _, _ = strings.Cut(own, "\n")
	group := filepath.Join("/", own, fmt.Sprintf("synod-test-%d", os.Getpid()))
	defer run(t, "unshare", "--mount", "sh", "-ec", `mount -t cgroup2 none "$1" && find "$1$2" -depth -type d -exec rmdir {} \;`, "sh", t.TempDir(), group)
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "unshare", "--mount", "testdata/boot.sh", root, group)
	cmd.WaitDelay = 5 * time.Second
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("boot: %v\n%s", err, out)
	}
}

func testRPM(t *testing.T, first, next string) {
	root := debian(t)
	in := func(args ...string) string { return run(t, "rpm", append([]string{"--root", root}, args...)...) }
	// rpm has no record of the root's own files, such as /usr/sbin/useradd.
	contains(t, "installation", in("-i", "--nodeps", first), "systemctl enable --now synod-server")
	contains(t, "contents", in("-qlv", "synod"), "/usr/bin/synod-node", "/usr/bin/synod-ledger", "/etc/synod/server.json", "/usr/share/licenses/synod/LICENSE",
		"/usr/lib/systemd/system/synod-keeper@.service", "/var/lib/synod-keeper", "/usr/lib/systemd/system/synod-seat@.service", "/var/lib/synod-seat")
	if changed := in("-V", "--nodeps", "synod"); changed != "" {
		t.Errorf("the files differ from those of the package:\n%s", changed)
	}
	edited := filepath.Join(root, "etc", "synod", "server.json")
	data := filepath.Join(root, "var", "lib", "synod", "server")
	if err := os.MkdirAll(data, 0o700); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{edited, filepath.Join(data, "server.db")} {
		if err := os.WriteFile(name, []byte("{}\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	run(t, "ln", "-s", "/etc/passwd", filepath.Join(data, "votes.json"))
	contains(t, "upgrade", in("-U", "--nodeps", next), "/var/lib/synod/before-upgrade-")
	copied := run(t, "find", filepath.Dir(data), "-path", "*/before-upgrade-*/*", "-printf", "%y %f\n")
	if strings.TrimSpace(copied) != "l votes.json" {
		t.Errorf("the upgrade has copied %q, want only votes.json, as a link", copied)
	}
	if text, err := os.ReadFile(edited); err != nil || string(text) != "{}\n" {
		t.Errorf("the upgrade changed the configuration: %q, %v", text, err)
	}
	contains(t, "removal", in("-e", "synod"), "stay in /var/lib/synod")
	if _, err := os.Stat(filepath.Join(data, "server.db")); err != nil {
		t.Errorf("the removal deleted data: %v", err)
	}
}
