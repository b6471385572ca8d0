package plan_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// The package gets values only. So it does no I/O as long as it calls no function that does.
func TestPlanDoesNoIO(t *testing.T) {
	// For each import, the names that may be called; nil allows all.
	calls := map[string][]string{
		"cmp": nil, "maps": nil, "slices": nil, "strings": nil, "fmt": {"Sprint", "Sprintf"}, "time": {"Duration"},
		"backoff": {"Pause"}, "driver": {}, "erasure": {}, "expiry": {"NotYet", "Phrase"}, "headroom": {}, "model": {"ReasonNotOpen", "WaitsForOthers"}, "nodewire": {}, "oldest": {}, "reboot": {}, "release": {}, "tables": {},
	}
	names, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, spec := range file.Imports {
			if _, ok := calls[path.Base(strings.Trim(spec.Path.Value, `"`))]; !ok || spec.Name != nil {
				t.Errorf("%s: got the import %s, want only those that this test lists", name, spec.Path.Value)
			}
		}
		for node := range ast.Preorder(file) {
			call, ok := node.(*ast.CallExpr)
			if !ok {
				continue
			}
			if f, ok := call.Fun.(*ast.SelectorExpr); ok {
				if pkg, ok := f.X.(*ast.Ident); ok && calls[pkg.Name] != nil && !slices.Contains(calls[pkg.Name], f.Sel.Name) {
					t.Errorf("%s: got a call of %s.%s, want only %q", name, pkg.Name, f.Sel.Name, calls[pkg.Name])
				}
			}
		}
	}
}
