package repocheck

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

var update = flag.Bool("update", false, "rewrite the files that are made from the code")

// inRepo returns the path of a file, given by its absolute path or its path from the repository's root.
func inRepo(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join("..", "..", name)
}

func readText(t *testing.T, name string) string {
	t.Helper()
	b, err := os.ReadFile(inRepo(name))
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func writeFile(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(inRepo(name), []byte(text), 0o644); err != nil { //nolint:gosec // a file of the repository
		t.Fatal(err)
	}
}

// pkg is what `go list` says of a package.
type pkg struct {
	ImportPath   string
	Dir          string
	Name         string
	Doc          string
	GoFiles      []string
	TestGoFiles  []string
	XTestGoFiles []string
	Imports      []string
	TestImports  []string
	XTestImports []string
	Error        *struct{ Err string }
}

var goList = sync.OnceValues(func() ([]byte, error) {
	return exec.CommandContext(context.Background(), "go", "-C", inRepo("."), "list", "-e", "-json", "./...").Output()
})

func listPackages(t *testing.T) []pkg {
	t.Helper()
	out, err := goList()
	if err != nil {
		t.Fatal(err)
	}
	var all []pkg
	for dec := json.NewDecoder(bytes.NewReader(out)); dec.More(); {
		var p pkg
		if err := dec.Decode(&p); err != nil {
			t.Fatal(err)
		}
		if p.Error != nil && len(p.GoFiles) == 0 {
			continue // only tests, or a directory that another build tag fills
		}
		all = append(all, p)
	}
	return all
}

func under(p, prefix string) bool { return p == prefix || strings.HasPrefix(p, prefix+"/") }

// sources calls fn for every text file that is ours.
func sources(t *testing.T, fn func(name, text string)) {
	t.Helper()
	skip := []string{".git", ".cache", ".venv", "bin", "built", "dist", "generated", "node_modules", "testdata", "workspace"}
	err := fs.WalkDir(os.DirFS(inRepo(".")), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() {
			if slices.Contains(skip, d.Name()) {
				return fs.SkipDir
			}
			return nil
		}
		if !d.Type().IsRegular() {
			return nil // a link: its target is read under its own name
		}
		switch path.Ext(name) {
		case ".go", ".js", ".mjs", ".ts", ".tsx", ".md", ".py", ".yml", ".yaml", ".toml", ".sh", ".json", "":
			if strings.HasSuffix(name, "_gen.go") || path.Base(name) == "package-lock.json" {
				return nil
			}
			fn(name, readText(t, name))
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// parsed calls fn for every file of code that ships.
func parsed(t *testing.T, fn func(p pkg, file *ast.File, set *token.FileSet)) {
	t.Helper()
	for _, p := range listPackages(t) {
		if strings.HasPrefix(p.ImportPath, "synod/examples") || strings.HasPrefix(p.ImportPath, "synod/tools") {
			continue
		}
		for _, name := range p.GoFiles {
			if strings.HasSuffix(name, "_gen.go") {
				continue
			}
			set := token.NewFileSet()
			file, err := parser.ParseFile(set, path.Join(p.Dir, name), nil, parser.ParseComments)
			if err != nil {
				t.Fatal(err)
			}
			fn(p, file, set)
		}
	}
}

func functionName(fn *ast.FuncDecl) string {
	if fn.Recv == nil {
		return fn.Name.Name
	}
	of := fn.Recv.List[0].Type
	if star, ok := of.(*ast.StarExpr); ok {
		of = star.X
	}
	if generic, ok := of.(*ast.IndexExpr); ok {
		of = generic.X
	}
	if id, ok := of.(*ast.Ident); ok {
		return id.Name + "." + fn.Name.Name
	}
	return fn.Name.Name
}
