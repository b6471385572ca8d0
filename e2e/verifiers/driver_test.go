//go:build e2e

package verifiers

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
)

// driver is a program in drivers/. It reads a request in JSON from each line, and writes a line for each.
type driver struct {
	prepare func(t *testing.T, dir string) (command []string)

	mu  sync.Mutex
	in  *json.Encoder // nil until the first request
	out *json.Decoder
}

func (w *world) newDrivers() map[string]*driver {
	return map[string]*driver{
		"Go": {prepare: w.prepareGo}, "TypeScript": {prepare: w.prepareTypeScript}, "Python": {prepare: w.preparePython},
		"browser": {prepare: w.prepareBrowser},
	}
}

func (w *world) prepareGo(t *testing.T, dir string) []string {
	binary := filepath.Join(dir, "driver")
	tool(t, "go", "build", "-overlay="+w.overlay, "-o", binary, "./e2e/verifiers/drivers/go")
	return []string{binary}
}

func (w *world) prepareTypeScript(_ *testing.T, dir string) []string {
	w.sources("clients/typescript/dist").writeTo(dir, "dist")
	for _, name := range []string{"package.json", "node_modules", "verifier.wasm"} {
		check(os.Symlink(testkit.Repo("clients/typescript/"+name), filepath.Join(dir, name)))
	}
	return []string{"node", "drivers/client.mjs", filepath.Join(dir, "dist", "node.js")}
}

func (w *world) preparePython(t *testing.T, dir string) []string {
	tool(t, "env", "PYTHON=python3", "tools/python/setup", "tools/python/client-requirements.txt", ".cache/python-client")
	w.sources("clients/python/src").writeTo(dir)
	return []string{"env", "PYTHONPATH=" + dir, "XDG_CACHE_HOME=" + testkit.Repo(".cache/python-client/cache"), testkit.Repo(".cache/python-client/bin/python"), "drivers/client.py"}
}

func (w *world) prepareBrowser(t *testing.T, dir string) []string {
	harness.RequireBrowser(t)
	command := []string{"node", "drivers/pages.mjs", textAt(w.synod(t, "portal"), "url"), dir}
	if w.overlay != "" {
		command = append(command, w.overlay)
	}
	return command
}

// sources returns the files of a directory of the repository, with the mutants in them if there are any.
func (b build) sources(dir string) files {
	all := readFiles(testkit.Repo(dir))
	if b.overlay == "" {
		return all
	}
	overlay := decode(read(b.overlay))
	for name := range all {
		if instead := textAt(overlay, "Replace", filepath.Join(testkit.Repo(dir), name)); instead != "" {
			all[name] = read(instead)
		}
	}
	return all
}

// ask sends a request to a driver, and takes the verdict from its reply.
func (c *cell) ask(name string, request object) (reply any) {
	d := c.drivers[name]
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.in == nil {
		c.start(d, files{}.writeTo(c.home, name))
	}
	if err := errors.Join(d.in.Encode(request), d.out.Decode(&reply)); err != nil {
		c.t.Fatalf("the driver for %s has ended: %v", name, err)
	}
	c.output = string(encode(reply))
	c.verdict = verdict(textAt(reply, "verdict"))
	if !slices.Contains([]verdict{verified, consistent, refused}, c.verdict) {
		c.t.Fatalf("the driver for %s has no verdict: %s", name, c.output)
	}
	return reply
}

// start runs a driver for as long as the world exists. It ends when its input is closed.
func (c *cell) start(d *driver, dir string) {
	command := d.prepare(c.t, dir)
	cmd := exec.CommandContext(context.WithoutCancel(c.t.Context()), command[0], command[1:]...) //nolint:gosec // a driver of this test
	cmd.Stderr = os.Stderr
	in, out := testkit.Must(cmd.StdinPipe()), testkit.Must(cmd.StdoutPipe())
	check(cmd.Start())
	c.cleanup(func() {
		_ = in.Close()
		_ = cmd.Wait()
	})
	d.in, d.out = json.NewEncoder(in), json.NewDecoder(out)
}
