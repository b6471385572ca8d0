package config

import (
	"errors"
	"fmt"
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/refpage"
)

const configurationIntro = `# Configuration of a node

` + "`synod-node --config FILE` and `synod node --config FILE`" + ` read a JSON file with these keys. They are the keys
of CCF's nodes; ` + "`--check`" + ` validates a file. Made from the code by ` + "`make tidy`" + `: change ` + "`internal/node/config`" + `, not
this page.

- A *time* is text with a unit: ` + "`us`, `ms`, `s`, `min` or `h`" + `. Without a unit it is in microseconds.
- A *size* is text with a unit: ` + "`B`, `KB`, `MB`, `GB`, `TB` or `PB`" + `, powers of 1024. Without a unit it is in bytes.
- An *address* is host:port.
- Relative file names start at the working directory of the node.
- Unknown keys are refused, except in ` + "`command` and in the interfaces for clients" + `: there, the node warns.
  Files of CCF 3 to 7
  [work as they are](#keys-of-other-releases-of-ccf). [Differences from CCF](../ccf/differences.md) lists what else is stricter.

## Examples

`

// TestReferenceConfiguration keeps docs/reference/configuration.md equal to what
// this package reads. It follows the calls of readConfig through the source.
func TestReferenceConfiguration(t *testing.T) {
	g := parseSource(t)
	g.b.WriteString(configurationIntro)
	for _, example := range []struct{ name, title string }{
		{"start", "Start a service"}, {"join", "Join a service"}, {"recover", "Recover a service"},
	} {
		text, err := os.ReadFile("testdata/example_" + example.name + ".json")
		if err != nil {
			t.Fatal(err)
		}
		if _, err := Parse(text); err != nil {
			t.Errorf("the example %s: %v", example.name, err)
		}
		fmt.Fprintf(&g.b, "%s:\n\n```json\n%s```\n\n", example.title, text)
	}
	g.b.WriteString("## Keys\n\nIn keys, `NAME` stands for a name of your choice and `[]` for each element of a list.\n")
	g.follow(g.funcs["readConfig"], map[types.Object]string{g.param("readConfig", 0): ""}, nil)
	slices.SortStableFunc(g.sections, func(a, b *section) int { return min(len(a.path), 1) - min(len(b.path), 1) })
	for _, s := range g.sections {
		s.write(&g.b)
	}
	writeForeignKeys(&g.b)
	refpage.Keep(t, "configuration.md", g.b.String())
}

func writeForeignKeys(b *strings.Builder) {
	b.WriteString("\n## Keys of other releases of CCF\n\nThe node logs one warning for each of these keys, also with `--check`. " +
		"It refuses a key if it would do less than\nthe key demands.\n\n")
	refpage.Head(b, "Key", "Result", "Reason")
	refpage.Row(b, "`enclave.file`, `enclave.type`", "no effect", NoLibrary)
	refpage.Row(b, "`enclave.platform`", "`Virtual`: no effect. `SNP`: sets `attestation.require_hardware`. `SGX`: refused",
		"a file that asks for hardware must not start a virtual node. Without this key: `SNP`, unless the type or the file's name says virtual")
	refpage.Row(b, "`attestation.environment`", "`security_context_directory` sets `attestation.snp_*_file`. Its other keys are refused on hardware", "the node reads files, not variables")
	for _, k := range slices.Concat(foreignKeys, idleKeys) {
		result := "no effect"
		if k.kind == Refused {
			result = "refused"
		}
		if k.usual != "" {
			result += ", unless it is " + refpage.Code(k.usual)
		}
		refpage.Row(b, refpage.Code(strings.TrimPrefix(strings.Replace(k.in, "*", "NAME", 1)+"."+k.name, ".")), result, refpage.Text(k.why))
	}
}

// section is an object of the configuration.
type section struct {
	path, about string
	rows        [][]string
}

func (s *section) write(b *strings.Builder) {
	if len(s.rows) == 0 {
		return
	}
	title := "Top level"
	if s.path != "" {
		title = refpage.Code(s.path)
	}
	b.WriteString("\n### " + title + "\n\n")
	if s.about != "" {
		b.WriteString(s.about + "\n\n")
	}
	refpage.Head(b, "Key", "Type", "Default", "Meaning")
	for _, row := range s.rows {
		refpage.Row(b, row...)
	}
}

type generator struct {
	b        strings.Builder
	info     *types.Info
	funcs    map[string]*ast.FuncDecl
	docs     map[token.Pos]string // comments of struct fields, by their names' places
	structs  map[string]string    // comments of types
	defaults map[string]reflect.Value
	sections []*section
	shown    map[string]bool // types whose comment has been written
	needed   map[string]bool // keys whose absence readConfig reports itself
}

type noImports struct{}

func (noImports) Import(string) (*types.Package, error) { return nil, errors.New("not needed") }

// parseSource reads the package. Types of other packages stay unknown.
func parseSource(t *testing.T) *generator {
	t.Helper()
	g := &generator{
		info:  &types.Info{Types: map[ast.Expr]types.TypeAndValue{}, Defs: map[*ast.Ident]types.Object{}, Uses: map[*ast.Ident]types.Object{}, Selections: map[*ast.SelectorExpr]*types.Selection{}},
		funcs: map[string]*ast.FuncDecl{}, docs: map[token.Pos]string{}, structs: map[string]string{}, defaults: map[string]reflect.Value{},
		shown: map[string]bool{}, needed: map[string]bool{},
	}
	names, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	set := token.NewFileSet()
	var files []*ast.File
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(set, name, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
		ast.Inspect(file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				g.funcs[n.Name.Name] = n
			case *ast.GenDecl:
				if spec, ok := n.Specs[0].(*ast.TypeSpec); ok {
					g.structs[spec.Name.Name] = n.Doc.Text()
				}
			case *ast.Field:
				for _, name := range n.Names {
					g.docs[name.Pos()] = n.Doc.Text() + " " + n.Comment.Text()
				}
			}
			return true
		})
	}
	conf := types.Config{Importer: noImports{}, Error: func(error) {}}
	conf.Check("config", set, files, g.info) //nolint:errcheck // imports are missing on purpose
	for _, v := range []any{*Default(), DefaultInterface(), defaultEndorsementsServer()} {
		g.addDefaults(reflect.ValueOf(v))
	}
	return g
}

func (g *generator) addDefaults(v reflect.Value) {
	if v.Kind() != reflect.Struct {
		return
	}
	g.defaults[v.Type().Name()] = v
	for i := range v.NumField() {
		g.addDefaults(v.Field(i))
	}
}

func (g *generator) param(function string, i int) types.Object {
	return g.info.Defs[g.funcs[function].Type.Params.List[i].Names[0]]
}

// follow walks through a function; at has the path of each *fields, and texts the
// values of parameters that are texts.
func (g *generator) follow(fn *ast.FuncDecl, at map[types.Object]string, texts map[types.Object]string) {
	results := map[ast.Expr]types.Object{} // where the result of a call goes
	ast.Inspect(fn.Body, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.AssignStmt:
			if id, ok := n.Lhs[0].(*ast.Ident); ok {
				results[n.Rhs[0]] = g.info.Defs[id]
			}
		case *ast.CallExpr:
			if id, ok := n.Fun.(*ast.Ident); ok {
				g.call(id.Name, n.Args, at)
				return true
			}
			sel, ok := n.Fun.(*ast.SelectorExpr)
			if !ok {
				return true
			}
			id, ok := sel.X.(*ast.Ident)
			if !ok {
				return true
			}
			if path, known := at[g.info.Uses[id]]; known {
				g.read(sel.Sel.Name, path, n, at, texts, results[n])
			}
		}
		return true
	})
}

// call follows a function that gets a *fields.
func (g *generator) call(name string, args []ast.Expr, at map[types.Object]string) {
	fn := g.funcs[name]
	if fn == nil {
		return
	}
	inner, texts, found := map[types.Object]string{}, map[types.Object]string{}, false
	for i, arg := range args {
		if i >= len(fn.Type.Params.List) {
			return
		}
		if id, ok := arg.(*ast.Ident); ok {
			if path, known := at[g.info.Uses[id]]; known {
				inner[g.param(name, i)], found = path, true
			}
		} else if text, ok := g.text(arg, nil); ok {
			texts[g.param(name, i)] = text
		}
	}
	if found {
		g.follow(fn, inner, texts)
	}
}

func (g *generator) text(e ast.Expr, texts map[types.Object]string) (string, bool) {
	if v := g.info.Types[e].Value; v != nil && v.Kind() == constant.String {
		return constant.StringVal(v), true
	}
	if id, ok := e.(*ast.Ident); ok {
		text, ok := texts[g.info.Uses[id]]
		return text, ok
	}
	return "", false
}

// read is one call of a method of *fields.
func (g *generator) read(method, path string, call *ast.CallExpr, at, texts map[types.Object]string, result types.Object) {
	if len(call.Args) == 0 || method == "has" || method == "known" {
		return
	}
	name, ok := g.text(call.Args[0], texts)
	if method == "fault" {
		message, _ := g.text(call.Args[1], nil)
		g.needed[path+"."+name] = message == "is required"
		return
	}
	if !ok {
		name = "NAME"
	}
	whole := strings.TrimPrefix(path+"."+name, ".")
	switch method {
	case "object":
		at[result] = whole
	case "objects":
		at[g.info.Defs[call.Args[2].(*ast.FuncLit).Type.Params.List[0].Names[0]]] = whole + "[]"
	default:
		g.key(method, path, name, call.Args[1:])
	}
}

// key adds a row; args begin with the pointer to the field that gets the value.
func (g *generator) key(method, path, name string, args []ast.Expr) {
	to := args[0]
	for {
		switch e := to.(type) {
		case *ast.CallExpr: // a conversion
			to = e.Args[0]
			continue
		case *ast.UnaryExpr:
			to = e.X
			continue
		}
		break
	}
	field := g.info.Selections[to.(*ast.SelectorExpr)]
	of := field.Recv()
	if p, ok := of.(*types.Pointer); ok {
		of = p.Elem()
	}
	owner := of.(*types.Named).Obj().Name()
	i := slices.IndexFunc(g.sections, func(s *section) bool { return s.path == path })
	if i < 0 {
		about := g.structs[owner]
		if path == "" || g.shown[owner] {
			about = ""
		}
		g.shown[owner] = true
		about = strings.TrimPrefix(strings.TrimPrefix(about, owner+" is "), owner+" ")
		g.sections = append(g.sections, &section{path: path, about: refpage.Text(refpage.Sentence(about))})
		i = len(g.sections) - 1
	}
	required := slices.ContainsFunc(args[1:], func(e ast.Expr) bool { id, ok := e.(*ast.Ident); return ok && id.Name == "required" })
	value := g.defaults[owner]
	shown := ""
	if value.IsValid() {
		shown = refpage.Code(written(method, value.FieldByName(field.Obj().Name())))
	}
	kind := g.kind(method, args[1:])
	switch {
	case required || g.needed[path+"."+name]:
		shown = "required"
	case shown == "`0`" && strings.HasSuffix(kind, "at least 1"), shown == "`-1`", shown == "`\"0B\"`": // which no file can say
		shown = ""
	}
	about := refpage.Text(g.docs[field.Obj().Pos()])
	for _, mark := range []string{"Danger:", "Hint:"} {
		about = strings.Replace(about, mark, "**"+mark+"**", 1)
	}
	g.sections[i].rows = append(g.sections[i].rows, []string{refpage.Code(name), kind, shown, about})
}

func (g *generator) kind(method string, args []ast.Expr) string {
	switch method {
	case "str":
		return "text"
	case "strs":
		return "list of texts"
	case "boolean":
		return "true or false"
	case "duration":
		return "time"
	case "integer":
		return "number, at least " + g.info.Types[args[0]].Value.String()
	case "milliseconds":
		return "number"
	case "enum":
		var values []string
		for _, a := range args[1:] {
			text, _ := g.text(a, nil)
			values = append(values, refpage.Code(text))
		}
		return strings.Join(values, ", ")
	}
	return method
}

// written shows a default as a file would have it.
func written(method string, v reflect.Value) string {
	switch {
	case v.Kind() == reflect.Slice || v.Kind() == reflect.String && v.Len() == 0:
		return ""
	case method == "milliseconds":
		return strconv.FormatInt(v.Int()/int64(time.Millisecond), 10)
	case method == "duration":
		for _, unit := range []struct {
			name string
			of   time.Duration
		}{{"h", time.Hour}, {"min", time.Minute}, {"s", time.Second}, {"ms", time.Millisecond}, {"us", time.Microsecond}} {
			if n := time.Duration(v.Int()); n%unit.of == 0 {
				return fmt.Sprintf("%q", fmt.Sprint(int64(n/unit.of), unit.name))
			}
		}
	case method == "size":
		n, units := v.Int(), []string{"B", "KB", "MB", "GB"}
		for n%1024 == 0 && len(units) > 1 && n > 0 {
			n, units = n/1024, units[1:]
		}
		return fmt.Sprintf("%q", fmt.Sprint(n, units[0]))
	case v.Kind() == reflect.String:
		return strconv.Quote(v.String())
	}
	return fmt.Sprint(v.Interface())
}
