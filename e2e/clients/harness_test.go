//go:build e2e

package clients

import (
	"bytes"
	"context"
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"synod/client"
)

// commandTime limits one command. An installation may have to compile.
const commandTime = 10 * time.Minute

type object = map[string]any

// home is the directory, outside the checkout, into which the clients are installed.
var home string

func TestMain(m *testing.M) {
	var err error
	if home, err = os.MkdirTemp("", "synod-clients-"); err != nil {
		panic(err)
	}
	defer func() { _ = os.RemoveAll(home) }()
	m.Run()
}

// repo returns an absolute path in the repository.
func repo(t testing.TB, path ...string) string {
	t.Helper()
	root, err := filepath.Abs(filepath.Join("..", ".."))
	check(t, err)
	return filepath.Join(append([]string{root}, path...)...)
}

// check ends the test at an error.
func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// readFile returns the content of a file.
func readFile(t testing.TB, name string) []byte {
	t.Helper()
	content, err := os.ReadFile(name)
	check(t, err)
	return content
}

// writeJSON writes a file, and returns its name.
func writeJSON(t testing.TB, name string, value any) string {
	t.Helper()
	text, err := json.Marshal(value)
	check(t, err)
	check(t, os.WriteFile(name, text, 0o600))
	return name
}

// must runs a binary in dir and returns its standard output. The binary must succeed.
func must(t testing.TB, dir, binary string, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), commandTime)
	defer cancel()
	var out, errs bytes.Buffer
	cmd := exec.CommandContext(ctx, binary, args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, &out, &errs
	cmd.WaitDelay = 5 * time.Second // its children may keep its output open
	if err := cmd.Run(); err != nil {
		t.Fatalf("%s %s: %v\n%s%s", filepath.Base(binary), strings.Join(args, " "), err, &out, &errs)
	}
	return out.String()
}

// eventually polls until try returns no error, for two minutes at most.
func eventually(t testing.TB, try func() error) {
	t.Helper()
	deadline := time.After(2 * time.Minute)
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for err := try(); err != nil; err = try() {
		select {
		case <-tick.C:
		case <-deadline:
			t.Fatalf("not within two minutes: %v", err)
		}
	}
}

// languages are those that have a client.
var languages = []string{"go", "typescript", "python"}

// installation is one client, installed beside its driver.
type installation struct {
	install func(t testing.TB, dir string) (driver []string)
	once    sync.Once
	driver  []string // the command
}

var installations = map[string]*installation{
	"go": {install: installGo}, "typescript": {install: installTypeScript}, "python": {install: installPython},
}

// installed returns the directory in which a language's client is installed. The first call installs it.
func installed(t testing.TB, language string) string {
	t.Helper()
	i, dir := installations[language], filepath.Join(home, language)
	i.once.Do(func() {
		check(t, os.Mkdir(dir, 0o700))
		i.driver = i.install(t, dir)
	})
	if i.driver == nil {
		t.Fatalf("the client for %s is not installed: see the first failure", language)
	}
	return dir
}

// copyInto copies a file of the repository into dir, and returns the name of the copy.
func copyInto(t testing.TB, dir, file string) string {
	t.Helper()
	name := filepath.Join(dir, filepath.Base(file))
	check(t, os.WriteFile(name, readFile(t, repo(t, file)), 0o600))
	return name
}

func installGo(t testing.TB, dir string) []string {
	for _, file := range []string{"go.mod", "go.sum", "e2e/clients/drivers/go/main.go"} {
		copyInto(t, dir, file)
	}
	must(t, dir, "go", "mod", "edit", "-module", "example.com/driver", "-require", "synod@v0.0.0", "-replace", "synod="+repo(t))
	must(t, dir, "go", "build", "-o", "driver", "main.go")
	return []string{filepath.Join(dir, "driver")}
}

// buildVerifier keeps two packagers from building the WebAssembly at once.
var buildVerifier sync.Once

func installTypeScript(t testing.TB, dir string) []string {
	buildVerifier.Do(func() { must(t, repo(t), "go", "run", "./tools/client-wasm") })
	source := repo(t, "clients", "typescript")
	if _, err := os.Stat(filepath.Join(source, "node_modules")); err != nil {
		must(t, source, "npm", "ci", "--no-audit", "--no-fund", "--ignore-scripts")
	}
	must(t, source, "npm", "pack", "--pack-destination", dir)
	writeJSON(t, filepath.Join(dir, "package.json"), object{"private": true})
	must(t, dir, "npm", "install", "--no-audit", "--no-fund", "--prefer-offline", "./synod-client-0.0.0.tgz")
	return []string{"node", copyInto(t, dir, "e2e/clients/drivers/driver.mjs")}
}

func installPython(t testing.TB, dir string) []string {
	buildVerifier.Do(func() { must(t, repo(t), "go", "run", "./tools/client-wasm") })
	must(t, dir, repo(t, "tools", "python", "client"), "wheel", dir, "0.0.0")
	return pipInstall(t, dir, "synod_client-0.0.0-py3-none-any.whl")
}

// pipInstall installs the Python client into a new environment in dir, and returns the command of its driver.
func pipInstall(t testing.TB, dir, source string) []string {
	t.Helper()
	python := filepath.Join(dir, "venv", "bin", "python")
	must(t, dir, "python3", "-m", "venv", "venv")
	must(t, dir, python, "-m", "pip", "install", "--quiet", "--no-compile", "--constraint", repo(t, "tools", "python", "client-requirements.txt"), source)
	return []string{python, copyInto(t, dir, "e2e/clients/drivers/driver.py")}
}

// driver is a running program that uses one client. It takes one command at a time.
type driver struct {
	language string
	in       *json.Encoder
	out      *json.Decoder
	log      *output
}

// reply is what a driver says to a command: the fields for its "op", or Error.
type reply struct {
	Fingerprint   string          `json:"fingerprint"`
	Trusted       string          `json:"trusted"`
	Status        int             `json:"status"`
	Body          json.RawMessage `json:"body"`
	TransactionID string          `json:"transaction_id"`
	Wrote         bool            `json:"wrote"`
	Replayed      bool            `json:"replayed"`
	Receipt       []byte          `json:"receipt"`
	Root          json.RawMessage `json:"root"`
	IDs           []string        `json:"ids"`
	PlainMS       float64         `json:"plain_ms"`
	VerifiedMS    float64         `json:"verified_ms"`
	Error         *failure        `json:"error"`
}

// failure is a client's typed error.
type failure struct{ Stage, Kind, Message string }

func (f *failure) Error() string { return fmt.Sprintf("%s/%s: %s", f.Stage, f.Kind, f.Message) }

// startDriver runs a language's driver until the test ends.
func startDriver(t testing.TB, language string) *driver {
	t.Helper()
	installed(t, language)
	return runDriver(t, language, installations[language].driver)
}

// runDriver is startDriver for the command of another installation.
func runDriver(t testing.TB, language string, command []string) *driver {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
	var errs output
	cmd.Dir, cmd.Stderr, cmd.WaitDelay = home, &errs, 5*time.Second
	cmd.Env = append(os.Environ(), "XDG_CACHE_HOME="+filepath.Join(home, "cache"))
	in, err := cmd.StdinPipe()
	check(t, err)
	out, err := cmd.StdoutPipe()
	check(t, err)
	check(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Wait() // always reports the cancellation
		if t.Failed() && errs.String() != "" {
			t.Logf("the driver for %s:\n%s", language, &errs)
		}
	})
	return &driver{language: language, in: json.NewEncoder(in), out: json.NewDecoder(out), log: &errs}
}

// try sends a command. A driver that breaks gives an Error of the stage "driver".
func (d *driver) try(command object) (r reply) {
	err := d.in.Encode(command)
	if err == nil {
		err = d.out.Decode(&r)
	}
	if err != nil {
		r.Error = &failure{Stage: "driver", Message: err.Error()}
	}
	return r
}

// do sends a command that must succeed.
func (d *driver) do(t testing.TB, command object) reply {
	t.Helper()
	r := d.try(command)
	if r.Error != nil {
		t.Fatalf("%s: %s: %v", d.language, command["op"], r.Error)
	}
	return r
}

// counterApp returns a copy of testdata/counter, whose app.json also has the keys of more.
func counterApp(t testing.TB, more object) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "counter")
	check(t, os.CopyFS(dir, os.DirFS(filepath.Join("testdata", "counter"))))
	if more != nil {
		name := filepath.Join(dir, "app.json")
		check(t, json.Unmarshal(readFile(t, name), &more))
		writeJSON(t, name, more)
	}
	return dir
}

// service is a running sandbox. Members and Users are the beginnings of the names of their
// files, which end with _cert.pem and _privk.pem.
type service struct {
	URL         string   `json:"url"`
	Dir         string   `json:"dir"`
	Ledger      string   `json:"ledger"` // of the first node
	ServiceCert string   `json:"service_cert"`
	Members     []string `json:"members"`
	Users       []string `json:"users"`
	Nodes       []*node  `json:"others"` // startService adds the first
}

// node is one process of a service.
type node struct {
	URL     string `json:"url"`
	PID     int    `json:"pid"`
	process *os.Process
}

// startService runs a sandbox with one member and one user until the test ends. It accepts
// the tokens of function token. flags are further options of synod sandbox.
func startService(t testing.TB, app string, nodes int, flags ...string) *service {
	t.Helper()
	dir := t.TempDir()
	key := object{"kty": "RSA", "kid": "1", "e": "AQAB", "n": base64.RawURLEncoding.EncodeToString(issuerKey(t).N.Bytes())}
	args := append([]string{
		"sandbox", "-o", "json", "--app", app, "--workspace", dir,
		"--jwt-issuer", writeJSON(t, filepath.Join(dir, "issuer.json"), object{"issuer": issuer, "jwks": object{"keys": []any{key}}}),
	}, flags...)
	for range nodes {
		args = append(args, "--node", "local://127.0.0.1:0")
	}
	cmd := exec.CommandContext(t.Context(), repo(t, "bin", "synod"), args...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // ends its nodes too
	var errs bytes.Buffer
	cmd.Stderr, cmd.WaitDelay = &errs, time.Minute
	out, err := cmd.StdoutPipe()
	check(t, err)
	if err := cmd.Start(); err != nil {
		t.Fatalf("%v: run make build first", err)
	}
	s := &service{}
	t.Cleanup(func() {
		s.kill()
		_ = cmd.Wait() // always reports the cancellation
		if t.Failed() {
			t.Logf("synod sandbox:\n%s", &errs)
		}
	})
	if err := json.NewDecoder(out).Decode(s); err != nil {
		t.Fatalf("synod sandbox did not start: %v", err)
	}
	s.Nodes = append([]*node{{URL: s.URL, PID: cmd.Process.Pid}}, s.Nodes...)
	for _, n := range s.Nodes {
		n.process, err = os.FindProcess(n.PID) // a handle, which stays right if the number is used again
		check(t, err)
	}
	return s
}

// kill ends a node without a warning.
func (n *node) kill() {
	if n.process != nil {
		_ = n.process.Kill() // it may have ended
	}
}

// kill ends all nodes without a warning.
func (s *service) kill() {
	for _, n := range s.Nodes {
		n.kill()
	}
}

// urls returns those of all nodes.
func (s *service) urls() (urls []string) {
	for _, n := range s.Nodes {
		urls = append(urls, n.URL)
	}
	return urls
}

// connect returns the command that connects a driver to all nodes by the service's certificate.
// The keys of more are added, or replace others; nil removes one.
func (s *service) connect(more object) object {
	command := object{"op": "connect", "urls": s.urls(), "service_certificate": s.ServiceCert}
	for key, value := range more {
		if command[key] = value; value == nil {
			delete(command, key)
		}
	}
	return command
}

// synod runs a command for the service's first node and returns its output. The command must succeed.
func (s *service) synod(t testing.TB, args ...string) string {
	t.Helper()
	return must(t, s.Dir, "env", append([]string{"SYNOD_URL=" + s.URL, "SYNOD_SERVICE_CERT=" + s.ServiceCert, repo(t, "bin", "synod")}, args...)...)
}

// get asks one node for JSON, once.
func (s *service) get(t testing.TB, n *node, path string, out any) error {
	t.Helper()
	c, err := client.Dial(n.URL, client.WithServiceCertificate(readFile(t, s.ServiceCert)), client.WithRetries(0))
	check(t, err)
	defer c.Close()
	_, err = c.Get(t.Context(), path, out)
	return err
}

// primary waits until a node says that it is the primary.
func (s *service) primary(t testing.TB) (primary *node) {
	t.Helper()
	eventually(t, func() error {
		for _, primary = range s.Nodes {
			if s.get(t, primary, "/node/primary", nil) == nil {
				return nil
			}
		}
		return errors.New("no node is the primary")
	})
	return primary
}

const issuer = "https://issuer.example"

var makeIssuerKey = sync.OnceValues(func() (*rsa.PrivateKey, error) { return rsa.GenerateKey(rand.Reader, 2048) })

func issuerKey(t testing.TB) *rsa.PrivateKey {
	t.Helper()
	key, err := makeIssuerKey()
	check(t, err)
	return key
}

// token returns a token that each service of startService accepts.
func token(t testing.TB, subject string) string {
	t.Helper()
	encode := base64.RawURLEncoding.EncodeToString
	text := encode([]byte(`{"alg":"RS256","kid":"1"}`)) + "." +
		encode(fmt.Appendf(nil, `{"iss":%q,"sub":%q,"nbf":1,"exp":%d}`, issuer, subject, time.Now().Add(time.Hour).Unix()))
	digest := sha256.Sum256([]byte(text))
	signature, err := rsa.SignPKCS1v15(nil, issuerKey(t), crypto.SHA256, digest[:])
	check(t, err)
	return text + "." + encode(signature)
}
