//go:build e2e

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit/tier"
	"synod/tools/release/image"
	"synod/tools/release/stage"
)

// user runs the binaries in the images.
const user = 65532

// engine is a containerd of the test's own.
type engine struct {
	t      *testing.T
	socket string
}

// newEngine starts containerd. It ends with the test.
func newEngine(t *testing.T) engine {
	t.Helper()
	dir, err := os.MkdirTemp("", "ctr") //nolint:usetesting // the path of a socket is short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	e := engine{t: t, socket: filepath.Join(dir, "sock")}
	config := fmt.Sprintf(`version = 2
root = %q
state = %q
disabled_plugins = ["io.containerd.grpc.v1.cri"]
[grpc]
  address = %q
`, filepath.Join(dir, "root"), filepath.Join(dir, "state"), e.socket)
	if err := os.WriteFile(filepath.Join(dir, "config.toml"), []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	log, err := os.Create(filepath.Join(dir, "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	cmd := exec.Command("containerd", "--config", filepath.Join(dir, "config.toml")) //nolint:noctx // the cleanup ends it
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Signal(os.Interrupt)
		_ = cmd.Wait()
	})
	e.wait("containerd responds", func() bool {
		return exec.CommandContext(t.Context(), "ctr", "--address", e.socket, "version").Run() == nil
	})
	return e
}

func (e engine) ctr(args ...string) string {
	e.t.Helper()
	return run(e.t, "ctr", append([]string{"--address", e.socket}, args...)...)
}

func (e engine) wait(what string, is func() bool) {
	e.t.Helper()
	deadline, tick := time.After(time.Minute), time.NewTicker(50*time.Millisecond)
	defer tick.Stop()
	for !is() {
		select {
		case <-deadline:
			e.t.Fatalf("timeout: %s", what)
		case <-tick.C:
		}
	}
}

// start runs an image with a read-only root, and one directory to write to. It returns the
// number of its first process. An empty command is that of the image.
func (e engine) start(ref, name, data, command string, options ...string) string {
	e.t.Helper()
	if err := os.Chown(data, user, user); err != nil {
		e.t.Fatal(err)
	}
	args := append([]string{"run", "--detach", "--read-only", "--mount", "type=bind,src=" + data + ",dst=/var/lib/synod,options=rbind:rw"}, options...)
	e.ctr(slices.Concat(args, []string{ref, name}, strings.Fields(command))...)
	e.t.Cleanup(func() { // the context of the test has ended
		for _, args := range [][]string{{"task", "kill", "--signal", "SIGKILL", "--all", name}, {"task", "delete", "--force", name}, {"container", "delete", name}} {
			ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
			_ = exec.CommandContext(ctx, "ctr", append([]string{"--address", e.socket}, args...)...).Run() // it may be gone
			cancel()
		}
	})
	for line := range strings.Lines(e.ctr("task", "list")) {
		if fields := strings.Fields(line); fields[0] == name {
			return fields[1]
		}
	}
	e.t.Fatalf("container %s does not run", name)
	return ""
}

// get asks a container, in its network, where only loopback exists.
func (e engine) get(pid, authority, url string) string {
	e.t.Helper()
	var out []byte
	e.wait(url+" responds", func() (ok bool) {
		var err error
		out, err = exec.CommandContext(e.t.Context(), "nsenter", "--target", pid, "--net", "curl", "-sSf", "--cacert", authority, url).Output()
		return err == nil
	})
	return string(out)
}

// synod runs a command in the server's container.
func (e engine) synod(line string) string {
	e.t.Helper()
	args := strings.Fields(line)
	return e.ctr(append([]string{"task", "exec", "--exec-id", args[0] + "-" + args[1], "server", "/usr/bin/synod"}, args...)...)
}

// testKeeper runs a keeper in a container that has only the keeper's directory and the server's network. The keeper
// must open the service after the loss of its node.
func (e engine) testKeeper(server, data, url string) {
	e.t.Helper()
	e.synod("keeper setup --as dev/member0 --dir keeper --policy dev/trust.json --host operator --wait 0s --interval 1s --url " + url)
	e.start("localhost/synod:0.2.0", "keeper", filepath.Join(data, "keeper"), "/usr/bin/synod keeper run --dir /var/lib/synod",
		"--with-ns", "network:/proc/"+server+"/ns/net")
	node, err := os.ReadFile(filepath.Join(data, "networks", "dev", "nodes", "0", "node.pid"))
	if err != nil {
		e.t.Fatal(err)
	}
	run(e.t, "nsenter", "--target", server, "--pid", "sh", "-c", `kill -KILL "$1"`, "sh", string(node))
	e.get(server, filepath.Join(data, "networks", "dev", "nodes", "1", "service_cert.pem"), url+"/node/ready/app")
}

func TestImages(t *testing.T) {
	tier.Search(t, "make release-test")
	own, other := staged(t, "0.2.0"), staged(t, "0.2.0")
	if other.Arch = "arm64"; own.Arch == other.Arch {
		other.Arch = "amd64"
	}
	made, err := image.Build([]stage.Stage{own, other}, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	e := newEngine(t)
	for _, archive := range made {
		e.ctr("image", "import", archive)
	}
	t.Run("synod", func(t *testing.T) {
		e, data := engine{t, e.socket}, t.TempDir()
		pid := e.start("localhost/synod:0.2.0", "server", data, "")
		contains(t, "portal", e.get(pid, filepath.Join(data, "ca.pem"), "https://127.0.0.1:8400/portal/"), "<title>")
		// Its own binaries are enough to run a network.
		out := e.synod("network up dev")
		url := regexp.MustCompile(`dev is open at (https://127\.0\.0\.1:\d+)`).FindStringSubmatch(out)
		if url == nil {
			t.Fatalf("got %s, want the address of an open network", out)
		}
		e.testKeeper(pid, data, url[1])
	})
	for _, name := range []string{"synod-node", "synod-ledger"} {
		t.Run(name, func(t *testing.T) {
			e, data, config := engine{t, e.socket}, t.TempDir(), t.TempDir()
			text, err := os.ReadFile("testdata/node.json")
			if err != nil {
				t.Fatal(err)
			}
			text = []byte(strings.NewReplacer("/etc/synod/nodes/", "/etc/synod/", ":443", ":8000").Replace(string(text)))
			if err := os.WriteFile(filepath.Join(config, "node.json"), text, 0o600); err != nil {
				t.Fatal(err)
			}
			run(t, "sh", "-c", `cd "$1" && "$2" member keygen --name member0 --enc-key && chown -R "$3" .`, "sh", config, repo(t, "bin", "synod"), fmt.Sprint(user))
			pid := e.start("localhost/"+name+":0.2.0", name, data, "", "--mount", "type=bind,src="+config+",dst=/etc/synod,options=rbind:ro")
			var network struct {
				Status string `json:"service_status"`
			}
			response := e.get(pid, filepath.Join(data, "service_cert.pem"), "https://127.0.0.1:8000/node/network")
			if err := json.Unmarshal([]byte(response), &network); err != nil || network.Status != "Opening" {
				t.Errorf("got %s (%v) from the node, want its network", response, err)
			}
		})
	}
}
