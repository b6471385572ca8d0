package promises

import (
	"encoding/json"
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

func TestCompareFindsBrokenPromises(t *testing.T) {
	promised := map[string]string{"kept": "int", "changed": "int", "gone": "int"}
	now := map[string]string{"kept": "int", "changed": "string", "new": "int"}
	want := []string{`changed changed from "int" to "string"`, "gone is gone (it was: int)"}
	if got := compare(promised, now); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestRecordedPromisesAreReadBack: what is recorded is read back, and a meaning may hold the separator.
func TestRecordedPromisesAreReadBack(t *testing.T) {
	want := map[string]string{"b": "x: y", "a": ""}
	file := filepath.Join(t.TempDir(), "record.txt")
	if err := os.WriteFile(file, []byte(format(want)), 0o600); err != nil {
		t.Fatal(err)
	}
	got, err := read(file)
	if err != nil || !maps.Equal(got, want) {
		t.Errorf("got %q, %v, want %q", got, err, want)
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

func TestAddOpenAPIListsOperations(t *testing.T) {
	got := map[string]string{}
	err := AddOpenAPI(got, []byte(`{"paths":{"/a/{b}":{"parameters":[{"in":"path","name":"b","required":true}],
  "get":{"parameters":[{"in":"query","name":"c"}],"responses":{"200":{"content":{"application/json":{"schema":{"$ref":"#/components/schemas/x"}}}},"default":{}}}}},
  "components":{"schemas":{"x":{"type":"object","properties":{"d":{"type":"array","items":{"type":"string"}}}}}}}`))
	want := map[string]string{
		"GET /a/{b}": "requires b", "GET /a/{b} takes b in the path": "parameter", "GET /a/{b} takes c in the query": "parameter", "GET /a/{b} answers 200": "possible",
		"GET /a/{b} answers 200 application/json ": "object", "GET /a/{b} answers 200 application/json .d": "array", "GET /a/{b} answers 200 application/json .d[]": "string",
	}
	if err != nil || !maps.Equal(got, want) {
		t.Errorf("got %q, %v, want %q", got, err, want)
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

func TestAddSchemaListsProperties(t *testing.T) {
	var schema map[string]any
	if err := json.Unmarshal([]byte(`{"type":"object","required":["a"],"definitions":{"b":{"type":"string","enum":["x"]}},
  "properties":{"a":{"type":"integer","default":3,"maximum":9},"b":{"type":"array","items":{"$ref":"#/definitions/b"}}}}`), &schema); err != nil {
		t.Fatal(err)
	}
	want := map[string]string{
		"s": `object, required ["a"]`, "s.a": "integer, default 3", "s.b": "array", "s.b[]": "string, one of a list", "s.b[] = x": "taken",
	}
	got := map[string]string{}
	if err := AddSchema(got, "s", schema); err != nil || !maps.Equal(got, want) {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}

func TestAddValuesListsKeys(t *testing.T) {
	want := map[string]string{".a[0]": "1", ".a[1].b": `"1"`}
	got := map[string]string{}
	if err := AddValues(got, "", []byte(`{"a":[1,{"b":"1"}],"c":null}`)); err != nil || !maps.Equal(got, want) {
		t.Errorf("got %q, %v, want %q", got, err, want)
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
