//go:build e2e

package clients

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/trust/evidence"
)

// These end a string or run code in one of the languages, unless they are quoted.
const (
	awkwardHeader = "'\"\\ $(echo x) `echo y` ${z} %s"
	awkwardBody   = "-@" + awkwardHeader + "\r\n\\n\t\u202e\u2028é😀"
)

// TestPortalSnippets runs the code that the portal's panel Connect shows.
func TestPortalSnippets(t *testing.T) {
	t.Parallel()
	harness.RequireBrowser(t)
	dir, synod := t.TempDir(), harness.Bin("synod")
	server := harness.StartTempServer(t, synod)
	var network struct {
		URL    string `json:"url"`
		Cert   string `json:"service_cert"`
		Member string `json:"member"`
	}
	testkit.NoError(t, json.Unmarshal([]byte(harness.In(dir).Run(t, synod, "network", "up", "echo", "--data", server.Data, "-o", "json")), &network))
	harness.In(dir).Run(t, synod, "user", "keygen", "--name", "user0")
	for _, args := range [][]string{
		{"app", "deploy", echoApp(t)},
		{"user", "add", "user0_cert.pem"},
		{"jwt", "add", harness.Issuer, "--audience", "echo", "--jwks", harness.WriteJSON(t, filepath.Join(dir, "keys.json"), harness.IssuerKeys())},
	} {
		harness.In(dir).Run(t, synod, append(args, "--as", network.Member, "--url", network.URL, "--service-cert", network.Cert)...)
	}
	record := []string{"attest", "policy", network.URL, "--service-cert", network.Cert, "--out"}
	harness.In(dir).Run(t, synod, append(record, "policy.json")...)
	harness.In(dir).Run(t, synod, append(record, "other.json", "--constitution", "default")...)
	var shown struct{ Virtual, Confidential map[string]string }
	testkit.NoError(t, json.Unmarshal([]byte(harness.In(".").Run(t, "node", "snippets.mjs", server.Portal, "echo", dir)), &shown))

	for _, language := range append([]string{"curl"}, languages...) {
		t.Run(language, func(t *testing.T) {
			s := newSnippet(t, language, shown.Virtual[language], dir)
			s.prints(t, echo{Policy: "user_cert", Path: "/app/notes/it's", Note: awkwardHeader, Body: awkwardBody})
			s.swapCertificate(t, filepath.Join(dir, "user0_cert.pem"))
			s.refuses(t, "certificate")

			s = newSnippet(t, language, shown.Confidential[language], dir)
			s.put(t, "policy.json", filepath.Join(dir, "policy.json"))
			s.put(t, "trust-with-code.json", filepath.Join(dir, "trust-policy.json"))
			s.prints(t, echo{Policy: "jwt", Path: "/app/who"})
			s.put(t, "policy.json", filepath.Join(dir, "other.json"))
			s.put(t, "trust-with-code.json", filepath.Join(dir, "trust-other.json"))
			s.refuses(t, "constitution")
		})
	}
}

// echo is the response of testdata/echo.
type echo struct{ Policy, Path, Note, Body string }

// echoApp returns a copy of testdata/echo, with an app.json whose examples are awkward.
func echoApp(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	testkit.NoError(t, os.CopyFS(dir, os.DirFS(filepath.Join("testdata", "echo"))))
	endpoint := func(policy, mode string, openapi object) object {
		return object{
			"js_module": "app.js", "js_function": "echo", "forwarding_required": "always",
			"authn_policies": []string{policy}, "mode": mode, "openapi": openapi,
		}
	}
	harness.WriteJSON(t, filepath.Join(dir, "app.json"), object{"endpoints": object{
		"/who": object{"get": endpoint("jwt", "readonly", object{})},
		"/notes/{id}": object{"put": endpoint("user_cert", "readwrite", object{
			"parameters": []object{
				{"name": "id", "in": "path", "example": "it's"},
				{"name": "x-note", "in": "header", "required": true, "example": awkwardHeader},
			},
			"requestBody": object{"content": object{"text/plain": object{"example": awkwardBody}}},
		})},
	}})
	return dir
}

// snippet is a program, and the directory in which it runs.
type snippet struct {
	command []string
	dir     string
}

// newSnippet saves a program where its client is installed. files has the certificates and the user's key.
func newSnippet(t *testing.T, language, text, files string) snippet {
	t.Helper()
	s := snippet{command: []string{"sh", "-c", text}, dir: t.TempDir()}
	for _, name := range []string{"service_cert.pem", "trust.json", "user0_cert.pem", "user0_privk.pem"} {
		s.put(t, name, filepath.Join(files, name))
	}
	save := func(name string) string {
		file := filepath.Join(installed(t, language), "snippet", name)
		testkit.NoError(t, os.MkdirAll(filepath.Dir(file), 0o700))
		testkit.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		return file
	}
	switch language {
	case "go":
		s.command = []string{filepath.Join(s.dir, "main")}
		harness.In(installed(t, language)).Run(t, "go", "build", "-o", s.command[0], save("main.go"))
	case "typescript":
		s.command = []string{"node", save("main.mjs")}
	case "python":
		s.command = []string{filepath.Join(installed(t, language), "venv", "bin", "python"), save("main.py")}
	}
	return s
}

// put gives the program a copy of a file.
func (s snippet) put(t *testing.T, name, from string) {
	t.Helper()
	testkit.NoError(t, os.WriteFile(filepath.Join(s.dir, name), readFile(t, from), 0o600))
}

// swapCertificate puts another certificate in the place of the service's: curl reads the PEM file, clients the trust file.
func (s snippet) swapCertificate(t *testing.T, from string) {
	t.Helper()
	s.put(t, "service_cert.pem", from)
	name := filepath.Join(s.dir, "trust.json")
	file, err := evidence.ParsePolicy(readFile(t, name))
	testkit.NoError(t, err)
	file.Consortium.ServiceCertificate = string(readFile(t, from))
	harness.WriteJSON(t, name, file)
}

// cmd returns the program's command, without the state of an earlier run.
func (s snippet) cmd(t *testing.T) *exec.Cmd {
	t.Helper()
	testkit.NoError(t, os.RemoveAll(filepath.Join(s.dir, "state.json")))
	cmd := exec.CommandContext(t.Context(), s.command[0], s.command[1:]...)
	cmd.Dir = s.dir
	cmd.Env = append(os.Environ(), "TOKEN="+harness.Token(t, object{"sub": "alice", "aud": "echo"}), compiledVerifier,
		"PATH="+testkit.Repo("bin")+string(filepath.ListSeparator)+os.Getenv("PATH"))
	return cmd
}

func (s snippet) prints(t *testing.T, want echo) {
	t.Helper()
	var errs strings.Builder
	cmd := s.cmd(t)
	cmd.Stderr = &errs
	out, err := cmd.Output()
	_, body, _ := strings.Cut(string(out), "{")
	var got echo
	if err != nil || json.Unmarshal([]byte("{"+body), &got) != nil || got != want {
		t.Errorf("%q: %v\n%s%s\nwant %q", s.command, err, out, &errs, want)
	}
}

func (s snippet) refuses(t *testing.T, reason string) {
	t.Helper()
	if out, err := s.cmd(t).CombinedOutput(); err == nil || !strings.Contains(string(out), reason) {
		t.Errorf("%q: %v\n%s\nwant a refusal of the %s", s.command, err, out, reason)
	}
}
