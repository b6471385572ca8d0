//go:build e2e

package clients

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"synod/client"
	"synod/e2e/harness"
	"synod/internal/lab/testkit"
)

// waitLimit is how long a service may take to reach a state, also through an election on a busy machine.
const waitLimit = 2 * time.Minute

type object = map[string]any

// home is the directory, outside the checkout, into which the clients are installed.
var home string

// compiledVerifier shares the cache of make unit-clients: each Python client that starts without one compiles for seconds.
var compiledVerifier = "XDG_CACHE_HOME=" + testkit.Repo(".cache/python-client/cache")

func TestMain(m *testing.M) {
	var err error
	if home, err = os.MkdirTemp("", "synod-clients-"); err != nil {
		panic(err)
	}
	defer func() { _ = os.RemoveAll(home) }()
	m.Run()
}

// readFile returns the content of a file.
func readFile(t testing.TB, name string) []byte {
	t.Helper()
	return []byte(harness.ReadText(t, name))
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
		testkit.NoError(t, os.Mkdir(dir, 0o700))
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
	testkit.NoError(t, os.WriteFile(name, readFile(t, testkit.Repo(file)), 0o600))
	return name
}

func installGo(t testing.TB, dir string) []string {
	for _, file := range []string{"go.mod", "go.sum", "e2e/clients/drivers/go/main.go"} {
		copyInto(t, dir, file)
	}
	harness.In(dir).Run(t, "go", "mod", "edit", "-module", "example.com/driver", "-require", "synod@v0.0.0", "-replace", "synod="+testkit.Repo())
	harness.In(dir).Run(t, "go", "build", "-o", "driver", "main.go")
	return []string{filepath.Join(dir, "driver")}
}

// buildVerifier keeps two packagers from building the WebAssembly at once.
var buildVerifier sync.Once

func installTypeScript(t testing.TB, dir string) []string {
	buildVerifier.Do(func() { harness.In(testkit.Repo()).Run(t, "go", "run", "./tools/client-wasm") })
	source := testkit.Repo("clients", "typescript")
	if _, err := os.Stat(filepath.Join(source, "node_modules")); err != nil {
		harness.In(source).Run(t, "npm", "ci", "--no-audit", "--no-fund", "--ignore-scripts")
	}
	harness.In(source).Run(t, "npm", "pack", "--pack-destination", dir)
	harness.WriteJSON(t, filepath.Join(dir, "package.json"), object{"private": true})
	harness.In(dir).Run(t, "npm", "install", "--no-audit", "--no-fund", "--prefer-offline", "./synod-client-0.0.0.tgz")
	return []string{"node", copyInto(t, dir, "e2e/clients/drivers/driver.mjs")}
}

func installPython(t testing.TB, dir string) []string {
	buildVerifier.Do(func() { harness.In(testkit.Repo()).Run(t, "go", "run", "./tools/client-wasm") })
	harness.In(dir).Run(t, testkit.Repo("tools", "python", "client"), "wheel", dir, "0.0.0")
	return pipInstall(t, dir, "synod_client-0.0.0-py3-none-any.whl")
}

// pipInstall installs the Python client into a new environment in dir, and returns the command of its driver.
func pipInstall(t testing.TB, dir, source string) []string {
	t.Helper()
	python := filepath.Join(dir, "venv", "bin", "python")
	harness.In(dir).Run(t, "python3", "-m", "venv", "venv")
	harness.In(dir).Run(t, python, "-m", "pip", "install", "--quiet", "--no-compile", "--constraint", testkit.Repo("tools", "python", "client-requirements.txt"), source)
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
	CPUMS         float64         `json:"cpu_ms"`
	Requests      int             `json:"requests"`
	Loaded        bool            `json:"verifier_loaded"`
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

// startNamed is startDriver, and also takes the name asyncio.
func startNamed(t testing.TB, name string) *driver {
	t.Helper()
	if name != "asyncio" {
		return startDriver(t, name)
	}
	installed(t, "python")
	return runDriver(t, name, append(slices.Clone(installations["python"].driver), "--asyncio"))
}

// runDriver is startDriver for the command of another installation.
func runDriver(t testing.TB, language string, command []string) *driver {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
	var errs output
	cmd.Dir, cmd.Stderr, cmd.WaitDelay = home, &errs, 5*time.Second
	cmd.Env = append(os.Environ(), compiledVerifier)
	in, err := cmd.StdinPipe()
	testkit.NoError(t, err)
	out, err := cmd.StdoutPipe()
	testkit.NoError(t, err)
	testkit.NoError(t, cmd.Start())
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
	testkit.NoError(t, os.CopyFS(dir, os.DirFS(filepath.Join("testdata", "counter"))))
	if more != nil {
		name := filepath.Join(dir, "app.json")
		testkit.NoError(t, json.Unmarshal(readFile(t, name), &more))
		harness.WriteJSON(t, name, more)
	}
	return dir
}

// service is a sandbox whose nodes a test can kill.
type service struct {
	harness.Sandbox
	Nodes []*node
}

// node is one process of a service.
type node struct {
	URL     string
	process *os.Process
}

func newNode(t testing.TB, url string, pid int) *node {
	t.Helper()
	process, err := os.FindProcess(pid) // a handle, which stays right if the number is used again
	testkit.NoError(t, err)
	return &node{URL: url, process: process}
}

// startService runs a sandbox with one member and one user until the test ends. It accepts
// the tokens of function token. flags are further options of synod sandbox.
func startService(t testing.TB, app string, nodes int, flags ...string) *service {
	t.Helper()
	args := []string{"--app", app, "--workspace", t.TempDir(), "--jwt-issuer", harness.IssuerFile(t)}
	s := &service{Sandbox: harness.In(".").StartSandbox(t, slices.Concat(args, flags, harness.LocalNodes(nodes))...)}
	t.Cleanup(s.kill) // a sandbox that the test has killed cannot stop its other nodes
	s.Nodes = []*node{newNode(t, s.URL, s.PID())}
	for _, other := range s.Others {
		s.Nodes = append(s.Nodes, newNode(t, other.URL, other.PID))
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

// get asks one node for JSON, once.
func (s *service) get(t testing.TB, n *node, path string, out any) error {
	t.Helper()
	c, err := client.Dial(n.URL, client.WithServiceCertificate(readFile(t, s.ServiceCert)), client.WithRetries(0))
	testkit.NoError(t, err)
	defer c.Close()
	_, err = c.Get(t.Context(), path, out)
	return err
}

// primary waits until a node says that it is the primary.
func (s *service) primary(t testing.TB) (primary *node) {
	t.Helper()
	testkit.Retry(t, waitLimit, func() error {
		for _, primary = range s.Nodes {
			if s.get(t, primary, "/node/primary", nil) == nil {
				return nil
			}
		}
		return errors.New("no node is the primary")
	})
	return primary
}

// token returns a token that each service of startService accepts.
func token(t testing.TB, subject string) string {
	t.Helper()
	return harness.Token(t, object{"sub": subject})
}
