//go:build e2e

package clients

import (
	"encoding/base64"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// These end a string or run code in one of the languages, unless they are quoted.
const (
	awkwardHeader = "'\"\\ $(echo x) `echo y` ${z} %s"
	awkwardBody   = "-@" + awkwardHeader + "\r\n\\n\t\u202e\u2028é😀"
)

// TestPortalSnippets runs the code that the portal's panel Connect shows.
func TestPortalSnippets(t *testing.T) {
	t.Parallel()
	must(t, ".", repo(t, "tools", "browser"))
	dir, synod := t.TempDir(), repo(t, "bin", "synod")
	portal, data := startManaged(t)
	var network struct {
		URL    string `json:"url"`
		Cert   string `json:"service_cert"`
		Member string `json:"member"`
	}
	check(t, json.Unmarshal([]byte(must(t, dir, synod, "network", "up", "echo", "--data", data, "-o", "json")), &network))
	key := object{"kty": "RSA", "kid": "1", "e": "AQAB", "n": base64.RawURLEncoding.EncodeToString(issuerKey(t).N.Bytes())}
	must(t, dir, synod, "user", "keygen", "--name", "user0")
	for _, args := range [][]string{
		{"app", "deploy", echoApp(t)},
		{"user", "add", "user0_cert.pem"},
		{"jwt", "add", issuer, "--jwks", writeJSON(t, filepath.Join(dir, "keys.json"), object{"keys": []any{key}})},
	} {
		must(t, dir, synod, append(args, "--as", network.Member, "--url", network.URL, "--service-cert", network.Cert)...)
	}
	var shown struct{ Virtual, Confidential map[string]string }
	check(t, json.Unmarshal([]byte(must(t, ".", "node", "snippets.mjs", portal, "echo", dir)), &shown))
	record := []string{"attest", "policy", network.URL, "--service-cert", network.Cert, "--out"}
	must(t, dir, synod, append(record, "policy.json")...)
	must(t, dir, synod, append(record, "other.json", "--constitution", "default")...)

	for _, language := range append([]string{"curl"}, languages...) {
		t.Run(language, func(t *testing.T) {
			s := newSnippet(t, language, shown.Virtual[language], dir)
			s.prints(t, echo{Policy: "user_cert", Path: "/app/notes/it's", Note: awkwardHeader, Body: awkwardBody})
			s.put(t, "service_cert.pem", filepath.Join(dir, "user0_cert.pem"))
			s.refuses(t, "certificate")

			s = newSnippet(t, language, shown.Confidential[language], dir)
			s.put(t, "policy.json", filepath.Join(dir, "policy.json"))
			s.prints(t, echo{Policy: "jwt", Path: "/app/who"})
			s.put(t, "policy.json", filepath.Join(dir, "other.json"))
			s.refuses(t, "constitution")
		})
	}
}

// startManaged runs a managed service until the test ends. It returns an address that signs in, and its directory.
func startManaged(t *testing.T) (portal, data string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), repo(t, "bin", "synod"), "server", "--temp", "--listen", "127.0.0.1:0", "-o", "json")
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // ends its nodes too
	cmd.WaitDelay = time.Minute
	out, err := cmd.StdoutPipe()
	check(t, err)
	check(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // always reports the cancellation
	var info struct{ Portal, Data string }
	check(t, json.NewDecoder(out).Decode(&info))
	return info.Portal, info.Data
}

// echo is the response of testdata/echo.
type echo struct{ Policy, Path, Note, Body string }

// echoApp returns a copy of testdata/echo, with an app.json whose examples are awkward.
func echoApp(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	check(t, os.CopyFS(dir, os.DirFS(filepath.Join("testdata", "echo"))))
	endpoint := func(policy, mode string, openapi object) object {
		return object{
			"js_module": "app.js", "js_function": "echo", "forwarding_required": "always",
			"authn_policies": []string{policy}, "mode": mode, "openapi": openapi,
		}
	}
	writeJSON(t, filepath.Join(dir, "app.json"), object{"endpoints": object{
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
	for _, name := range []string{"service_cert.pem", "user0_cert.pem", "user0_privk.pem"} {
		s.put(t, name, filepath.Join(files, name))
	}
	save := func(name string) string {
		file := filepath.Join(installed(t, language), "snippet", name)
		check(t, os.MkdirAll(filepath.Dir(file), 0o700))
		check(t, os.WriteFile(file, []byte(text), 0o600))
		return file
	}
	switch language {
	case "go":
		s.command = []string{filepath.Join(s.dir, "main")}
		must(t, installed(t, language), "go", "build", "-o", s.command[0], save("main.go"))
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
	check(t, os.WriteFile(filepath.Join(s.dir, name), readFile(t, from), 0o600))
}

// cmd returns the program's command, without the state of an earlier run.
func (s snippet) cmd(t *testing.T) *exec.Cmd {
	t.Helper()
	check(t, os.RemoveAll(filepath.Join(s.dir, "state.json")))
	cmd := exec.CommandContext(t.Context(), s.command[0], s.command[1:]...)
	cmd.Dir = s.dir
	cmd.Env = append(os.Environ(), "TOKEN="+token(t, "alice"), "XDG_CACHE_HOME="+filepath.Join(home, "cache"),
		"PATH="+repo(t, "bin")+string(filepath.ListSeparator)+os.Getenv("PATH"))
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
