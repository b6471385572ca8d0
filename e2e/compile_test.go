//go:build e2e

package e2e

import (
	"cmp"
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

// These tests compile Synod for other systems and in other modules. Go's cache has little of
// that from make build, so the first run takes minutes.

// compile runs a command with more variables. It has no time limit of its own.
func compile(t *testing.T, dir string, env []string, args ...string) string {
	t.Helper()
	env = slices.Concat(os.Environ(), []string{"CGO_ENABLED=0", "GOWORK=off"}, env)
	return harness.Runner{Dir: dir, Env: env}.RunCombined(t, args[0], args[1:]...)
}

// offline is the environment of a Go without network.
func offline(flags string) []string {
	return []string{"GOPROXY=off", "GOSUMDB=off", "GOFLAGS=" + os.Getenv("GOFLAGS") + " " + flags}
}

// TestCompileOtherSystems checks the types of synod and its libraries for systems without nodes.
// The compiler, which make release runs for them, takes minutes for each.
func TestCompileOtherSystems(t *testing.T) {
	tier.Search(t, "make long")
	for system, arch := range map[string]string{"windows": "amd64", "darwin": "arm64"} {
		t.Run(system, func(t *testing.T) {
			linked := checkTypes(t, system, arch, "./cmd/synod")
			if linked["synod/internal/cli"] == nil {
				t.Error("got no synod/internal/cli among the checked packages, want it")
			}
			for _, p := range []string{"synod/internal/lab/sandbox", "synod/internal/managed/provision", "synod/internal/managed/server", "modernc.org/sqlite"} {
				if linked[p] != nil {
					t.Errorf("synod links %s, which only Linux needs", p)
				}
			}
		})
	}
}

// checkTypes checks a package and all that it imports, and returns these by their paths.
func checkTypes(t *testing.T, system, arch, pattern string) map[string]*types.Package {
	t.Helper()
	env := []string{"GOOS=" + system, "GOARCH=" + arch}
	compile(t, testkit.Repo(), env, "go", "list", "-deps", pattern) // its messages about downloads are no JSON
	list := json.NewDecoder(strings.NewReader(compile(t, testkit.Repo(), env, "go", "list", "-deps", "-json=ImportPath,Dir,Standard,GoFiles,ImportMap", pattern)))
	checked, positions := map[string]*types.Package{"unsafe": types.Unsafe}, token.NewFileSet()
	for list.More() { // each package comes after its imports
		var p struct {
			ImportPath, Dir string
			Standard        bool
			GoFiles         []string
			ImportMap       map[string]string
		}
		if err := list.Decode(&p); err != nil {
			t.Fatal(err)
		}
		if checked[p.ImportPath] != nil {
			continue
		}
		var files []*ast.File
		for _, name := range p.GoFiles {
			file, err := parser.ParseFile(positions, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			files = append(files, file)
		}
		config := types.Config{
			Importer:         imports(func(path string) *types.Package { return checked[cmp.Or(p.ImportMap[path], path)] }),
			Sizes:            types.SizesFor("gc", arch),
			IgnoreFuncBodies: p.Standard,
		}
		var err error
		if checked[p.ImportPath], err = config.Check(p.ImportPath, positions, files, nil); err != nil {
			t.Fatal(err)
		}
	}
	return checked
}

type imports func(path string) *types.Package

func (find imports) Import(path string) (*types.Package, error) { return find(path), nil }

// TestCompileWithoutNodes runs the binary that other systems get: it has every command except
// those that run nodes, and says where these work.
func TestCompileWithoutNodes(t *testing.T) {
	tier.Search(t, "make long")
	other := filepath.Join(t.TempDir(), "synod")
	compile(t, testkit.Repo(), nil, "go", "build", "-tags", "nonodes", "-o", other, "./cmd/synod")
	commands := func(binary string) (names []string) {
		for _, m := range regexp.MustCompile(`(?m)^  ([a-z]+) +[A-Z]`).FindAllStringSubmatch(in(".").Run(t, binary, "help", "--all"), -1) {
			names = append(names, m[1])
		}
		return names
	}
	linux, linuxOnly := harness.Bin("synod"), []string{"bench", "node", "sandbox", "selftest", "server", "sim"}
	want := slices.DeleteFunc(commands(linux), func(name string) bool { return slices.Contains(linuxOnly, name) })
	if got := commands(other); len(got) == 0 || !slices.Equal(got, want) {
		t.Errorf("commands: got %v, want %v", got, want)
	}
	for _, name := range linuxOnly {
		if in(".").Run(t, linux, name, "--help") == in(".").Run(t, linux, "--help") {
			t.Errorf("synod %s --help on Linux: got the help of synod, want that of the command", name)
		}
	}
	for _, name := range append(linuxOnly, "--config") {
		const want = "works on Linux only\nhint: use a Linux machine"
		if _, said, code := in(".").Try(t, other, name, "--any", "thing"); !strings.Contains(said, want) || code != 2 {
			t.Errorf("synod %s: got exit code %d and %q, want 2 and %q", name, code, said, want)
		}
	}
	if version := in(".").Run(t, other, "--version"); !strings.HasPrefix(version, "synod-") {
		t.Errorf("synod --version: got %q, want synod-VERSION", version)
	}
}

// TestCompileOutsider runs the commands of docs/develop/go.md in examples/bank, a module that uses
// only what is public. Its go.mod and go.sum stay as they are.
func TestCompileOutsider(t *testing.T) {
	tier.Search(t, "make long")
	bank, dir := testkit.Repo("examples", "bank"), t.TempDir()
	in(bank).Run(t, "cp", "go.mod", "go.sum", dir)
	env := offline("-mod=mod -modfile=" + filepath.Join(dir, "go.mod"))
	binary := filepath.Join(dir, "bank")
	var last string
	for line := range strings.Lines(harness.PageCommands(t, "docs/develop/go.md", 4)[1]) { // TestAppBuildsFromThePublishedModule runs the others
		last = compile(t, bank, env, strings.Fields(strings.NewReplacer(" bank ", " "+binary+" ", "./bank", binary).Replace(line))...)
	}
	if want := "CCF host: synod-"; !strings.Contains(last, want) {
		t.Errorf("the last command: got %q, want %q", last, want)
	}
}

// TestCompileGoTemplate builds and tests what synod app init writes for Go, from a clone without tags.
//
// Only a search lets the command generate the engine, and compiles Synod again as a dependency. CI copies the
// engine, and builds in a workspace, for which Go's cache has Synod's packages from make build.
func TestCompileGoTemplate(t *testing.T) {
	fromNothing := tier.Size(t, "builds from nothing", 0, 1) == 1
	home := t.TempDir()
	clone, dir := filepath.Join(home, "my synod"), filepath.Join(home, "ledger")
	cloneSources(t, clone)
	if !fromNothing {
		copyGenerated(t, clone, "internal/script/js/engine")
	}
	source := url.URL{Scheme: "file", Path: clone}
	compile(t, home, nil, harness.Bin("synod"), "app", "init", dir, "--lang", "go", "--name", "example.com/ledger", "--synod-source", source.String())
	// The application needs no module that the clone does not. A workspace would hide a missing requirement or sum.
	env := offline("")
	compile(t, dir, env, "go", "list", "-deps", "-test", "./...")
	if !fromNothing {
		// Not offline: a workspace also reads the go.mod files of modules that no build has downloaded.
		env = []string{"GOWORK=" + filepath.Join(home, "go.work")}
		compile(t, home, env, "go", "work", "init", clone, dir)
	}
	compile(t, dir, env, "go", "test", "-vet=off", "./...")
	compile(t, dir, env, "go", "build")
	if got := in(dir).Run(t, filepath.Join(dir, "ledger"), "--version"); !strings.Contains(got, "synod-") {
		t.Errorf("ledger --version: got %q, want synod-VERSION", got)
	}
}

// TestCompileOtherModules loads the modules that import packages of this one: they need the sums
// of its dependencies too, which make tidy writes.
func TestCompileOtherModules(t *testing.T) {
	tier.Search(t, "make long")
	for _, dir := range []string{"examples/bank", "operator", "tools/release"} {
		compile(t, testkit.Repo(dir), nil, "go", "list", "-deps", "-test", "./...")
	}
}
