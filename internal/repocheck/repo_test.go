package synod_test

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/printer"
	"go/token"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
)

// The project's conventions as a test over its own files. What is made from
// the code (docs/internals/limits.md, the depguard rules of .golangci.yml) is rewritten
// by -update and reviewed as a diff.

var update = flag.Bool("update", false, "rewrite the files that are made from the code")

// pkg is what `go list` says of a package.
type pkg struct {
	ImportPath   string
	Dir          string
	Name         string
	GoFiles      []string
	TestGoFiles  []string
	XTestGoFiles []string
	Imports      []string
	Error        *struct{ Err string }
}

var goList = sync.OnceValues(func() ([]byte, error) { return exec.Command("go", "list", "-e", "-json", "./...").Output() })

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
			continue // only tests, or a folder that another build tag fills
		}
		all = append(all, p)
	}
	return all
}

// rule is a row of the table of imports.
type rule struct {
	path    string   // import path
	imports []string // import paths below the module
}

func readText(t *testing.T, name string) string {
	t.Helper()
	b, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// modulePath turns a name of the tables into an import path.
func modulePath(name string) string {
	switch first, _, _ := strings.Cut(name, "/"); first {
	case "synod":
		return name
	case "app", "receipt", "client", "serve", "constitutions", "jsapp", "cmd", "examples", "e2e":
		return "synod/" + name
	default:
		return "synod/internal/" + name
	}
}

// table returns the rows of the table between the marks called name, in
// ARCHITECTURE.md: the first cell, and the list in the second.
func table(t *testing.T, name string) [][2][]string {
	t.Helper()
	_, text, _ := strings.Cut(readText(t, "ARCHITECTURE.md"), "<!-- "+name+" -->")
	text, _, ok := strings.Cut(text, "<!-- /"+name+" -->")
	if !ok {
		t.Fatalf("ARCHITECTURE.md has no table of %s", name)
	}
	list := func(cell string) []string {
		if cell = strings.ReplaceAll(strings.TrimSpace(cell), "`", ""); cell == "–" {
			return nil
		}
		return strings.Split(cell, ", ")
	}
	var rows [][2][]string
	_, text, _ = strings.Cut(text, "|---|") // below the heads
	for line := range strings.SplitSeq(text, "\n") {
		if cells := strings.Split(line, "|"); len(cells) == 4 && strings.HasPrefix(line, "| ") {
			rows = append(rows, [2][]string{list(cells[1]), list(cells[2])})
		}
	}
	return rows
}

func importTable(t *testing.T) []rule {
	t.Helper()
	var rules []rule
	for _, row := range table(t, "imports") {
		for _, name := range row[0] {
			r := rule{path: modulePath(name)}
			for _, i := range row[1] {
				r.imports = append(r.imports, modulePath(i))
			}
			rules = append(rules, r)
		}
	}
	return rules
}

// libraryTable returns who may import which third-party library: import paths
// by the prefix of the library's.
func libraryTable(t *testing.T) map[string][]string {
	t.Helper()
	libraries := map[string][]string{}
	for _, row := range table(t, "libraries") {
		for _, library := range row[0] {
			for _, p := range row[1] {
				libraries[library] = append(libraries[library], modulePath(p))
			}
		}
	}
	return libraries
}

func under(p, prefix string) bool { return p == prefix || strings.HasPrefix(p, prefix+"/") }

// ruleFor finds the row of the longest path that holds p.
func ruleFor(rules []rule, p string) *rule {
	var found *rule
	for i, r := range rules {
		if (p == r.path || r.path != "synod" && under(p, r.path)) && (found == nil || len(r.path) > len(found.path)) {
			found = &rules[i]
		}
	}
	return found
}

// allows tells whether the row lets its packages import another of the module.
func (r *rule) allows(imp string) bool {
	return imp == "synod" || r.path != "synod" && under(imp, r.path) ||
		slices.ContainsFunc(r.imports, func(i string) bool { return under(imp, i) })
}

func TestTidyImports(t *testing.T) {
	rules, libraries, used := importTable(t), libraryTable(t), map[string]bool{}
	for _, p := range listPackages(t) {
		if under(p.ImportPath, "synod/e2e") || under(p.ImportPath, "synod/tools") {
			continue
		}
		r := ruleFor(rules, p.ImportPath)
		if r == nil {
			t.Errorf("%s is not in ARCHITECTURE.md's table of imports", p.ImportPath)
			continue
		}
		for _, imp := range p.Imports {
			if under(imp, "synod") {
				if !r.allows(imp) {
					t.Errorf("%s imports %s: the table in ARCHITECTURE.md does not allow it", p.ImportPath, imp)
				}
				continue
			}
			if first, _, _ := strings.Cut(imp, "/"); !strings.Contains(first, ".") {
				continue // standard library
			}
			allowed := false
			for library, by := range libraries {
				if under(imp, library) && slices.Contains(by, p.ImportPath) {
					allowed, used[library+" "+p.ImportPath] = true, true
				}
			}
			if !allowed {
				t.Errorf("%s imports %s: the table of libraries in ARCHITECTURE.md does not allow it", p.ImportPath, imp)
			}
		}
	}
	for library, by := range libraries {
		for _, p := range by {
			if !used[library+" "+p] {
				t.Errorf("ARCHITECTURE.md allows %s to import %s, which it does not", p, library)
			}
		}
	}
}

// TestTidyTransport keeps one way to make a client's transport: others speak HTTP/1.1
// alone as soon as they have a TLS configuration, and some interfaces do not.
func TestTidyTransport(t *testing.T) {
	for _, p := range listPackages(t) {
		if p.ImportPath == "synod/internal/net/transport" || strings.HasPrefix(p.ImportPath, "synod/e2e") || strings.HasPrefix(p.ImportPath, "synod/tools") {
			continue
		}
		for _, name := range p.GoFiles {
			if strings.Contains(readText(t, path.Join(p.Dir, name)), "http.Transport{") {
				t.Errorf("%s/%s makes an http.Transport: use internal/net/transport", p.ImportPath, name)
			}
		}
	}
}

var opensFile = regexp.MustCompile(`\b(os\.(Open|OpenFile|OpenRoot|ReadFile|WriteFile|Create|DirFS)|textfile\.Read(PEM|Bytes)?)\([^"]`)

// TestTidyHostFiles keeps one way for a node to open a file whose name is no constant: the host
// chooses such names, and they may lead to the node's memory.
func TestTidyHostFiles(t *testing.T) {
	const node, store = "synod/internal/node", "synod/internal/store"
	ofKernel := []string{node + "/join/local_user.go", node + "/tee/tsm.go"} // fixed directories
	for _, p := range listPackages(t) {
		if !slices.ContainsFunc([]string{node, "synod/serve", "synod/internal/consensus", store + "/snapshot", store + "/sealing", store + "/check"},
			func(dir string) bool { return under(p.ImportPath, dir) }) {
			continue
		}
		for _, name := range p.GoFiles {
			if call := opensFile.FindStringSubmatch(readText(t, path.Join(p.Dir, name))); call != nil && !slices.Contains(ofKernel, p.ImportPath+"/"+name) {
				t.Errorf("%s/%s calls %s: use ledger.FS, hostfile or wholefile.Write", p.ImportPath, name, call[1])
			}
		}
	}
}

// usesKey finds private keys, and the functions that export a secret, sign a digest, or change the
// node's ledger secrets.
var usesKey = regexp.MustCompile(`\b(ecdsa|rsa|hpke)\.PrivateKey\b|\bidentity\.(KeyPEM|SignDigest|Endorse|EndorseService|SelfSigned)\(|` +
	`\bsecrets\.(EncryptToMember|EncryptLabelled|NewSecret|NewWrappingKey(On)?)\(|(?i:secret|latest)\.(Bytes|Wrap|Encrypt)\(|\bsealing\.Service\b|` +
	`LedgerSecrets\(\)\.(Add|Set|Keep|Truncate)\(`)

// TestTidyCustody keeps one way by which keys enter and leave a node.
func TestTidyCustody(t *testing.T) {
	const node = "synod/internal/node"
	for _, p := range listPackages(t) {
		if p.ImportPath == node+"/custody" || !under(p.ImportPath, node) && !under(p.ImportPath, "synod/internal/consensus") && p.ImportPath != "synod/serve" {
			continue
		}
		for _, name := range p.GoFiles {
			if use := usesKey.FindString(readText(t, path.Join(p.Dir, name))); use != "" {
				t.Errorf("%s/%s has %s: move this into package custody", p.ImportPath, name, use)
			}
		}
	}
}

// holdsSecret finds the fields that TestTidySecrets is about, as "name type". A *secrets.Secret
// hides itself.
var holdsSecret = regexp.MustCompile(`(?i)\b(ecdsa|rsa|ecdh|ed25519|hpke)\.privatekey\b|\btls\.certificate\b|\bcrypto\.(signer|decrypter|privatekey)\b|` +
	`^\S*(privkey|private_?key|keypem|raw_?key|secretkey|password|passphrase|token) (string|\[\d*\w*\]byte|tables\.bytes)$`)

// TestTidySecrets keeps keys, tokens and passwords out of logs and errors: what holds them
// is hidden from package fmt and from logs.
func TestTidySecrets(t *testing.T) {
	hidden, structs := map[string]bool{}, map[string]string{} // by package and type
	parsed(t, func(p pkg, file *ast.File, set *token.FileSet) {
		if under(p.ImportPath, "synod/internal/lab") || under(p.ImportPath, "synod/e2e") || p.ImportPath == "synod/app/apptest" || p.ImportPath == "synod/internal/crypto/attest/simulated" {
			return // keys of tests
		}
		text := func(n ast.Node) string {
			var b strings.Builder
			if err := printer.Fprint(&b, set, n); err != nil {
				t.Fatal(err)
			}
			return b.String()
		}
		ast.Inspect(file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				if n.Recv != nil && n.Name.Name == "LogValue" {
					hidden[p.ImportPath+"."+strings.TrimPrefix(text(n.Recv.List[0].Type), "*")] = true
				}
			case *ast.TypeSpec:
				body, ok := n.Type.(*ast.StructType)
				if !ok {
					return true
				}
				name := p.ImportPath + "." + n.Name.Name
				for _, f := range body.Fields.List {
					kind := text(f.Type)
					if kind == "redact.Struct" {
						hidden[name] = true
					}
					for _, field := range f.Names {
						if !strings.HasPrefix(kind, "func") && holdsSecret.MatchString(field.Name+" "+kind) {
							structs[name] = field.Name
						}
					}
				}
			}
			return true
		})
	})
	if len(structs) < 10 {
		t.Errorf("only %d structs hold secrets: %v", len(structs), structs)
	}
	for name, field := range structs {
		if !hidden[name] {
			t.Errorf("%s has the secret %s and can be logged: embed redact.Struct (internal/base/redact)", name, field)
		}
	}
}

// TestTidyDepguard keeps the lint's rules equal to the tables.
func TestTidyDepguard(t *testing.T) {
	const begin, end = "        # begin: made by `make tidy` from the tables in ARCHITECTURE.md\n", "        # end\n"
	var b strings.Builder
	rules, libraries := importTable(t), libraryTable(t)
	for _, r := range rules {
		dir := strings.TrimPrefix(r.path, "synod/")
		files := "**/" + dir + "/**"
		if r.path == "synod" {
			dir, files = "root", "*.go"
		}
		for _, below := range rules { // folders that have a row of their own
			if r.path != "synod" && strings.HasPrefix(below.path, r.path+"/") {
				files += `", "!**/` + strings.TrimPrefix(below.path, "synod/") + "/**"
			}
		}
		fmt.Fprintf(&b, "        %s:\n          list-mode: strict\n          files: [\"%s\", \"!$test\"]\n          allow:\n            - $gostd\n            - synod$\n",
			strings.ReplaceAll(dir, "/", "-"), files)
		allowed := slices.Clone(r.imports)
		if r.path != "synod" {
			allowed = append(allowed, r.path)
		}
		for library, by := range libraries {
			if slices.ContainsFunc(by, func(p string) bool { return ruleFor(rules, p).path == r.path }) {
				allowed = append(allowed, library)
			}
		}
		slices.Sort(allowed)
		for i, a := range slices.Compact(allowed) {
			// depguard finds only the nearest entry, so a folder must not be below another.
			if slices.ContainsFunc(allowed[:i], func(above string) bool { return strings.HasPrefix(a, above+"/") }) {
				continue
			}
			fmt.Fprintf(&b, "            - %s\n", a)
		}
	}
	text := readText(t, ".golangci.yml")
	before, rest, ok := strings.Cut(text, begin)
	got, after, ok2 := strings.Cut(rest, end)
	if !ok || !ok2 {
		t.Fatal(".golangci.yml lost the marks of its depguard rules")
	}
	if got == b.String() {
		return
	}
	if !*update {
		t.Fatal("the depguard rules in .golangci.yml are not those of ARCHITECTURE.md: run make tidy")
	}
	writeFile(t, ".golangci.yml", before+begin+b.String()+end+after)
}

func writeFile(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(text), 0o644); err != nil { //nolint:gosec // a file of the repository
		t.Fatal(err)
	}
}

func TestTidyPackageComments(t *testing.T) {
	for _, p := range listPackages(t) {
		if p.Name != "main" && !slices.Contains(p.GoFiles, "doc.go") {
			t.Errorf("%s has no doc.go", p.ImportPath)
		}
	}
}

// sources calls fn for every text file that is ours.
func sources(t *testing.T, fn func(name, text string)) {
	t.Helper()
	skip := []string{".git", ".cache", ".venv", "bin", "built", "dist", "generated", "node_modules", "testdata", "workspace"}
	err := fs.WalkDir(os.DirFS("."), ".", func(name string, d fs.DirEntry, err error) error {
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
		case ".go", ".js", ".ts", ".md", ".py", ".yml", ".sh", ".json", "":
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

func TestTidyWords(t *testing.T) {
	elsewhere := regexp.MustCompile(`/(ro` + `ot|tm` + `p)/$`) // tools/release names paths in images, and in a Debian of its own
	banned := []struct {
		parts string // each match has one of these, in lower case: a search for them is much faster than expr
		expr  *regexp.Regexp
		why   string
	}{
		{"todo|fixme|xxx|hack", regexp.MustCompile(`\b(TO` + `DO|FIX` + `ME|XX` + `X|HA` + `CK)\b`), "finish it, or file an issue"},
		{"implemented", regexp.MustCompile(`(?i)\bnot (yet )?imple` + `mented\b`), "finish it, or say what is done instead"},
		{"/work|/farm|/root|/tmp", regexp.MustCompile(`(^|[^A-Za-z0-9_.])/(wo` + `rk|fa` + `rm|ro` + `ot|tm` + `p)/`), "names a path of one machine"},
		{"ane", regexp.MustCompile(`(?i)\ban` + `ew\b`), "write again"},
		{"of be", regexp.MustCompile(`(?i)\bof be` + `fore\b`), "write earlier, or from before"},
		{"nothing", regexp.MustCompile(`(?i)\b(comes? t` + `o nothing|nothing is to d` + `o)\b`), "write fails, or nothing to do"},
		{" on after", regexp.MustCompile(`(?i)\b(go|goes|went) on af` + `ter\b`), "write resumes from, or continues after"},
		{" no ", regexp.MustCompile(`%[a-z] (is|are) n` + `o ([a-km-z]|l[^o])`), "write is not a"},
		{" is no", regexp.MustCompile(`(?i)\bthat there is n` + `ot\b|\bwho is n` + `o [a-km-z]`), "name the missing thing"},
		{"obvious|simply|you know", regexp.MustCompile(`(?i)\b(obvi` + `ously|sim` + `ply put|as you kn` + `ow)\b`), "say it or leave it out"},
	}
	sources(t, func(name, text string) {
		for i, line := range strings.Split(text, "\n") {
			lower := strings.ToLower(line)
			for _, b := range banned {
				for part := range strings.SplitSeq(b.parts, "|") {
					if !strings.Contains(lower, part) {
						continue
					}
					m := b.expr.FindString(line)
					if m != "" && !strings.Contains(line, "CodeNotImplemented") && !(strings.HasPrefix(name, "tools/release/") && elsewhere.MatchString(m)) {
						t.Errorf("%s:%d: %q: %s", name, i+1, m, b.why)
					}
					break
				}
			}
		}
	})
}

// TestTidyTestsDoNotSleep lets only tests in a synctest bubble sleep: their
// clock is not the machine's.
func TestTidyTestsDoNotSleep(t *testing.T) {
	sources(t, func(name, text string) {
		if strings.HasSuffix(name, "_test.go") && name != "tidy_test.go" && !strings.Contains(text, `"testing/synctest"`) &&
			strings.Contains(text, "time.Sleep(") {
			t.Errorf("%s sleeps: poll for what it waits for, or use testing/synctest", name)
		}
	})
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

var limitName = regexp.MustCompile(`^([mM]ax|[dD]efault)[A-Z]|(Max|Limit|Min|Timeout|Interval)$`)

// TestTidyLimits keeps docs/internals/limits.md the list of the constants that bound or
// default something.
func TestTidyLimits(t *testing.T) {
	var b strings.Builder
	b.WriteString(`# Limits and defaults

Every bound and every default of the code, by package. Made from the constants
by ` + "`make tidy`" + `: change the code, not this page. Durations are Go expressions;
sizes are in bytes unless the constant's comment says otherwise.

| Package | Constant | Value | Why |
|---|---|---|---|
`)
	parsed(t, func(p pkg, file *ast.File, set *token.FileSet) {
		for _, decl := range file.Decls {
			consts, ok := decl.(*ast.GenDecl)
			if !ok || consts.Tok != token.CONST {
				continue
			}
			for _, spec := range consts.Specs {
				writeLimit(&b, p, consts, spec.(*ast.ValueSpec), set)
			}
		}
	})
	if b.String() == readText(t, "docs/internals/limits.md") {
		return
	}
	if !*update {
		t.Fatal("docs/internals/limits.md is not what the constants say: run make tidy")
	}
	writeFile(t, "docs/internals/limits.md", b.String())
}

func writeLimit(b *strings.Builder, p pkg, decl *ast.GenDecl, spec *ast.ValueSpec, set *token.FileSet) {
	for i, name := range spec.Names {
		if !limitName.MatchString(name.Name) || i >= len(spec.Values) {
			continue
		}
		if lit, ok := spec.Values[i].(*ast.BasicLit); ok && lit.Kind == token.STRING {
			continue
		}
		var value bytes.Buffer
		if err := printer.Fprint(&value, set, spec.Values[i]); err != nil {
			continue
		}
		doc := spec.Doc.Text() + " " + spec.Comment.Text()
		if len(decl.Specs) == 1 {
			doc = decl.Doc.Text() + " " + doc
		}
		doc = strings.Join(strings.Fields(doc), " ")
		doc, _, _ = strings.Cut(doc, ". ")
		doc = strings.TrimPrefix(doc, name.Name+" is ")
		fmt.Fprintf(b, "| %s | `%s` | `%s` | %s |\n", strings.TrimPrefix(p.ImportPath, "synod/"), name.Name, value.String(),
			strings.ReplaceAll(doc, "|", "\\|"))
	}
}

// TestTidyGoroutines wants each function that starts a goroutine named in
// docs/internals/goroutines.md.
func TestTidyGoroutines(t *testing.T) {
	page := readText(t, "docs/internals/goroutines.md")
	parsed(t, func(p pkg, file *ast.File, set *token.FileSet) {
		for _, decl := range file.Decls {
			fn, ok := decl.(*ast.FuncDecl)
			if !ok {
				continue
			}
			starts := false
			ast.Inspect(fn, func(n ast.Node) bool {
				switch n := n.(type) {
				case *ast.GoStmt:
					starts = true
				case *ast.CallExpr:
					sel, ok := n.Fun.(*ast.SelectorExpr)
					starts = starts || ok && sel.Sel.Name == "Go" && len(n.Args) == 1
				}
				return true
			})
			if name := path.Base(p.ImportPath) + "." + functionName(fn); starts && !strings.Contains(page, "`"+name+"`") {
				t.Errorf("%s: %s starts a goroutine that docs/internals/goroutines.md does not name", set.Position(fn.Pos()), name)
			}
		}
	})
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

// TestTidyWalks wants every function that ARCHITECTURE.md's walks name to
// exist, in the file that stands beside it.
func TestTidyWalks(t *testing.T) {
	files := map[string][]string{}
	parsed(t, func(p pkg, file *ast.File, set *token.FileSet) {
		for _, decl := range file.Decls {
			if fn, ok := decl.(*ast.FuncDecl); ok {
				name := path.Base(p.ImportPath) + "." + functionName(fn)
				files[name] = append(files[name], path.Base(set.Position(file.Pos()).Filename))
			}
		}
	})
	named := regexp.MustCompile(`\b([a-z]+)\.(?:\(\*(\w+)\)\.)?(\w+)(?:[ (,]+(\w+\.go)\b)?`)
	for i, block := range strings.Split(readText(t, "ARCHITECTURE.md"), "<!-- walks -->") {
		block, _, _ = strings.Cut(block, "<!-- /walks -->")
		if i == 0 {
			continue
		}
		for _, m := range named.FindAllStringSubmatch(block, -1) {
			if m[3] == "go" {
				continue // a file that stands alone
			}
			name := m[1] + "." + m[3]
			if m[2] != "" {
				name = m[1] + "." + m[2] + "." + m[3]
			}
			switch in := files[name]; {
			case in == nil:
				t.Errorf("ARCHITECTURE.md walks through %s, which does not exist", name)
			case m[4] == "":
				t.Errorf("ARCHITECTURE.md does not say that %s is in %s", name, in[0])
			case !slices.Contains(in, m[4]):
				t.Errorf("ARCHITECTURE.md says that %s is in %s: it is in %s", name, m[4], in[0])
			}
		}
	}
}

// TestTidyErrorCodes wants every code on the wire documented.
func TestTidyErrorCodes(t *testing.T) {
	page := readText(t, "docs/reference/errors.md")
	for _, m := range regexp.MustCompile(`(?m)^\tCode\w+\s+= "(\w+)"`).FindAllStringSubmatch(readText(t, "errors.go"), -1) {
		if !strings.Contains(page, "| `"+m[1]+"` |") {
			t.Errorf("docs/reference/errors.md does not list %s", m[1])
		}
	}
}

// TestTidyThreats wants every test that docs/security/threat-model.md names to exist.
func TestTidyThreats(t *testing.T) {
	exists := map[string]bool{}
	sources(t, func(name, text string) {
		if !strings.HasSuffix(name, "_test.go") {
			return
		}
		for _, m := range regexp.MustCompile(`(?m)^func (Test\w+)\(`).FindAllStringSubmatch(text, -1) {
			exists[path.Base(path.Dir(name))+"."+m[1]] = true
		}
	})
	named := regexp.MustCompile("`(\\w+\\.Test\\w+)`").FindAllStringSubmatch(readText(t, "docs/security/threat-model.md"), -1)
	if len(named) == 0 {
		t.Error("docs/security/threat-model.md names no test")
	}
	for _, m := range named {
		if !exists[m[1]] {
			t.Errorf("docs/security/threat-model.md names %s, which does not exist", m[1])
		}
	}
}

// TestTidyDependencies wants a line with the reason for every library.
func TestTidyDependencies(t *testing.T) {
	page := readText(t, "docs/security/trusted-base.md")
	for library := range libraryTable(t) {
		if !strings.Contains(page, "`"+library+"`") {
			t.Errorf("docs/security/trusted-base.md does not mention %s", library)
		}
	}
}

// TestTidyDecisions wants the index of decisions complete.
func TestTidyDecisions(t *testing.T) {
	page := readText(t, "docs/internals/decisions/README.md")
	files, err := os.ReadDir("docs/internals/decisions")
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		if f.Name() != "README.md" && !strings.Contains(page, "("+f.Name()+")") {
			t.Errorf("docs/internals/decisions/README.md does not list %s", f.Name())
		}
	}
}
