package promises

import (
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"testing"
	"time"
)

// failures collects what a helper reports, and does not fail the test.
type failures struct {
	testing.TB
	text string
}

func (f *failures) Errorf(format string, args ...any) { f.text += fmt.Sprintf(format, args...) }

func TestListsFindEachDifference(t *testing.T) {
	file := filepath.Join(t.TempDir(), "list.txt")
	listed := map[string]string{"a": "int", "a.b": "x: y"}
	Snapshot(t, file, listed, true)
	for name, c := range map[string]struct {
		now            map[string]string
		snapshot, keep string // patterns
	}{
		"same":    {listed, `^$`, `^$`},
		"gone":    {map[string]string{"a": "int"}, `upgrade step.*\nGone:\na.b: x: y\nNew:\n$`, `Keep reading.*\na.b: x: y\n$`},
		"new":     {map[string]string{"a": "int", "a.b": "x: y", "c": "int"}, `make tidy.*\nGone:\nNew:\nc: int\n$`, `^These.*\nc: int\n$`},
		"changed": {map[string]string{"a": "bool", "a.b": "x: y"}, `Gone:\na: int\nNew:\na: bool\n$`, `Keep reading.*\na: int\n.*\na: bool\n$`},
	} {
		snapshot := &failures{TB: t}
		Snapshot(snapshot, file, c.now, false)
		if !regexp.MustCompile(c.snapshot).MatchString(snapshot.text) {
			t.Errorf("%s: got %q from Snapshot, want %q", name, snapshot.text, c.snapshot)
		}
		keep := &failures{TB: t}
		Keep(keep, file, c.now)
		if !regexp.MustCompile(c.keep).MatchString(keep.text) {
			t.Errorf("%s: got %q from Keep, want %q", name, keep.text, c.keep)
		}
	}
}

func TestWholeFindsDroppedValues(t *testing.T) {
	got := &failures{TB: t}
	Whole(got, "file", []byte(`{"a":[1,{"b":"1"}],"c":null}`), map[string]any{"a": []int{1}, "more": 2})
	const want = `file: .a[1].b: got "", want "\"1\""`
	if got.text != want {
		t.Errorf("got %s, want %s", got.text, want)
	}
}

func TestAddTypeListsFields(t *testing.T) {
	type own struct {
		More []string `json:"more"`
	}
	type tree struct {
		*own
		Name   string           `json:"name,omitempty"`
		At     time.Time        `json:"at"`
		Below  []tree           `json:"below"`
		Counts map[string]int64 `json:"counts"`
		Raw    json.RawMessage  `json:"raw"`
		Hidden bool             `json:"-"`
	}
	want := map[string]string{".more[]": "string", ".name": "string", ".at": "string", ".below[]": "as above", ".counts.*": "number", ".raw": "any"}
	got := map[string]string{}
	if AddType(got, "", reflect.TypeFor[tree]()); !maps.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAddSourceTypeListsFields(t *testing.T) {
	const source = `package p
type id int
func (id) MarshalText() ([]byte, error)
type own struct { More []string; Name int }
type tree struct {
	Name string
	*own
	ID id "json:\"id,omitempty\""
	Below []tree
	Counts map[string]int64
	Bytes []byte
	Hidden bool "json:\"-\""
}`
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "p.go", source, 0)
	if err != nil {
		t.Fatal(err)
	}
	p, err := (&types.Config{IgnoreFuncBodies: true}).Check("p", files, []*ast.File{file}, nil)
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]string{".More[]": "string", ".Name": "string", ".id": "string", ".Below[]": "as above", ".Counts.*": "number", ".Bytes": "string"}
	got := map[string]string{}
	if AddSourceType(got, "", p.Scope().Lookup("tree").Type()); !maps.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestEachReleaseNeedsStoredData: with a new row in the table, the tests of stored data want its directories.
func TestEachReleaseNeedsStoredData(t *testing.T) {
	text, err := os.ReadFile("../../../docs/compatibility.md")
	if err != nil {
		t.Fatal(err)
	}
	var want []string
	for _, row := range regexp.MustCompile("(?m)^\\| ([0-9.]+) \\| `[0-9a-f]+` \\|").FindAllSubmatch(text, -1) {
		want = append(want, string(row[1]))
	}
	if !slices.Equal(Releases, want) {
		t.Errorf("got %q, want %q as in docs/compatibility.md", Releases, want)
	}
}
