//go:build e2e

package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/ports"
)

// installAndRun installs the release that was made in a clone by each route of the manual, outside any
// checkout, and runs the README's job with it.
func installAndRun(t *testing.T, clone string) {
	t.Helper()
	v, dist, proxy := version(t, clone), filepath.Join(clone, "dist"), t.TempDir()
	const module = "git.example.com/group/synod.git"
	command(t, clone, "go", "-C", "tools/release", "run", "./cmd/gotag", "-proxy", proxy, "-path", module)
	for _, route := range []struct {
		name     string
		unpack   []string
		bin      string
		npm, pip string
		source   string // of the Go module
	}{{
		name:   "archive, and clients from files",
		unpack: []string{"tar", "-xzf", filepath.Join(dist, "synod-"+v+"-linux-amd64.tar.gz")},
		bin:    "synod-" + v + "-linux-amd64/bin",
		npm:    filepath.Join(dist, "synod-client-"+v+".tgz"),
		pip:    filepath.Join(dist, "synod_client-"+v+"-py3-none-any.whl"),
		source: module + "@v" + v,
	}, {
		name:   "deb, and clients from git",
		unpack: []string{"dpkg-deb", "-x", filepath.Join(dist, "synod_"+v+"_amd64.deb"), "root"},
		bin:    "root/usr/bin",
		npm:    "git+file://" + clone + "#v" + v,
		pip:    "git+file://" + clone + "@v" + v + "#subdirectory=clients/python",
		source: "file://" + clone,
	}} {
		t.Run(route.name, func(t *testing.T) {
			home := t.TempDir()
			command(t, home, route.unpack[0], route.unpack[1:]...)
			installClients(t, home, route.npm, route.pip, v)
			testkit.NoError(t, os.CopyFS(home, os.DirFS("testdata")))
			buildGoApplication(t, home, filepath.Join(home, route.bin, "synod"), route.source, proxy)
			config := testkit.Must(json.Marshal(ports.ForServer(t, map[string]any{})))
			testkit.NoError(t, write(filepath.Join(home, "ports.json"), config))
			path := filepath.Join(home, route.bin) + string(filepath.ListSeparator) + os.Getenv("PATH")
			policy := filepath.Join(dist, "synod-"+v+"-policy.json")
			command(t, home, "env", "-i", "HOME="+home, "PATH="+path, "bash", "job.sh", policy, "--listen", "127.0.0.1:0", "--config", "ports.json")
		})
	}
}

// installClients installs both clients into dir. They must need no Go, and have the release's version.
func installClients(t *testing.T, dir, npm, pip, version string) {
	t.Helper()
	noGo := t.TempDir()
	testkit.NoError(t, os.Symlink("/bin/false", filepath.Join(noGo, "go")))
	path := "PATH=" + noGo + string(filepath.ListSeparator) + os.Getenv("PATH")
	testkit.NoError(t, write(filepath.Join(dir, "package.json"), []byte("{}")))
	command(t, dir, "env", path, "npm", "install", "--no-audit", "--no-fund", "--prefer-offline", npm)
	command(t, dir, "python3", "-m", "venv", "venv")
	command(t, dir, "env", path, "venv/bin/pip", "install", "--no-compile", "--constraint", testkit.Repo("tools", "python", "client-requirements.txt"), pip)
	for _, ask := range [][]string{
		{"node", "-p", "require('./node_modules/synod-client/package.json').version"},
		{"venv/bin/python", "-c", "from importlib.metadata import version; print(version('synod-client'))"},
	} {
		if got := command(t, dir, ask[0], ask[1:]...); got != version {
			t.Errorf("%s: got %s, want %s", strings.Join(ask, " "), got, version)
		}
	}
}

// buildGoApplication creates the application dir/notes from the Go module at source, and builds it and client.go.
// The directory proxy has the release's module.
func buildGoApplication(t *testing.T, dir, synod, source, proxy string) {
	t.Helper()
	// The release's module must not stay in this machine's cache, which only supplies the other modules.
	cache := filepath.Join(command(t, dir, "go", "env", "GOMODCACHE"), "cache", "download")
	env := []string{
		"GOMODCACHE=" + t.TempDir(),
		"GOPROXY=file://" + proxy + ",file://" + cache + "," + command(t, dir, "go", "env", "GOPROXY"),
		"GOFLAGS=" + os.Getenv("GOFLAGS") + " -modcacherw",
		"GOSUMDB=off", "GOWORK=off", "CGO_ENABLED=0",
	}
	const script = `"$1" app init notes --lang go --synod-source "$2"
		cd notes
		mkdir job
		mv ../client.go job
		go mod tidy
		go build
		go build -o client ./job`
	command(t, dir, "env", append(env, "sh", "-exc", script, "-", synod, source)...)
}
