package ccfcalls

import (
	"maps"
	"slices"
	"strings"

	"github.com/dop251/goja/ast"
	"github.com/dop251/goja/file"
	"github.com/dop251/goja/parser"
	"github.com/dop251/goja/token"
)

// Call is a call of a function that the ccf object does not have.
type Call struct {
	Script int    // index of the script
	At     int    // position in its text, in bytes
	Name   string // such as "ccf.crypto.isValid"
	Near   string // the most similar existing name, or ""
}

// Missing returns the calls of missing functions in the scripts of an application, in
// order. texts are scripts, not modules. Texts that cannot be parsed are skipped.
func Missing(texts []string, at Place) []Call {
	scripts := make([]*ast.Program, len(texts))
	for i, text := range texts {
		scripts[i] = parse(text)
	}
	return MissingInTrees(scripts, at)
}

// parse returns nil if it cannot read a text.
func parse(text string) (program *ast.Program) {
	defer func() {
		if recover() != nil { // the text comes from outside
			program = nil
		}
	}()
	program, err := parser.ParseFile(nil, "", text, parser.IgnoreRegExpErrors, parser.WithDisableSourceMaps)
	if err != nil {
		return nil
	}
	return program
}

// MissingInTrees does the same as Missing, for scripts that are already parsed.
func MissingInTrees(scripts []*ast.Program, at Place) []Call {
	f := finder{known: map[string]bool{}, tested: map[string]bool{}, open: map[string]bool{}, seen: map[ast.Node]bool{}}
	for _, name := range append(Members(at), sometimes...) {
		f.known[name] = true
	}
	f.names = slices.Sorted(maps.Keys(f.known))
	for i, script := range scripts {
		if script != nil {
			f.read(i, script)
		}
	}
	type neighbour struct {
		name     string
		distance int
	}
	nearest := map[string]neighbour{} // of what is missing
	var out []Call
	for _, c := range f.calls {
		missing := f.missing(c.path)
		if missing == "" {
			continue
		}
		near, looked := nearest[missing]
		if !looked {
			near.name, near.distance = f.nearest(missing)
			nearest[missing] = near
		}
		const slip = 2 // letters
		if c.caught && (near.distance == 0 || near.distance > slip) {
			continue // to catch what it throws is a way to test for it
		}
		out = append(out, Call{Script: c.script, At: c.at, Name: "ccf." + missing, Near: near.name})
	}
	return out
}

// finder collects what scripts do with ccf.
type finder struct {
	known  map[string]bool
	names  []string        // those that are known, sorted
	tested map[string]bool // members that are looked at, or set, and not called
	open   map[string]bool // objects to which somebody may have added members; "" is ccf
	seen   map[ast.Node]bool
	calls  []call

	imports map[string]bool // variables of the script at hand; see importsOf
}

type call struct {
	script, at int
	path       []string
	caught     bool
}

// missing is the part of a path that does not exist, or "".
func (f *finder) missing(path []string) string {
	object := ""
	for _, member := range path[:min(len(path), 2)] {
		name := member
		if object != "" {
			name = object + "." + member
		}
		if f.open[object] || f.tested[name] && !f.known[name] || slices.Contains(inherited, member) {
			return ""
		}
		if !f.known[name] {
			return name
		}
		if !f.hasMembers(name) {
			return ""
		}
		object = name
	}
	return ""
}

func (f *finder) hasMembers(name string) bool {
	for known := range f.known {
		if strings.HasPrefix(known, name+".") {
			return true
		}
	}
	return false
}

// read collects from one script. In one that has a ccf of its own, calls say nothing.
func (f *finder) read(script int, program *ast.Program) {
	var caught file.Idx // where the last block ends whose exceptions are caught
	before, own := len(f.calls), false
	f.imports = importsOf(program)
	Walk(program, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.TryStatement:
			if n.Catch != nil {
				caught = max(caught, n.Body.Idx1())
				own = own || binds(n.Catch.Parameter)
			}
		case *ast.Binding:
			if c, ok := f.chainOf(n.Initializer); ok && len(c.path) == 0 && binds(n.Target) && isPlain(n.Target) {
				return false // const ccf = globalThis.ccf
			}
			own = own || binds(n.Target)
			f.taken(n.Target, n.Initializer)
		case *ast.ForDeclaration:
			own = own || binds(n.Target)
		case *ast.ParameterList:
			own = own || binds(n.Rest)
		case *ast.FunctionLiteral:
			own = own || n.Name != nil && n.Name.Name == "ccf"
		case *ast.ClassLiteral:
			own = own || n.Name != nil && n.Name.Name == "ccf"
		case *ast.AssignExpression:
			own = own || binds(n.Left)
			f.taken(n.Left, n.Right)
		case *ast.PropertyKeyed:
			f.passed([]ast.Expression{n.Value})
		case *ast.ReturnStatement:
			f.passed([]ast.Expression{n.Argument})
		case *ast.NewExpression:
			f.passed(n.ArgumentList)
		case *ast.CallExpression:
			f.passed(n.ArgumentList)
			if c, ok := f.chainOf(n.Callee); ok && !c.optional && !c.open && len(c.path) > 0 {
				f.skip(n.Callee)
				f.calls = append(f.calls, call{script, int(n.Idx0()) - 1, c.path, n.Idx0() < caught})
				if slices.Contains(inherited, c.path[len(c.path)-1]) {
					f.open[strings.Join(c.path[:len(c.path)-1], ".")] = true // ccf.hasOwnProperty("x")
				}
			}
		case *ast.UnaryExpression:
			if _, ok := n.Operand.(*ast.Identifier); ok && n.Operator == token.TYPEOF {
				f.seen[n.Operand] = true
			}
		case *ast.BinaryExpression:
			if c, ok := f.chainOf(n.Right); ok && n.Operator == token.IN {
				f.skip(n.Right)
				if name, ok := n.Left.(*ast.StringLiteral); ok {
					f.tested[strings.Join(append(c.path, string(name.Value)), ".")] = true
				} else {
					f.open[c.name()] = true
				}
			}
		case ast.Expression:
			f.mention(n)
		}
		return true
	})
	if own {
		f.calls = f.calls[:before]
	}
}

// mention notes a path that is not called.
func (f *finder) mention(e ast.Expression) {
	if f.seen[e] {
		return
	}
	c, ok := f.chainOf(e)
	if !ok { // nor is what it begins with
		for of := e; of != nil; of = begin(of) {
			f.seen[of] = true
		}
		return
	}
	f.skip(e)
	if c.open || len(c.path) == 0 {
		f.open[c.name()] = true
	}
	for i := range c.path {
		f.tested[strings.Join(c.path[:i+1], ".")] = true
	}
}

// taken notes what becomes of an object that gets another name: a pattern looks at members,
// and under a plain name anything may be looked at or added.
func (f *finder) taken(to, from ast.Expression) {
	c, ok := f.chainOf(from)
	if !ok {
		return
	}
	pattern, ok := to.(*ast.ObjectPattern)
	if !ok || pattern.Rest != nil {
		f.open[c.name()] = true
		return
	}
	f.skip(from)
	for _, p := range pattern.Properties {
		switch p := p.(type) {
		case *ast.PropertyShort: // const { sign } = ccf.crypto
			f.tested[strings.Join(append(slices.Clone(c.path), string(p.Name.Name)), ".")] = true
		case *ast.PropertyKeyed: // const { sign: s } = ccf.crypto
			if key, ok := p.Key.(*ast.StringLiteral); ok {
				f.tested[strings.Join(append(slices.Clone(c.path), string(key.Value)), ".")] = true
			}
		}
	}
}

func isPlain(e ast.Expression) bool { _, ok := e.(*ast.Identifier); return ok }

// passed notes objects that go elsewhere, where members may be looked at or added.
func (f *finder) passed(arguments []ast.Expression) {
	for _, a := range arguments {
		if c, ok := f.chainOf(a); ok {
			f.open[c.name()] = true
		}
	}
}

// skip leaves out the parts of a path that has been dealt with.
func (f *finder) skip(e ast.Expression) {
	Walk(e, func(n ast.Node) bool {
		f.seen[n] = true
		return true
	})
}

// binds says whether a pattern gives the name ccf to something else.
func binds(e ast.Expression) bool {
	found := false
	switch e := e.(type) {
	case *ast.Identifier:
		return e.Name == "ccf"
	case *ast.ArrayPattern, *ast.ObjectPattern:
		Walk(e, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.Identifier:
				found = found || n.Name == "ccf"
			case *ast.PropertyShort:
				found = found || n.Name.Name == "ccf"
			}
			return true
		})
	}
	return found
}

// nearest is the known name whose last part is most similar, with the number of letters
// that differ; "" if none is.
func (f *finder) nearest(missing string) (name string, distance int) {
	last := func(name string) string { return name[strings.LastIndexByte(name, '.')+1:] }
	want := last(missing)
	best, distance := "", len(want)/3+1
	for _, known := range f.names {
		name := last(known)
		d := max(len(want)-len(name), len(name)-len(want)) // at least
		switch {
		case d > 0 && len(want) > 3 && strings.HasPrefix(name, want):
			d = 1 // the begin of a name
		case d <= distance:
			d = letters(want, name)
		}
		// Between equals the one of the same object is meant.
		if d < distance || d == distance && best != "" && strings.HasPrefix(known, missing[:len(missing)-len(want)]) && !strings.HasPrefix(best, missing[:len(missing)-len(want)]) {
			best, distance = known, d
		}
	}
	if best == "" {
		return "", len(want)
	}
	return "ccf." + best, distance
}

// letters is how many letters make one word of another (Levenshtein), without regard to
// case.
func letters(a, b string) int {
	a, b = strings.ToLower(a), strings.ToLower(b)
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range a {
		corner := row[0]
		row[0] = i + 1
		for j := range b {
			cost := corner
			if a[i] != b[j] {
				cost++
			}
			corner = row[j+1]
			row[j+1] = min(cost, row[j]+1, corner+1)
		}
	}
	return row[len(b)]
}
