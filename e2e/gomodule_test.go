//go:build e2e

package e2e

import (
	"bufio"
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/serve"
)

// TestAppBuildsFromThePublishedModule follows docs/develop/go.md in an empty directory: an application gets Synod
// from a git address, as tools/release/gotag publishes it, is tested and built, and runs.
func TestAppBuildsFromThePublishedModule(t *testing.T) {
	tier.Search(t, "make long") // it compiles the node once more, as another module
	home := t.TempDir()
	clone, bank := filepath.Join(home, "synod"), filepath.Join(home, "bank")
	page, err := os.ReadFile(testkit.Repo("docs/develop/go.md"))
	if err != nil {
		t.Fatal(err)
	}
	address := regexp.MustCompile(`synod=(\S+)\.git@v(\S+)`).FindSubmatch(page)
	if address == nil {
		t.Fatal("the page names no git address")
	}
	// The page names the newest release, and these sources are the next one.
	module, version := string(address[1]), strings.TrimPrefix(serve.Version, "synod-")
	page = bytes.ReplaceAll(page, []byte("@v"+string(address[2])), []byte("@v"+version))

	// Git knows one repository, in a directory, and may use no network.
	config := "[user]\n\tname = Test\n\temail = test@example.com\n[protocol]\n\tallow = never\n[protocol \"file\"]\n\tallow = always\n" +
		"[url \"" + filepath.ToSlash(clone) + "\"]\n\tinsteadOf = https://" + module + ".git\n\tinsteadOf = https://" + module + "\n"
	if err := os.WriteFile(filepath.Join(home, "gitconfig"), []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	cache := strings.TrimSpace(in(".").Run(t, "go", "env", "GOMODCACHE"))
	proxies := strings.TrimSpace(in(".").Run(t, "go", "env", "GOPROXY"))
	for name, value := range map[string]string{
		"CGO_ENABLED":         "0",
		"GIT_CONFIG_GLOBAL":   filepath.Join(home, "gitconfig"),
		"GIT_CONFIG_NOSYSTEM": "1",
		"GOFLAGS":             os.Getenv("GOFLAGS") + " -trimpath -modcacherw",
		"GOWORK":              "off",
	} {
		t.Setenv(name, value)
	}

	cloneSources(t, clone)
	in(clone).Run(t, "git", "commit", "-q", "-m", "all")
	for _, dir := range []string{"internal/script/js/engine", "internal/script/webapi/built", "internal/managed/portal/dist", "internal/managed/provision/built"} {
		copyGenerated(t, clone, dir)
	}
	proxy := filepath.Join(home, "proxy")
	t.Log(harness.In(clone).Run(t, "go", "-C", "tools/release", "run", "./cmd/gotag", "-proxy", proxy, "-path", module+".git"))

	// Other modules come from this machine's cache if it has them.
	t.Setenv("GOMODCACHE", filepath.Join(home, "modules"))
	t.Setenv("GOPROXY", "file://"+filepath.ToSlash(filepath.Join(cache, "cache", "download"))+","+proxies)
	t.Setenv("GOPRIVATE", module+".git")
	t.Setenv("GOSUMDB", "off")
	t.Setenv("PATH", testkit.Repo("bin")+string(filepath.ListSeparator)+os.Getenv("PATH"))
	var blocks []string // create; test and build; run; upgrade
	for i, part := range strings.Split(string(page), "\n```") {
		if commands, ok := strings.CutPrefix(part, "sh\n"); ok && i%2 == 1 {
			blocks = append(blocks, commands)
		}
	}
	if len(blocks) != 4 {
		t.Fatalf("the page has %d blocks of commands, want 4", len(blocks))
	}
	follow := func(dir, commands string) string {
		return harness.Runner{Dir: dir}.RunCombined(t, "sh", "-exc", commands) // compiles for long, the first time
	}
	out := follow(home, blocks[0]+"\n"+blocks[1])
	serveOnce(t, bank, strings.TrimSpace(blocks[2])+" --address 127.0.0.1:0")
	follow(bank, blocks[3])
	if !regexp.MustCompile(`CCF host: synod-(?s:.*)Commit: [0-9a-f]{40}`).MatchString(out) {
		t.Errorf("the binary says %q, want the version and the commit", out)
	}

	// The directory for GOPROXY has the same module.
	t.Setenv("GOMODCACHE", filepath.Join(home, "others"))
	t.Setenv("GOPROXY", "file://"+filepath.ToSlash(proxy))
	t.Setenv("GONOPROXY", "none")
	var download struct{ Sum string }
	if err := json.Unmarshal([]byte(in(home).Run(t, "go", "mod", "download", "-json", module+".git@v"+version)), &download); err != nil {
		t.Fatal(err)
	}
	sums, err := os.ReadFile(filepath.Join(bank, "go.sum"))
	if err != nil {
		t.Fatal(err)
	}
	if want := module + ".git v" + version + " " + download.Sum + "\n"; !strings.Contains(string(sums), want) {
		t.Errorf("the directory for GOPROXY has another module than git: go.sum does not contain %q", want)
	}
}

// cloneSources makes a repository without tags. It has the sources as they are, committed or not, and no
// generated files.
func cloneSources(t *testing.T, clone string) {
	t.Helper()
	in(".").Run(t, "git", "init", "-q", clone)
	in(clone).Run(t, "git", "--git-dir=.git", "--work-tree="+testkit.Repo(), "-c", "core.compression=0", "add", "-A")
	in(clone).Run(t, "git", "checkout-index", "--all", "--index")
}

// copyGenerated gives a clone a directory with the files that make has generated.
func copyGenerated(t *testing.T, clone, dir string) {
	t.Helper()
	to := filepath.Join(clone, filepath.FromSlash(dir))
	err := os.RemoveAll(to)
	if err != nil {
		t.Fatal(err)
	}
	err = os.CopyFS(to, os.DirFS(testkit.Repo(filepath.FromSlash(dir))))
	if err != nil {
		t.Fatal(err)
	}
}

// serveOnce runs the command of a service, and interrupts it when the service is open.
func serveOnce(t *testing.T, dir, command string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sh", "-c", "exec "+command)
	cmd.Dir, cmd.Stderr = dir, os.Stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	lines := bufio.NewScanner(out)
	open := false
	for lines.Scan() {
		if strings.Contains(lines.Text(), " is open at https://") {
			open = true
			if err := cmd.Process.Signal(os.Interrupt); err != nil {
				t.Error(err)
			}
		}
	}
	if err := cmd.Wait(); err != nil || !open {
		t.Errorf("%s: %v, open: %t", command, err, open)
	}
}
