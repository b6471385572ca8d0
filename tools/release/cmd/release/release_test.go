//go:build e2e

package main

import (
	"bytes"
	"crypto/elliptic"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/internal/image/pack/packtest"
	"synod/internal/lab/testkit/tier"
)

func command(t *testing.T, dir, name string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return strings.TrimSpace(string(out))
}

// sources makes a clone and an archive of the present source, with uncommitted changes, in
// directories of different depth.
func sources(t *testing.T) (clone, archive string) {
	t.Helper()
	root := command(t, ".", "git", "rev-parse", "--show-toplevel")
	commit := command(t, root, "git", "rev-parse", "HEAD")
	// git stash fails in a copied clone: there every file has a new time, and none has changed.
	if command(t, root, "git", "status", "--porcelain", "--untracked-files=no") != "" {
		commit = command(t, root, "git", "-c", "user.name=test", "-c", "user.email=test@example.com", "stash", "create")
	}
	clone, archive = filepath.Join(t.TempDir(), "clone"), filepath.Join(t.TempDir(), "a", "longer", "path")
	command(t, root, "git", "clone", "-q", "--shared", "--no-tags", "--no-checkout", root, clone)
	command(t, clone, "git", "checkout", "-q", commit)
	if err := os.MkdirAll(archive, 0o755); err != nil { //nolint:gosec // the test's own directory
		t.Fatal(err)
	}
	command(t, root, "git", "archive", "-o", archive+".tar", commit)
	command(t, archive, "tar", "xf", archive+".tar")
	for _, dir := range []string{clone, archive} { // the lock file has their hashes
		command(t, root, "cp", "-r", "portal/node_modules", filepath.Join(dir, "portal"))
		command(t, root, "cp", "-r", "examples/node_modules", filepath.Join(dir, "examples"))
	}
	return clone, archive
}

func read(t *testing.T, name string) []byte {
	t.Helper()
	b, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func names(t *testing.T, dir string) []string {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	for _, e := range entries {
		all = append(all, e.Name())
	}
	return all
}

// TestReleaseIsReproducible makes a release twice, from a clone and from an archive of the source, and
// uses it as its users do.
func TestReleaseIsReproducible(t *testing.T) {
	tier.Search(t, "make release-test")
	clone, archive := sources(t)
	key, pkcs8 := newKey(t, elliptic.P256())
	private := writePEM(t, "PRIVATE KEY", pkcs8)
	der, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		t.Fatal(err)
	}
	public := writePEM(t, "PUBLIC KEY", der)
	settings := filepath.Join(t.TempDir(), "env") // of another user, made with go env -w
	if err := os.WriteFile(settings, []byte("GOFLAGS=-tags=noportal\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	parts := t.TempDir() // a kernel takes too long to build
	if err := packtest.Write(parts); err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{clone, archive} {
		if dir == archive {
			t.Setenv("GOENV", settings)
		}
		start := time.Now()
		t.Log(command(t, dir, "make", "--assume-old=image-parts", "release", "RELEASE_GO=local", "KEY="+private, "RELEASE_FLAGS=-platforms linux/amd64 -own-parts -parts "+parts))
		t.Logf("%s: %v", dir, time.Since(start).Round(time.Second))
	}
	if tagged, head := command(t, clone, "git", "rev-parse", "v"+version(t, clone)+"^"), command(t, clone, "git", "rev-parse", "HEAD"); tagged != head {
		t.Errorf("the tag is on a child of %s, want %s", tagged, head)
	}
	first, second := filepath.Join(clone, "dist"), filepath.Join(archive, "dist")
	made := names(t, first)
	if again := names(t, second); !slices.Equal(made, again) {
		t.Fatalf("one build has the files\n%s\nand the other\n%s", made, again)
	}
	for _, name := range made {
		if !bytes.Equal(read(t, filepath.Join(first, name)), read(t, filepath.Join(second, name))) {
			t.Errorf("%s differs between two builds", name)
		}
	}

	// As a user: unpack it elsewhere, and check it with an independent tool and with itself.
	home := t.TempDir()
	command(t, home, "tar", "xzf", filepath.Join(first, "synod-"+version(t, clone)+"-linux-amd64.tar.gz"))
	synod := filepath.Join(home, names(t, home)[0], "bin", "synod")
	command(t, home, "bash", "-c", `base64 -d "$1/SHA256SUMS.sig" > signature && openssl dgst -sha256 -verify "$2" -signature signature "$1/SHA256SUMS"`, "-", first, public)
	command(t, first, "sha256sum", "--check", "--strict", "SHA256SUMS")
	for _, name := range made {
		if !strings.HasPrefix(name, sumsName) {
			command(t, home, synod, "version", "--check-release", filepath.Join(first, name), "--key", public)
		}
	}
	for _, binary := range []string{synod, synod + "-node", synod + "-ledger"} {
		for _, directory := range []string{clone, archive, command(t, ".", "go", "env", "GOMODCACHE")} {
			if bytes.Contains(read(t, binary), []byte(directory)) {
				t.Errorf("%s contains the name of the directory %s", binary, directory)
			}
		}
	}
	plugin := "synod-kubectl-" + version(t, clone) + "-linux-amd64"
	command(t, home, "tar", "xzf", filepath.Join(first, plugin+".tar.gz"))
	if found := command(t, home, "sh", "-c", `PATH=$PWD/$0/bin:$PATH kubectl_complete-synod sta`, plugin); !strings.HasPrefix(found, "status\t") {
		t.Errorf("kubectl synod sta is completed with %q, want status", found)
	}
	image := "synod-" + version(t, clone) + "-vm-image"
	command(t, home, "tar", "xzf", filepath.Join(first, image+".tar.gz"))
	if got, want := command(t, home, synod, "image", "measure", image, "-o", "json"), read(t, filepath.Join(home, image, "measurements.json")); strings.TrimSpace(got) != string(bytes.TrimSpace(want)) {
		t.Errorf("the image has the values\n%s\nand the release says\n%s", got, want)
	}
	for file, want := range map[string]string{
		"synod-client-" + version(t, clone) + ".tgz":              "package/verifier.wasm",
		"synod_client-" + version(t, clone) + "-py3-none-any.whl": "synod_client/verifier.wasm",
	} {
		list := `case $1 in *.tgz) tar tzf "$1" ;; *) python3 -m zipfile -l "$1" ;; esac`
		if got := command(t, first, "sh", "-c", list, "-", file); !strings.Contains(got, want) {
			t.Errorf("%s lacks %s:\n%s", file, want, got)
		}
	}
	if tagged := command(t, clone, "git", "ls-tree", "-r", "--name-only", "v"+version(t, clone), "clients"); strings.Count(tagged, "verifier.wasm") != 2 {
		t.Errorf("the tag has these files of the clients, want a verifier for each:\n%s", tagged)
	}
	command(t, home, synod, "image", "build", "--parts", image, "--own-parts", "--node", synod+"-ledger", "--out", "ledger-image")
	for _, file := range []string{"synod-" + version(t, clone) + ".cdx.json", "synod-ledger-" + version(t, clone) + "-initdata.toml"} {
		if !bytes.Contains(read(t, filepath.Join(first, file)), []byte(`/bin/synod-ledger"`)) {
			t.Errorf("%s does not name synod-ledger", file)
		}
	}
	policy := filepath.Join(first, "synod-"+version(t, clone)+"-policy.json")
	useSandbox(t, synod, home, policy, "")
	useSandbox(t, synod, home, policy, "ledger")
	installAndRun(t, clone)
}

func version(t *testing.T, root string) string {
	t.Helper()
	return string(versionLine.FindSubmatch(read(t, filepath.Join(root, "serve", "version.go")))[1])
}

// useSandbox starts a service without any variables of this environment, and asks for it. Its node
// runs what the release's policy file names.
func useSandbox(t *testing.T, synod, home, policy, kind string) {
	t.Helper()
	dir := filepath.Join(home, "service"+kind)
	cmd := exec.CommandContext(t.Context(), synod, "sandbox", "--kind", kind, "--dir", dir, "--address", "127.0.0.1:0")
	cmd.Dir, cmd.Env = home, []string{"HOME=" + home}
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	var said bytes.Buffer
	cmd.Stdout, cmd.Stderr = &said, &said
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	t.Cleanup(func() { <-ended }) //nolint:errcheck // the test's context has ended by then
	var info struct {
		URL         string
		ServiceCert string `json:"service_cert"`
	}
	deadline, tick := time.After(time.Minute), time.NewTicker(20*time.Millisecond)
	defer tick.Stop()
	for {
		text, err := os.ReadFile(filepath.Join(dir, "sandbox.json"))
		if err == nil && json.Unmarshal(text, &info) == nil {
			break
		}
		select {
		case err := <-ended:
			ended <- err
			t.Fatalf("the sandbox ended: %v\n%s", err, &said)
		case <-deadline:
			t.Fatalf("no sandbox after a minute:\n%s", &said)
		case <-tick.C:
		}
	}
	cert, _ := pem.Decode(read(t, filepath.Join(dir, "service_cert.pem")))
	service, err := x509.ParseCertificate(cert.Bytes)
	if err != nil {
		t.Fatal(err)
	}
	trusted := x509.NewCertPool()
	trusted.AddCert(service)
	client := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: trusted}}}
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, info.URL+"/node/network", nil)
	if err != nil {
		t.Fatal(err)
	}
	response, err := client.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || !strings.Contains(string(body), `"Open"`) {
		t.Errorf("GET /node/network: %s: %v\n%s", response.Status, err, body)
	}
	checked := command(t, home, synod, "identity", "verify", info.URL, "--service-cert", filepath.Join(dir, "service_cert.pem"), "--policy", policy)
	if !strings.Contains(checked, "host data") {
		t.Errorf("the node's binary was not checked:\n%s", checked)
	}
}
