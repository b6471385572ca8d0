package repocheck

import (
	"go/parser"
	"go/token"
	"path"
	"slices"
	"strings"
	"testing"
)

// base may be imported by every package.
const base = "synod/internal/base"

// rule is a row of the table of imports.
type rule struct {
	path    string   // import path
	imports []string // import paths below the module
}

// modulePath turns a name of the tables into an import path.
func modulePath(name string) string {
	switch first, _, _ := strings.Cut(name, "/"); first {
	case "synod":
		return name
	case "app", "receipt", "client", "serve", "constitutions", "jsapp", "cmd", "examples", "clients", "deploy", "e2e":
		return "synod/" + name
	default:
		return "synod/internal/" + name
	}
}

// importRules has the tables of imports and of libraries.
const importRules = "internal/repocheck/testdata/imports.txt"

// table returns the rows of a table in importRules: the lists before and after the colon.
func table(t *testing.T, name string) [][2][]string {
	t.Helper()
	_, text, ok := strings.Cut(readText(t, importRules), "\n["+name+"]\n")
	if !ok {
		t.Fatalf("%s has no table of %s", importRules, name)
	}
	text, _, _ = strings.Cut(text, "\n[")
	list := func(cell string) []string { return strings.Fields(strings.ReplaceAll(cell, ",", " ")) }
	var rows [][2][]string
	for line := range strings.SplitSeq(text, "\n") {
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		before, after, ok := strings.Cut(line, ":")
		if !ok {
			t.Fatalf("%s has a line without a colon: %q", importRules, line)
		}
		rows = append(rows, [2][]string{list(before), list(after)})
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
	return imp == "synod" || r.path != "synod" && (under(imp, r.path) || under(imp, base)) ||
		slices.ContainsFunc(r.imports, func(i string) bool { return under(imp, i) })
}

// bankPackages returns the files of examples/bank, each as a package with its imports from outside the example.
// The example is a module of its own, as a user's application is, so listPackages does not see it.
func bankPackages(t *testing.T) []pkg {
	t.Helper()
	var all []pkg
	sources(t, func(name, text string) {
		if !under(name, "examples/bank") || path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") {
			return
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.ImportsOnly)
		if err != nil {
			t.Fatal(err)
		}
		p := pkg{ImportPath: "synod/" + path.Dir(name)}
		for _, spec := range file.Imports {
			imp := strings.Trim(spec.Path.Value, `"`)
			if !under(imp, "example.com/bank") {
				p.Imports = append(p.Imports, imp)
			}
		}
		all = append(all, p)
	})
	return all
}

func TestImportsFollowArchitecture(t *testing.T) {
	rules, libraries, used := importTable(t), libraryTable(t), map[string]bool{}
	for _, p := range append(bankPackages(t), listPackages(t)...) {
		if under(p.ImportPath, "synod/e2e") || under(p.ImportPath, "synod/tools") {
			continue
		}
		r := ruleFor(rules, p.ImportPath)
		if r == nil {
			t.Errorf("%s is not in the table of imports in %s", p.ImportPath, importRules)
			continue
		}
		for _, imp := range p.Imports {
			if under(imp, "synod") {
				if !r.allows(imp) {
					t.Errorf("%s imports %s: the table in %s does not allow it", p.ImportPath, imp, importRules)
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
				t.Errorf("%s imports %s: the table of libraries in %s does not allow it", p.ImportPath, imp, importRules)
			}
		}
	}
	for library, by := range libraries {
		for _, p := range by {
			if !used[library+" "+p] {
				t.Errorf("%s allows %s to import %s, which it does not", importRules, p, library)
			}
		}
	}
}

// TestEachLibraryIsDocumented wants a line with the reason for every library.
func TestEachLibraryIsDocumented(t *testing.T) {
	page := readText(t, "docs/security/trusted-base.md")
	for library := range libraryTable(t) {
		if !strings.Contains(page, "`"+library+"`") {
			t.Errorf("docs/security/trusted-base.md does not mention %s", library)
		}
	}
}

// TestClientsShareOneTransport keeps one way to make a client's transport: others speak HTTP/1.1
// alone as soon as they have a TLS configuration, and some interfaces do not.
func TestClientsShareOneTransport(t *testing.T) {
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

// TestOnlyMainPackagesEmbedThePortal keeps the manual out of test binaries. Otherwise one changed sentence
// would run the tests of each package again that imports the files, directly or not.
func TestOnlyMainPackagesEmbedThePortal(t *testing.T) {
	const dist = "synod/internal/managed/portal/dist"
	for _, p := range listPackages(t) {
		imports := slices.Concat(p.Imports, p.TestImports, p.XTestImports)
		if p.Name != "main" && slices.Contains(imports, dist) {
			t.Errorf("%s imports %s: let the main package pass the files down", p.ImportPath, dist)
		}
	}
}
