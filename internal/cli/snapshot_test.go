//go:build !nonodes

package cli

import (
	"bytes"
	"encoding/json"
	"go/ast"
	"go/constant"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/lab/promises"
	"synod/internal/verify/report"
)

// printers are the functions that print an argument as JSON, with its position.
var printers = map[string]int{
	"(*command.Printer).JSON": 0, "(*command.Printer).JSONLine": 0, "(*command.Printer).Line": 0, "(*command.Printer).Table": 0,
	"command.PrintList": 1, "(*propose.Undecided).Print": 1,
}

// passedOn are the commands whose JSON is not their own.
var passedOn = map[string]string{
	"synod ledger tail": "the events of an application's feed",
	"synod member show": "a response of /gov",
	"synod user show":   "a response of /gov",
}

// TestSnapshotOfTheOutput compares the properties that each command prints with -o json with the snapshot.
// It reads them from the types in the source, so that it also has those that are printed only in
// rare cases. It fails if it cannot tell what a command prints.
func TestSnapshotOfTheOutput(t *testing.T) {
	stacks := map[*cobra.Command][]string{}
	root := newRoot(&command.Env{
		Stdin: strings.NewReader(""), Stdout: io.Discard, Stderr: io.Discard, Getenv: func(string) string { return "" },
		OnPrinter: func(c *cobra.Command) { stacks[c] = callers() },
	})
	s := readSource(t)
	offered := map[string]string{}
	var visit func(c *cobra.Command, above []string)
	visit = func(c *cobra.Command, above []string) {
		for _, child := range c.Commands() {
			visit(child, slices.Concat(above, stacks[c]))
		}
		if c.Flags().Lookup("output") == nil || passedOn[c.CommandPath()] != "" {
			return
		}
		out := output{source: s, seen: map[string]bool{}, kinds: map[string][]string{}}
		for _, maker := range stacks[c] {
			// A function that has made the parent too prints for the parent.
			if !slices.Contains(above, maker) {
				out.follow(maker)
			}
		}
		if len(out.kinds) == 0 {
			t.Errorf("%s has -o, but its JSON was not found: print it with NewPrinter and a function of printers", c.CommandPath())
		}
		for path, kinds := range out.kinds {
			slices.Sort(kinds)
			offered[c.CommandPath()+" "+path] = strings.Join(slices.Compact(kinds), " or ")
		}
	}
	visit(root, nil)
	promises.AddSourceType(offered, "synod ledger export ", s.imported(reflect.TypeFor[report.Entry]())) // JSON without -o
	promises.Snapshot(t, "../repocheck/testdata/interfaces/output.txt", offered, updating())
}

// subpackages is the prefix of the packages that make and print for commands.
const subpackages = "synod/internal/cli/"

// callers returns the functions of subpackages that are running.
func callers() (names []string) {
	counters := make([]uintptr, 32)
	frames := runtime.CallersFrames(counters[:runtime.Callers(1, counters)])
	for more := true; more; {
		var f runtime.Frame
		f, more = frames.Next()
		if name, ok := strings.CutPrefix(f.Function, subpackages); ok {
			names = append(names, name)
		}
	}
	return names
}

// source is the code of subpackages, without tests.
type source struct {
	t         *testing.T
	files     *token.FileSet
	info      *types.Info
	imports   types.Importer
	functions map[string]*ast.FuncDecl // by nameOf
}

func readSource(t *testing.T) *source {
	t.Helper()
	// The imports were compiled for this test, so that this takes little time.
	listed, err := exec.CommandContext(t.Context(), "go", "list", "-export", "-deps", "-json=ImportPath,Export,Dir,GoFiles", "./...").Output()
	if err != nil {
		t.Fatal(err)
	}
	s := &source{t: t, files: token.NewFileSet(), functions: map[string]*ast.FuncDecl{}, info: &types.Info{
		Types: map[ast.Expr]types.TypeAndValue{}, Defs: map[*ast.Ident]types.Object{}, Uses: map[*ast.Ident]types.Object{},
	}}
	exports := map[string]string{}
	s.imports = importer.ForCompiler(s.files, "gc", func(path string) (io.ReadCloser, error) { return os.Open(filepath.Clean(exports[path])) })
	for list := json.NewDecoder(bytes.NewReader(listed)); list.More(); { // each package comes after its imports
		var p struct {
			ImportPath, Export, Dir string
			GoFiles                 []string
		}
		if err := list.Decode(&p); err != nil {
			t.Fatal(err)
		}
		exports[p.ImportPath] = p.Export
		if strings.HasPrefix(p.ImportPath, subpackages) {
			s.addPackage(p.ImportPath, p.Dir, p.GoFiles)
		}
	}
	return s
}

func (s *source) addPackage(path, dir string, names []string) {
	var parsed []*ast.File
	for _, name := range names {
		file, err := parser.ParseFile(s.files, filepath.Join(dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			s.t.Fatal(err)
		}
		parsed = append(parsed, file)
	}
	if _, err := (&types.Config{Importer: s.imports}).Check(path, s.files, parsed, s.info); err != nil {
		s.t.Fatal(err)
	}
	for _, file := range parsed {
		for _, declared := range file.Decls {
			if f, ok := declared.(*ast.FuncDecl); ok {
				s.functions[s.nameOf(f.Name)] = f
			}
		}
	}
}

func (s *source) imported(t reflect.Type) types.Type {
	p, err := s.imports.Import(t.PkgPath())
	if err != nil {
		s.t.Fatal(err)
	}
	return p.Scope().Lookup(t.Name()).Type()
}

// nameOf returns the name of a function or method of subpackages, or "" if e is something else.
func (s *source) nameOf(e ast.Expr) string {
	if selected, ok := e.(*ast.SelectorExpr); ok {
		e = selected.Sel
	}
	if id, ok := e.(*ast.Ident); ok {
		if f, ok := s.info.ObjectOf(id).(*types.Func); ok && f.Pkg() != nil && strings.HasPrefix(f.Pkg().Path(), subpackages) {
			return strings.ReplaceAll(f.Origin().FullName(), subpackages, "")
		}
	}
	return ""
}

// output is what one command prints.
type output struct {
	*source
	seen  map[string]bool     // functions
	kinds map[string][]string // by path
}

// follow adds what a function prints, and the functions that it names. It leaves out those that
// make other commands.
func (o output) follow(name string) {
	f := o.functions[name]
	if _, prints := printers[name]; prints || f == nil || o.seen[name] {
		return
	}
	o.seen[name] = true
	ast.Inspect(f.Body, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.CallExpr:
			if at, prints := printers[o.nameOf(n.Fun)]; prints {
				o.add(f, "", n.Args[at])
			}
		case *ast.Ident:
			if name := o.nameOf(n); name != "" && !strings.HasSuffix(o.info.TypeOf(n).String(), "cobra.Command") {
				o.follow(name)
			}
		}
		return true
	})
}

// add adds the properties of a value in the function f. Those of a map are the keys that f writes.
func (o output) add(f *ast.FuncDecl, path string, value ast.Expr) {
	t := o.info.TypeOf(value)
	if o.info.Types[value].IsNil() {
		return
	}
	if call, ok := value.(*ast.CallExpr); ok && types.IsInterface(t) && o.functions[o.nameOf(call.Fun)] != nil {
		called := o.functions[o.nameOf(call.Fun)]
		ast.Inspect(called.Body, func(n ast.Node) bool {
			if returned, ok := n.(*ast.ReturnStmt); ok {
				o.add(called, path, returned.Results[0])
			}
			_, inner := n.(*ast.FuncLit)
			return !inner
		})
		return
	}
	if _, isMap := t.Underlying().(*types.Map); isMap {
		if entries := o.entries(f, value); len(entries) > 0 {
			for _, e := range entries {
				if key := o.info.Types[e.Key].Value; key != nil {
					o.add(f, path+"."+constant.StringVal(key), e.Value)
				} else {
					o.add(f, path+".*", e.Value)
				}
			}
			return
		}
	}
	found := map[string]string{}
	promises.AddSourceType(found, path, t)
	if path == "" && (found[""] == "any" || found[".*"] == "any" || found["[]"] == "any") {
		o.t.Errorf("%s: got a value of type %s, want a type that shows its properties. A function that only passes it on belongs in printers", o.files.Position(value.Pos()), t)
	}
	for path, kind := range found {
		o.kinds[path] = append(o.kinds[path], kind)
	}
}

// entries returns those of a map literal, or those that f assigns to a variable.
func (o output) entries(f *ast.FuncDecl, value ast.Expr) (all []*ast.KeyValueExpr) {
	switch value := value.(type) {
	case *ast.CompositeLit:
		for _, e := range value.Elts {
			if e, ok := e.(*ast.KeyValueExpr); ok {
				all = append(all, e)
			}
		}
	case *ast.Ident:
		same := func(e ast.Expr) bool {
			id, ok := e.(*ast.Ident)
			return ok && o.info.ObjectOf(id) == o.info.ObjectOf(value)
		}
		ast.Inspect(f.Body, func(n ast.Node) bool {
			if set, ok := n.(*ast.AssignStmt); ok && len(set.Lhs) == len(set.Rhs) {
				for i, left := range set.Lhs {
					if index, ok := left.(*ast.IndexExpr); ok && same(index.X) {
						all = append(all, &ast.KeyValueExpr{Key: index.Index, Value: set.Rhs[i]})
					} else if literal, ok := set.Rhs[i].(*ast.CompositeLit); ok && same(left) {
						all = append(all, o.entries(f, literal)...)
					}
				}
			}
			return true
		})
	}
	return all
}
