//go:build e2e

package packages

import (
	"bytes"
	"encoding/json"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"synod/client"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

var binary = must(filepath.Abs("../../bin/synod"))

// service is a sandbox with one member.
type service struct {
	URL         string
	ServiceCert string `json:"service_cert"`
	dir         string
	client      *client.Client
}

func start(t testing.TB) *service {
	t.Helper()
	s := &service{dir: t.TempDir()}
	cmd := exec.CommandContext(t.Context(), binary, "sandbox", "-o", "json", "--members", "1", "--dir", s.dir, "--address", "127.0.0.1:0")
	cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(os.Interrupt) }, time.Minute
	out := must(cmd.StdoutPipe())
	if err := cmd.Start(); err != nil {
		t.Fatalf("%v: run make build first", err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // always reports the cancellation
	if err := json.NewDecoder(out).Decode(s); err != nil {
		t.Fatalf("synod sandbox did not start: %v", err)
	}
	s.client = must(client.Dial(s.URL, client.WithServiceCertificate(must(os.ReadFile(s.ServiceCert))), client.WithTimeout(2*time.Minute)))
	t.Cleanup(s.client.Close)
	return s
}

// application writes files into a directory that has the pinned packages.
func application(t testing.TB, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	packages := must(filepath.Abs("testdata/node_modules"))
	if _, err := os.Stat(packages); err != nil {
		t.Fatalf("%v: run npm --prefix e2e/packages/testdata ci", err)
	}
	files["package.json"] = `{"type":"module"}`
	must(0, os.Symlink(packages, filepath.Join(dir, "node_modules")))
	must(0, os.Mkdir(filepath.Join(dir, "src"), 0o700))
	for name, text := range files {
		must(0, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	return dir
}

// deploy returns what synod app deploy prints on standard error.
func (s *service) deploy(t testing.TB, dir string) (string, error) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), binary, "app", "deploy", dir, "--url", s.URL, "--service-cert", s.ServiceCert, "--as", filepath.Join(s.dir, "member0"))
	var said bytes.Buffer
	cmd.Stderr, cmd.Env = &said, append(os.Environ(), "XDG_STATE_HOME="+s.dir)
	err := cmd.Run()
	return said.String(), err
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
