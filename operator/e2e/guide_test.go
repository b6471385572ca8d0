//go:build e2e

package e2e

import (
	"context"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-containerregistry/pkg/registry"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/operator/cluster"
)

const guidePage = "docs/operate/kubernetes.md"

// The guide's commands lead from a clone to the first write. The cluster has no images, and pulls them from a registry.
func TestGuideLeadsToTheFirstWrite(t *testing.T) {
	tier.Search(t, "make kubernetes")
	own, err := cluster.Start(t.Context(), cluster.Options{Logs: testkit.Repo(".cache/kubernetes/logs-guide")})
	testkit.NoError(t, err)
	t.Cleanup(func() { testkit.NoError(t, own.Stop()) })
	s := fixtureOn(t, own)
	s.logOperatorsOnFailure()
	blocks := func(section string, least int) []string {
		return harness.Commands(t, harness.PageSection(t, guidePage, section), least)
	}

	// The guide's command writes a chart for this test's registry. Later tests need the one for the archives.
	file := testkit.Repo(".cache/images/synod-chart.tgz")
	packed := testkit.Must(os.ReadFile(file))
	t.Cleanup(func() { testkit.NoError(t, os.WriteFile(file, packed, 0o600)) })

	// The compiler needs this machine's network. All later commands run in that of the cluster.
	build, install, _ := strings.Cut(blocks("Install", 1)[0], "\n")
	words := strings.Fields(strings.Replace(build, "registry.example.com", s.registry(), 1))
	cmd := exec.CommandContext(t.Context(), words[0], words[1:]...) //nolint:gosec // the guide's command
	cmd.Dir = testkit.Repo()
	config := t.TempDir()
	testkit.NoError(t, os.WriteFile(filepath.Join(config, "config.json"), []byte("{}"), 0o600))
	cmd.Env = append(os.Environ(), "DOCKER_CONFIG="+config)
	out, err := cmd.CombinedOutput()
	chart := regexp.MustCompile(`(oci://\S+):(\S+)\n`).FindStringSubmatch(string(out))
	if err != nil || chart == nil {
		t.Fatalf("%s: got %v\n%swant the chart's address", build, err, out)
	}
	s.helm("template", chart[1], "--version", chart[2], "--plain-http")

	create := blocks("Create a network", 2)
	const forwarded = "curl --silent --insecure --retry 30 --retry-delay 1 --retry-connrefused https://127.0.0.1:8000/node/version\n" // the reader sees "Forwarding from"
	ledger := create[0] + forwarded + create[1]
	s.follow(install, ledger+blocks("Check what the cluster has founded", 1)[0]+"synod entry list --as member0 | grep hello\n")

	s.kubectl("delete", "snet/bank", "--namespace=default")
	application := strings.NewReplacer("kind: ledger", "application: sample", "synod entry", "# synod entry").Replace(ledger)
	path, _, _ := strings.Cut(install, "\n")
	s.follow(path+"\n", "kubectl synod disks delete bank --yes\n"+application+blocks("Choose what it runs", 1)[0])
}

// registry starts a registry, and returns the address that it has on this computer and on each machine.
func (s fixture) registry() string {
	s.t.Helper()
	handler := registry.New(registry.Logger(log.New(io.Discard, "", 0)))
	local := httptest.NewServer(handler)
	s.t.Cleanup(local.Close)
	address := local.Listener.Addr().String()
	for _, listener := range testkit.Must(s.ListenOnMachines(address)) {
		server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: handler, ReadHeaderTimeout: time.Minute}}
		server.Start()
		s.t.Cleanup(server.Close)
	}
	return address
}

// follow runs commands in one shell: the first ones in the clone, and the others in a new directory.
func (s fixture) follow(inClone, elsewhere string) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), 3*s.waitTimeout)
	defer cancel()
	home := s.t.TempDir()
	script := harness.StopJobs + "PATH=" + filepath.Dir(testkit.Must(exec.LookPath(helmBinary()))) + ":$PATH\n" + inClone + "cd\n" + elsewhere
	cmd := s.Command(ctx, "bash", "-euxc", script)
	cmd.Dir, cmd.WaitDelay = testkit.Repo(), time.Second
	cmd.Env = append(cmd.Env, "HOME="+home, "XDG_STATE_HOME="+home, "XDG_CONFIG_HOME="+home)
	out, err := cmd.CombinedOutput()
	s.t.Logf("%s", out)
	testkit.NoError(s.t, err)
}
