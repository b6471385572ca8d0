package repocheck

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"synod/internal/lab/promises"
)

// publicPackages may be imported by other modules.
var publicPackages = []string{"synod", "synod/app", "synod/app/apptest", "synod/client", "synod/constitutions", "synod/jsapp", "synod/receipt", "synod/serve"}

// TestSnapshotOfTheGoAPI compares each exported name of the public packages, and its type, with the snapshot.
func TestSnapshotOfTheGoAPI(t *testing.T) {
	offered := api{}
	for _, p := range typesOf(t, publicPackages) {
		offered.addPackage(p)
	}
	offered["synod/serve.Version"] = "const" // its value changes with each release
	promises.Snapshot(t, "testdata/interfaces/go.txt", offered, *update)
}

// typesOf are the packages as the compiler exports them.
func typesOf(t *testing.T, paths []string) []*types.Package {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "go", append([]string{"list", "-export", "-deps", "-json=ImportPath,Export"}, paths...)...).Output()
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{}
	for dec := json.NewDecoder(bytes.NewReader(out)); dec.More(); {
		var p struct{ ImportPath, Export string }
		if err := dec.Decode(&p); err != nil {
			t.Fatal(err)
		}
		files[p.ImportPath] = p.Export
	}
	reader := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(files[path]) })
	var all []*types.Package
	for _, path := range paths {
		p, err := reader.Import(path)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, p)
	}
	return all
}

// api is what packages export: names, and what a program that uses them relies on.
type api map[string]string

func (a api) addPackage(p *types.Package) {
	for _, name := range p.Scope().Names() {
		object := p.Scope().Lookup(name)
		if !object.Exported() {
			continue
		}
		full := p.Path() + "." + name
		switch object := object.(type) {
		case *types.Const:
			a[full] = fmt.Sprintf("const %s = %s", typeString(object.Type()), object.Val().ExactString())
		case *types.Var:
			a[full] = "var " + typeString(object.Type())
		case *types.Func:
			a[full] = typeString(object.Type())
		case *types.TypeName:
			a.addType(full, object)
		}
	}
}

func (a api) addType(full string, name *types.TypeName) {
	t := name.Type()
	kind := "type"
	if name.IsAlias() {
		kind = "type of another package:"
	}
	if named, ok := types.Unalias(t).(*types.Named); ok {
		kind = strings.TrimSpace(kind + " " + typeParameters(named.TypeParams()))
	}
	switch under := t.Underlying().(type) {
	case *types.Struct:
		a[full] = kind + " struct"
		a.addFields(full, under)
	case *types.Interface:
		a.addInterface(full, kind, under)
		return
	default:
		a[full] = kind + " " + typeString(under)
	}
	if types.Comparable(t) {
		a[full+" =="] = "comparable"
	}
	a.addMethods(full, t)
	a.addMethods(name.Pkg().Path()+".(*"+name.Name()+")", types.NewPointer(t))
}

// addFields adds the fields that can be selected from outside, those of embedded
// structs that have no exported name too. The tag is how a value is written as JSON.
func (a api) addFields(full string, s *types.Struct) {
	for i := range s.NumFields() {
		field := s.Field(i)
		if field.Exported() {
			a[full+"."+field.Name()] = strings.TrimSpace("field " + typeString(field.Type()) + " " + s.Tag(i))
			continue
		}
		if inner, ok := field.Type().Underlying().(*types.Struct); ok && field.Embedded() {
			a.addFields(full, inner)
		}
	}
}

// addInterface adds the methods of an interface. A new method breaks the types that others have
// written for it, unless the interface has an unexported method: nobody else can satisfy it then.
func (a api) addInterface(full, kind string, i *types.Interface) {
	closed := false
	var names []string
	for m := range i.Methods() {
		closed = closed || !m.Exported()
		names = append(names, m.Name())
	}
	switch {
	case closed:
		a[full] = kind + " interface that others cannot satisfy"
	case i.IsMethodSet():
		a[full] = kind + " interface with exactly the methods " + strings.Join(names, ", ")
	default:
		a[full] = kind + " " + typeString(i)
	}
	a.addMethods(full, i)
}

func (a api) addMethods(full string, t types.Type) {
	for m := range types.NewMethodSet(t).Methods() {
		if m.Obj().Exported() {
			a[full+"."+m.Obj().Name()] = typeString(m.Type())
		}
	}
}

// typeString writes a type without the names of parameters: callers do not rely
// on them.
func typeString(t types.Type) string {
	switch t := t.(type) {
	case *types.Signature:
		results := tupleString(t.Results(), false)
		if t.Results().Len() > 1 {
			results = "(" + results + ")"
		}
		return strings.TrimSpace(typeParameters(t.TypeParams()) + "func(" + tupleString(t.Params(), t.Variadic()) + ") " + results)
	case *types.Pointer:
		return "*" + typeString(t.Elem())
	case *types.Slice:
		return "[]" + typeString(t.Elem())
	case *types.Map:
		return "map[" + typeString(t.Key()) + "]" + typeString(t.Elem())
	default:
		return types.TypeString(t, qualify)
	}
}

func tupleString(tuple *types.Tuple, variadic bool) string {
	var all []string
	for v := range tuple.Variables() {
		all = append(all, typeString(v.Type()))
	}
	if variadic {
		all[len(all)-1] = "..." + strings.TrimPrefix(all[len(all)-1], "[]")
	}
	return strings.Join(all, ", ")
}

func typeParameters(list *types.TypeParamList) string {
	var all []string
	for p := range list.TypeParams() {
		all = append(all, p.Obj().Name()+" "+typeString(p.Constraint()))
	}
	if all == nil {
		return ""
	}
	return "[" + strings.Join(all, ", ") + "] "
}

// qualify writes a package of ours that nobody else can import by its name alone:
// where it stands below internal/ may change.
func qualify(p *types.Package) string {
	if strings.HasPrefix(p.Path(), "synod/internal/") {
		return "synod/internal/" + p.Name()
	}
	return p.Path()
}
