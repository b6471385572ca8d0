//go:build e2e

package examples

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// commandTime limits one command, also a whole test in the browser.
const commandTime = 10 * time.Minute

// repo returns an absolute path in the repository.
func repo(t testing.TB, path ...string) string {
	t.Helper()
	root, err := filepath.Abs(filepath.Join("..", ".."))
	if err != nil {
		t.Fatal(err)
	}
	return filepath.Join(append([]string{root}, path...)...)
}

// directory returns the directory of an example. name can also be an absolute path.
func exampleDir(t testing.TB, name string) string {
	t.Helper()
	if filepath.IsAbs(name) {
		return name
	}
	return repo(t, "examples", name)
}

// must runs a binary in dir and returns its standard output. The binary must succeed.
func must(t testing.TB, dir, binary string, args ...string) string {
	t.Helper()
	return mustWith(t, nil, dir, binary, args...)
}

func mustWith(t testing.TB, env []string, dir, binary string, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), commandTime)
	defer cancel()
	var out, errs bytes.Buffer
	cmd := exec.CommandContext(ctx, binary, args...)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = dir, env, &out, &errs
	cmd.WaitDelay = 5 * time.Second // its children may keep its output open
	if err := cmd.Run(); err != nil {
		t.Fatalf("%s %s: %v\n%s%s", filepath.Base(binary), strings.Join(args, " "), err, &out, &errs)
	}
	return out.String()
}

// checkSources checks the types of an example, runs its unit tests and lints its constitution.
func checkSources(t *testing.T, name string) {
	t.Helper()
	dir, tsc, synod := exampleDir(t, name), repo(t, "examples", "node_modules", ".bin", "tsc"), repo(t, "bin", "synod")
	must(t, dir, tsc, "-p", ".")
	must(t, dir, tsc, "-p", "web")
	must(t, dir, synod, "app", "test", ".")
	must(t, dir, synod, "constitution", "lint", "default", "--actions", "constitution")
}

// service is a running sandbox. Members and Users are the beginnings of the names of their
// files, which end with _cert.pem and _privk.pem.
type service struct {
	URL         string   `json:"url"`
	Dir         string   `json:"dir"`
	ServiceCert string   `json:"service_cert"`
	Members     []string `json:"members"`
	Users       []string `json:"users"`
	bin         string
}

// start runs a sandbox with an example and its actions, until the test ends.
func start(t *testing.T, name string, flags ...string) *service {
	t.Helper()
	s := &service{bin: repo(t, "bin")}
	dir := exampleDir(t, name)
	background(t, s, nil, append([]string{
		"sandbox", "--app", dir, "--actions", filepath.Join(dir, "constitution"), "--dir", filepath.Join(t.TempDir(), "sandbox"), "--address", "127.0.0.1:0",
	}, flags...)...)
	return s
}

// background runs a command of synod until the test ends. It reads the JSON that the command
// prints at its start into info.
func background(t *testing.T, info any, env []string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), repo(t, "bin", "synod"), append(args, "-o", "json")...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // ends its nodes too
	cmd.WaitDelay = time.Minute
	var errs bytes.Buffer
	cmd.Env, cmd.Stderr = env, &errs
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatalf("%v: run make build first", err)
	}
	t.Cleanup(func() {
		_ = cmd.Wait() // always reports the cancellation
		if t.Failed() {
			t.Logf("synod %s:\n%s", args[0], &errs)
		}
	})
	if err := json.NewDecoder(out).Decode(info); err != nil {
		t.Fatalf("synod %s did not start: %v", args[0], err)
	}
}

// env returns an environment in which synod is on the path, and knows the service.
func (s *service) env() []string {
	return append(os.Environ(), "SYNOD_URL="+s.URL, "SYNOD_SERVICE_CERT="+s.ServiceCert,
		"PATH="+s.bin+string(filepath.ListSeparator)+os.Getenv("PATH"))
}

// synod runs a command for the service and returns its output. The command must succeed.
func (s *service) synod(t testing.TB, args ...string) string {
	t.Helper()
	return mustWith(t, s.env(), s.Dir, filepath.Join(s.bin, "synod"), args...)
}

// govern runs a command as all members.
func (s *service) govern(t testing.TB, args ...string) string {
	t.Helper()
	for _, member := range s.Members {
		args = append(args, "--as", member)
	}
	return s.synod(t, args...)
}

// propose has the members accept one action.
func (s *service) propose(t testing.TB, action string, args any) {
	t.Helper()
	text, err := json.Marshal(map[string]any{"actions": []any{map[string]any{"name": action, "args": args}}})
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "proposal.json")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	s.govern(t, "proposal", "create", file, "--vote")
}

type reply struct {
	Status int
	Header http.Header
	Body   []byte
}

// call sends a request with the certificate of user, or with none if user is "". It waits
// for commit. headers has names and values in turn.
func (s *service) call(t testing.TB, user, method, path string, body []byte, headers ...string) reply {
	t.Helper()
	pem, err := os.ReadFile(s.ServiceCert)
	if err != nil {
		t.Fatal(err)
	}
	config := &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS13}
	config.RootCAs.AppendCertsFromPEM(pem)
	if user != "" {
		pair, err := tls.LoadX509KeyPair(user+"_cert.pem", user+"_privk.pem")
		if err != nil {
			t.Fatal(err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	req, err := http.NewRequestWithContext(t.Context(), method, s.URL+path, bytes.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("x-synod-wait", "committed")
	for i := 0; i+1 < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	resp, err := (&http.Client{Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}}).Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	content, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return reply{Status: resp.StatusCode, Header: resp.Header, Body: content}
}

// runScript runs a script of this directory with Node.js. harness.mjs gives it the service and Chromium.
func (s *service) runScript(t *testing.T, script string, args ...string) {
	t.Helper()
	must(t, ".", repo(t, "tools", "browser"))
	info, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	t.Log(mustWith(t, append(s.env(), "TEST_SERVICE="+string(info)), ".", "node", append([]string{script}, args...)...))
}
