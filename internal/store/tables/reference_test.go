package tables

import (
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"synod/internal/lab/refpage"
)

const tablesIntro = `# Built-in tables

The tables that a node keeps in its key-value store, and those that the managed constitution and a ledger add. Made from the code by ` + "`make tidy`" + `:
change ` + "`internal/store/tables`" + `, not this page.

The prefix of a name decides who can read and write the table:

| Prefix | In the ledger | Written by |
|---|---|---|
| ` + "`public:ccf.gov.`" + ` | plain text | governance: the actions of accepted proposals, and nodes |
| ` + "`public:ccf.internal.`, `public:synod.`" + ` | plain text | nodes only |
| ` + "`ccf.internal.`" + ` | encrypted | nodes only |
| any other ` + "`public:ccf.`" + ` or ` + "`ccf.`" + ` | – | nobody: reserved |
| any other ` + "`public:`" + ` | plain text | the application |
| none of these | encrypted | the application |

[The ` + "`ccf`" + ` object](ccf-object.md#tables) lists what scripts may do with each kind of table.

Keys and values have one of three encodings:

- *raw*: the bytes themselves. Identifiers are 64 hexadecimal digits, as text.
- *json*: compact JSON text.
- *unit*: 8 zero bytes. This is the key of a table that holds one value, and the value of a table that is a set.
`

// addedTables are declared outside this package: in the managed constitution and in package ledgerapp.
const addedTables = "\n## Tables of the managed constitution and of ledgers\n\n" +
	"The first two tables belong to the [managed constitution](../govern/constitutions.md#the-managed-constitution). The others exist only in a key broker or a [ledger](../ledger/api.md).\n\n" +
	"| Table | Holds |\n" +
	"|---|---|\n" +
	"| `public:ccf.gov.synod.added_members` | the members that a proposal has added. All others are the first members |\n" +
	"| `public:ccf.gov.synod.setup` | `true` once the first application, or the first settings of a ledger, are installed. Under the key `sealed_resume`: `true` once the founders' choice of sealed resume is in force |\n" +
	"| `public:ccf.gov.synod.permits`, `public:synod-permits` | in a key broker: each [permit](../develop/workloads.md#after-a-recovery) of members, and of the application: `true`, or `false` once it has ended |\n" +
	"| `public:ccf.gov.synod.ledger_type` | whether the ledger is public or private |\n" +
	"| `public:ccf.gov.synod.ledger_issuers` | the accepted audiences of tokens, by issuer |\n" +
	"| `public:ccf.gov.synod.ledger_users` | the users that members have set |\n" +
	"| `public:confidentialledger.users` | the users that administrators have set. If both tables have a user, the later row holds |\n" +
	"| `public:confidentialledger.roles` | the actions of each custom role |\n" +
	"| `public:confidentialledger.logs`, `public:confidentialledger.large` | the entries of a public ledger |\n" +
	"| `private:confidentialledger.logs`, `private:confidentialledger.large` | the entries of a private ledger |\n" +
	"| `private:synod.record` | the record of the newest entry. Earlier records are only in the ledger's files |\n" +
	"| `private:synod.tags` | the tags that each collection uses |\n" +
	"| `private:synod.sources` | the state of each source of entries |\n" +
	"| `private:synod.source_writers` | the user who has last written each source |\n" +
	"| `public:confidentialledger.ended_keys` | the keys that administrators have ended, as in `public:ccf.gov.synod.ended_keys` |\n" +
	"| `private:synod.roles_given` | when a user got its roles, if one of them was deleted since |\n" +
	"| `private:synod.validity` | the dates of each user's certificate or token, and the certificate's key |\n"

// TestReferenceMatchesTheTables keeps docs/reference/tables.md equal to the names and types
// of this package.
func TestReferenceMatchesTheTables(t *testing.T) {
	p := page{types: map[string]*ast.TypeSpec{}, values: map[string][]string{}, docs: map[string]string{}, shown: map[string]bool{}}
	p.b.WriteString(tablesIntro)
	p.parse(t)
	file, err := parser.ParseFile(token.NewFileSet(), "names.go", nil, parser.ParseComments)
	if err != nil {
		t.Fatal(err)
	}
	for _, decl := range file.Decls {
		if d, ok := decl.(*ast.GenDecl); ok && d.Tok == token.CONST {
			p.group(t, d)
		}
	}
	p.b.WriteString(addedTables)
	p.b.WriteString("\n## Values\n\nThe members of values that are JSON objects. *Optional* members are left out when they have no value.\n")
	before := p.b.String()
	values := map[string]string{}
	for len(p.wanted) > 0 {
		name := p.wanted[0]
		p.wanted = p.wanted[1:]
		p.b.Reset()
		p.value(name)
		values[name] = p.b.String()
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		before += values[name]
	}
	refpage.Keep(t, "tables.md", before)
}

type page struct {
	b      strings.Builder
	types  map[string]*ast.TypeSpec
	docs   map[string]string   // comments of types
	values map[string][]string // of types that are texts, their constants
	wanted []string            // types that a table mentions, in order
	shown  map[string]bool
}

// parse reads the types of the package.
func (p *page) parse(t *testing.T) {
	names, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		text, err := os.ReadFile(name) //nolint:gosec // a file of this package
		if err != nil {
			t.Fatal(err)
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		for _, decl := range file.Decls {
			d, ok := decl.(*ast.GenDecl)
			if !ok {
				continue
			}
			for _, spec := range d.Specs {
				switch spec := spec.(type) {
				case *ast.TypeSpec:
					p.types[spec.Name.Name], p.docs[spec.Name.Name] = spec, d.Doc.Text()
				case *ast.ValueSpec:
					if of, ok := spec.Type.(*ast.Ident); ok && len(spec.Values) == 1 {
						if lit, ok := spec.Values[0].(*ast.BasicLit); ok {
							p.values[of.Name] = append(p.values[of.Name], unquote(lit))
						}
					}
				}
			}
		}
	}
}

func unquote(lit *ast.BasicLit) string {
	s, err := strconv.Unquote(lit.Value)
	if err != nil {
		return lit.Value
	}
	return s
}

// group writes the tables of one declaration. The comment of a name is "key →
// value; description".
func (p *page) group(t *testing.T, d *ast.GenDecl) {
	title, _, _ := strings.Cut(d.Doc.Text(), "\n\n")
	title, _, _ = strings.Cut(strings.Join(strings.Fields(title), " "), " (CCF:")
	if strings.HasPrefix(title, "The prefixes") {
		return
	}
	p.b.WriteString("\n## " + strings.TrimSuffix(title, ".") + "\n\n")
	refpage.Head(&p.b, "Table", "Key", "Value", "Holds")
	for _, spec := range d.Specs {
		spec := spec.(*ast.ValueSpec)
		types, about, ok := strings.Cut(strings.TrimSpace(spec.Comment.Text()), "; ")
		key, value, ok2 := strings.Cut(types, " → ")
		if !ok || !ok2 {
			t.Fatalf("%s: the comment is not \"key → value; description\"", spec.Names[0].Name)
		}
		refpage.Row(&p.b, refpage.Code(unquote(spec.Values[0].(*ast.BasicLit))), p.encoded(key), p.encoded(value), refpage.Text(about))
	}
}

// encoded shows a key or a value with its encoding last, as in "member ID raw".
func (p *page) encoded(s string) string {
	i := strings.LastIndexByte(s, ' ')
	if i < 0 {
		return "*" + s + "*"
	}
	return p.named(s[:i]) + ", *" + s[i+1:] + "*"
}

// named links the name of a type to its members, and shows other words as text.
func (p *page) named(s string) string {
	list, prefix := strings.CutPrefix(s, "[]")
	if prefix {
		return "list of " + p.named(list)
	}
	if s == "Bytes" {
		return "Base64"
	}
	if p.types[s] == nil {
		return refpage.Text(s)
	}
	if !p.shown[s] {
		p.shown[s] = true
		p.wanted = append(p.wanted, s)
	}
	return "[" + s + "](#" + strings.ToLower(s) + ")"
}

func (p *page) value(name string) {
	p.b.WriteString("\n### " + name + "\n\n")
	spec, comments := p.types[name], map[string]string{}
	if of, ok := spec.Type.(*ast.StructType); ok {
		for _, f := range of.Fields.List {
			comments[f.Names[0].Name] = strings.Join(strings.Fields(f.Doc.Text()+" "+f.Comment.Text()), " ")
		}
	}
	if wire := p.types[strings.ToLower(name[:1])+name[1:]+"JSON"]; wire != nil {
		spec = wire // its form in JSON is a type of its own
	}
	fields, ok := spec.Type.(*ast.StructType)
	if !ok {
		p.b.WriteString(refpage.Sentence(p.jsonType(spec.Type)))
		if of := p.values[name]; of != nil {
			p.b.WriteString(" " + oneOf(of) + ".")
		}
		p.b.WriteString("\n")
		return
	}
	refpage.Head(&p.b, "Property", "Type", "Present", "Meaning")
	for _, f := range fields.Fields.List {
		tag := reflect.StructTag(strings.Trim(f.Tag.Value, "`")).Get("json")
		key, options, _ := strings.Cut(tag, ",")
		present := "always"
		if options != "" {
			present = "optional"
		}
		refpage.Row(&p.b, refpage.Code(key), p.jsonType(f.Type), present, refpage.Text(comments[f.Names[0].Name]))
	}
}

func oneOf(values []string) string {
	for i, v := range values {
		values[i] = refpage.Code(v)
	}
	return "One of " + strings.Join(values, ", ")
}

// jsonType says what a Go type is in JSON.
func (p *page) jsonType(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.StarExpr:
		return p.jsonType(e.X)
	case *ast.ArrayType:
		return "list of " + p.jsonType(e.Elt)
	case *ast.MapType:
		return "object, by " + p.jsonType(e.Key) + ": " + p.jsonType(e.Value)
	case *ast.SelectorExpr:
		switch name := e.Sel.Name; name {
		case "RawMessage":
			return "any JSON"
		case "SeqNo", "View":
			return strings.ToLower(name)
		case "TxID":
			return "transaction ID"
		default:
			return strings.ToLower(strings.TrimSuffix(name, "ID")) + " ID"
		}
	case *ast.Ident:
		switch e.Name {
		case "string":
			return "text"
		case "bool":
			return "boolean"
		case "uint64", "uint32":
			return "number"
		}
		return p.named(e.Name)
	}
	return "any JSON"
}
