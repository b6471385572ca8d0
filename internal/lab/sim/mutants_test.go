package sim

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"synod/internal/lab/testkit/tier"
)

// TestMutants plants each mistake of testdata/mutants.txtar in the nodes' code
// and sees that the simulation finds it within 1000 seeds.
func TestMutants(t *testing.T) {
	tier.Search(t, "make mutants")
	archive, err := txtar.ParseFile("testdata/mutants.txtar")
	if err != nil {
		t.Fatal(err)
	}
	if len(archive.Files) < 10 {
		t.Errorf("%d mutants", len(archive.Files))
	}
	binary := compileMutants(t, archive.Files)
	for _, m := range archive.Files {
		what, _, _ := strings.Cut(m.Name, " @ ")
		t.Run(what, func(t *testing.T) {
			t.Parallel()
			run := exec.CommandContext(t.Context(), binary, "-test.run=^TestUntilFound$", "-test.v")
			run.Env = append(os.Environ(), mutantVariable+"="+m.Name)
			out, err := run.CombinedOutput()
			found := regexp.MustCompile(`(?s)seed \d+: .*`).Find(out)
			if err != nil || found == nil {
				t.Fatalf("not found: %.2000s", out)
			}
			t.Logf("%.300s", found)
		})
	}
}

const mutantVariable = "SYNOD_MUTANT"

// compileMutants builds this package's tests once, with all mistakes. mutantVariable selects one.
func compileMutants(t *testing.T, mutants []txtar.File) (binary string) {
	t.Helper()
	sources, branches := map[string]string{}, map[string]map[int]string{} // by path, and by offset
	for _, m := range mutants {
		_, file, _ := strings.Cut(m.Name, " @ ")
		path, err := filepath.Abs(filepath.Join("..", "..", filepath.FromSlash(file)))
		if err != nil {
			t.Fatal(err)
		}
		if branches[path] == nil {
			source, err := os.ReadFile(filepath.Clean(path))
			if err != nil {
				t.Fatal(err)
			}
			sources[path], branches[path] = string(source), map[int]string{}
		}
		at, code := mutantBranch(t, m, sources[path])
		branches[path][at] += code
	}
	dir, replace := t.TempDir(), map[string]string{}
	write := func(text string) (name string) {
		name = filepath.Join(dir, fmt.Sprintf("%x", sha256.Sum256([]byte(text))))
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return name
	}
	for path, source := range sources {
		for _, at := range slices.Backward(slices.Sorted(maps.Keys(branches[path]))) {
			source = source[:at] + branches[path][at] + source[at:]
		}
		pkgDir := filepath.Dir(path)
		replace[path] = write(source)
		replace[filepath.Join(pkgDir, "mutant.go")] = write(fmt.Sprintf("package %s\n\nimport \"os\"\n\nvar mutant = os.Getenv(%q)\n", filepath.Base(pkgDir), mutantVariable))
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		t.Fatal(err)
	}
	binary = filepath.Join(dir, "sim.test")
	build := exec.CommandContext(t.Context(), "go", "test", "-c", "-vet=off", "-ldflags=-s -w", "-overlay", write(string(overlay)), "-o", binary, ".")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build: %s", out)
	}
	return binary
}

// mutantBranch finds the function that a mutant changes. It returns the offset of its body, and code
// for that place which runs the changed body instead, if the mutant is selected.
func mutantBranch(t *testing.T, m txtar.File, source string) (at int, code string) {
	t.Helper()
	was, instead, ok := strings.Cut(string(m.Data), "----\n")
	if !ok {
		t.Fatalf("%s: no line of dashes", m.Name)
	}
	was, instead = strings.TrimSuffix(was, "\n"), strings.TrimSuffix(instead, "\n")
	if n := strings.Count(source, was); n != 1 {
		t.Fatalf("%s: the file has the lines to change %d times, want once", m.Name, n)
	}
	file, err := parser.ParseFile(token.NewFileSet(), "", source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	text := func(n ast.Node) string { return source[n.Pos()-file.FileStart : n.End()-file.FileStart] }
	for _, d := range file.Decls {
		f, ok := d.(*ast.FuncDecl)
		if !ok || f.Body == nil || !strings.Contains(text(f.Body), was) {
			continue
		}
		body := strings.Replace(text(f.Body), was, instead, 1)
		call := "func() " + body + "()\nreturn"
		if f.Type.Results != nil {
			call = "return func() " + text(f.Type.Results) + body + "()"
		}
		return int(f.Body.Lbrace-file.FileStart) + 1, fmt.Sprintf("\nif mutant == %q {\n%s\n}\n", m.Name, call)
	}
	t.Fatalf("%s: the lines to change must be in the body of one function", m.Name)
	return 0, ""
}

// TestUntilFound runs seeds until one fails, which it must. TestMutants runs it
// in binaries with a mistake.
func TestUntilFound(t *testing.T) {
	if os.Getenv(mutantVariable) == "" {
		t.Skip("make mutants runs it")
	}
	for seed := range uint64(1000) {
		if _, err := Run(at(seed, NoBug)); err != nil {
			t.Logf("seed %d: %v", seed, err)
			return
		}
	}
	t.Error("1000 seeds found nothing")
}
