//go:build e2e

package packages

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"synod/client"
	"synod/e2e/harness"
	"synod/internal/lab/testkit"
)

// service is a sandbox with one member.
type service struct {
	harness.Sandbox
	client *client.Client
}

func start(t testing.TB) *service {
	t.Helper()
	s := &service{Sandbox: harness.In(".").StartSandbox(t, "--members", "1", "--dir", t.TempDir(), "--address", "127.0.0.1:0")}
	s.client = testkit.Must(client.Dial(s.URL, client.WithServiceCertificate(testkit.Must(os.ReadFile(s.ServiceCert))), client.WithTimeout(2*time.Minute)))
	t.Cleanup(s.client.Close)
	s.setOptions(t, true)
	return s
}

// setOptions chooses whether exceptions have details, which a default node hides. It also raises the time
// limit, which counts wall time: these tests compare values, and must not depend on the machine's load.
func (s *service) setOptions(t testing.TB, details bool) {
	t.Helper()
	action := client.Action{Name: "set_js_runtime_options", Args: map[string]any{
		"max_heap_bytes": 100 << 20, "max_stack_bytes": 1 << 20, "max_execution_time_ms": 60_000,
		"log_exception_details": details, "return_exception_details": details,
	}}
	proposal := filepath.Join(t.TempDir(), "options.json")
	testkit.NoError(t, os.WriteFile(proposal, testkit.Must(client.ProposalBody(action)), 0o600))
	out, err := s.govern(t, "proposal", "create", proposal, "--vote")
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}

// application writes files into a directory that has the pinned packages.
func application(t testing.TB, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	packages := testkit.Must(filepath.Abs("testdata/node_modules"))
	if _, err := os.Stat(packages); err != nil {
		t.Fatalf("%v: run npm --prefix e2e/packages/testdata ci", err)
	}
	files["package.json"] = `{"type":"module"}`
	testkit.NoError(t, os.Symlink(packages, filepath.Join(dir, "node_modules")))
	testkit.NoError(t, os.Mkdir(filepath.Join(dir, "src"), 0o700))
	for name, text := range files {
		testkit.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	return dir
}

// govern runs a command of synod as the member, and returns its standard error.
func (s *service) govern(t testing.TB, args ...string) (string, error) {
	t.Helper()
	args = append(args, "--url", s.URL, "--service-cert", s.ServiceCert, "--as", s.Members[0])
	_, stderr, code := harness.Runner{Env: append(os.Environ(), "XDG_STATE_HOME="+s.Dir)}.Try(t, harness.Bin("synod"), args...)
	if code != 0 {
		return stderr, fmt.Errorf("exit code %d", code)
	}
	return stderr, nil
}

// deploy returns what synod app deploy prints on standard error. It replaces an application with other tables.
func (s *service) deploy(t testing.TB, dir string) (string, error) {
	t.Helper()
	return s.govern(t, "app", "deploy", dir, "--yes")
}

func (s *service) mustDeploy(t testing.TB, files map[string]string) {
	t.Helper()
	said, err := s.deploy(t, application(t, files))
	if err != nil {
		t.Fatalf("deploy: %v\n%s", err, said)
	}
}

// call returns the response, whatever its status. A body is sent as JSON.
func (s *service) call(t testing.TB, method, path, body string) *client.Response {
	t.Helper()
	resp, err := s.client.Do(t.Context(), client.Request{Method: method, Path: path, Body: []byte(body), Header: http.Header{"Content-Type": {"application/json"}}})
	if resp == nil {
		t.Fatalf("%s %s: %v", method, path, err)
	}
	return resp
}

// responds fails unless the deployed program responds with this body.
func (s *service) responds(t testing.TB, want string) {
	t.Helper()
	got := s.call(t, "GET", "/app/run", "")
	if string(got.Body) != want {
		t.Errorf("got %d %s, want %s", got.Status, got.Body, want)
	}
}
