package repocheck

import (
	"go/ast"
	"go/token"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"synod/internal/lab/testkit/tier"
)

// TestWalksNameExistingFunctions wants every function that ARCHITECTURE.md's walks name to
// exist, in the file that stands beside it.
func TestWalksNameExistingFunctions(t *testing.T) {
	tier.Check(t)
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

// TestErrorCodesAreDocumented wants every code on the wire documented.
func TestErrorCodesAreDocumented(t *testing.T) {
	page := readText(t, "docs/reference/errors.md")
	_, management, _ := strings.Cut(page, "## Management API")
	constant := regexp.MustCompile(`(?m)^\tCode\w+\s+= "(\w+)"`)
	for file, section := range map[string]string{
		"errors.go":                        page,
		"internal/managed/api/error.go":    management,
		"internal/managed/azure/errors.go": management,
		"internal/managed/model/errors.go": management,
	} {
		codes := constant.FindAllStringSubmatch(readText(t, file), -1)
		if len(codes) == 0 {
			t.Errorf("got no code in %s, want some", file)
		}
		for _, m := range codes {
			if !strings.Contains(section, "| `"+m[1]+"` |") {
				t.Errorf("docs/reference/errors.md does not list %s of %s", m[1], file)
			}
		}
	}
}

// defenceTests names the tests of each attack. tools/left-out reads it too.
const defenceTests = "internal/repocheck/testdata/defences.txt"

// TestEachAttackHasTests wants tests for each attack that the pages describe. A row names its attack in a
// comment, which readers do not see, so that its sentence stands only once:
//
//	| A client presents a huge key. <!-- huge-key --> | … |
func TestEachAttackHasTests(t *testing.T) {
	pages := readText(t, "docs/security/defences.md") + readText(t, "docs/security/key-custody.md")
	// An attack is a sentence in a row's first cell. Headers and terms have no full stop.
	rows := regexp.MustCompile(`(?m)^\| ([^|]+\.)(?: <!--([^|]*)-->)? \|`).FindAllStringSubmatch(pages, -1)
	if len(rows) == 0 {
		t.Error("docs/security describes no attack")
	}
	tested := map[string]bool{}
	for _, m := range regexp.MustCompile(`(?m)^([^#\s].*)\n\t\w+\.Test`).FindAllStringSubmatch(readText(t, defenceTests), -1) {
		tested[m[1]] = true
	}
	described := map[string]bool{}
	for _, row := range rows {
		sentence, name := row[1], strings.TrimSpace(row[2])
		switch {
		case name == "":
			t.Errorf("the attack %q has no name: end its cell with <!-- NAME -->, and list its tests in %s", sentence, defenceTests)
		case described[name]:
			t.Errorf("two attacks have the name %s: give %q a name and tests of its own", name, sentence)
		case !tested[name]:
			t.Errorf("%s names no test for %s: %q", defenceTests, name, sentence)
		}
		described[name] = true
	}
	for name := range tested {
		if !described[name] {
			t.Errorf("%s has the attack %s, which docs/security lacks", defenceTests, name)
		}
	}
}

// TestThreatModelNamesExistingTests wants the tests of the defences to exist.
func TestThreatModelNamesExistingTests(t *testing.T) {
	exists := map[string]bool{}
	sources(t, func(name, text string) {
		if !strings.HasSuffix(name, "_test.go") {
			return
		}
		for _, m := range regexp.MustCompile(`(?m)^func (Test\w+)\(`).FindAllStringSubmatch(text, -1) {
			exists[path.Base(path.Dir(name))+"."+m[1]] = true
		}
	})
	named := regexp.MustCompile(`\w+\.Test\w+`).FindAllString(readText(t, defenceTests), -1)
	if len(named) == 0 {
		t.Errorf("%s names no test", defenceTests)
	}
	for _, name := range named {
		if !exists[name] {
			t.Errorf("%s names %s, which does not exist", defenceTests, name)
		}
	}
}

// TestDecisionsAreIndexed wants the index of decisions complete.
func TestDecisionsAreIndexed(t *testing.T) {
	page := readText(t, "docs/internals/decisions/README.md")
	files, err := os.ReadDir(inRepo("docs/internals/decisions"))
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		if f.Name() != "README.md" && !strings.Contains(page, "("+f.Name()+")") {
			t.Errorf("docs/internals/decisions/README.md does not list %s", f.Name())
		}
	}
}

// TestInstallCommandsNameOneVersion exists because a release changes these commands by hand. With an
// older version in one of them, a reader pushes images that the chart does not use.
func TestInstallCommandsNameOneVersion(t *testing.T) {
	commands := regexp.MustCompile("(?s)```sh\n.*?```")
	named := regexp.MustCompile(`(?:\$image[-:]|synod[a-z-]*-|synod\.git@v|VERSION=)(\d+\.\d+\.\d+)`)
	want := named.FindStringSubmatch(readText(t, "docs/start/install.md"))
	if want == nil {
		t.Fatal("docs/start/install.md names no version")
	}
	sources(t, func(name, text string) {
		if !under(name, "docs") || path.Ext(name) != ".md" {
			return
		}
		all := strings.Join(commands.FindAllString(text, -1), "\n")
		for _, m := range named.FindAllStringSubmatch(all, -1) {
			if m[1] != want[1] {
				t.Errorf("%s has %s, but docs/start/install.md installs %s", name, m[0], want[1])
			}
		}
	})
}
