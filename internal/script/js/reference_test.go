package js

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"synod/internal/lab/refpage"
	"synod/internal/script/ccfcalls"
	"synod/internal/script/scaffold"
)

const objectIntro = "# The `ccf` object\n\n" +
	"What a node offers to JavaScript. Made from the code by `make tidy`, from the types that `synod app init` writes:\n" +
	"change `internal/script/scaffold` and `internal/script/js/testdata/governance.d.ts`, not this page.\n\n" +
	"Functions throw an exception if an argument is not valid. [Develop](../develop/javascript.md) shows how to write and test an\n" +
	"application.\n"

// TestReferenceMatchesTheCCFObject keeps docs/reference/ccf-object.md equal to the declarations of
// the object, and these equal to the members that the engine has.
func TestReferenceMatchesTheCCFObject(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "app")
	if _, err := scaffold.Write(dir, scaffold.Project{Lang: scaffold.TypeScript, Name: "app"}); err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	b.WriteString(objectIntro)
	app, governance := declarations(t, filepath.Join(dir, "types", "ccf.d.ts")), declarations(t, "testdata/governance.d.ts")
	var aliases []string
	for at, declared := range map[ccfcalls.Place][]declaration{ccfcalls.Endpoint: app, ccfcalls.Governance: slices.Concat(app, governance)} {
		for _, name := range ccfcalls.Members(at) {
			has := func(name string) bool {
				return slices.ContainsFunc(declared, func(d declaration) bool { return d.has("ccf." + name) })
			}
			switch {
			case has(name):
			case strings.HasPrefix(name, "rows1."): // only for synod:db, which has their types
			case has("crypto." + name):
				if at == ccfcalls.Endpoint {
					aliases = append(aliases, refpage.Code("ccf."+name))
				}
			default:
				t.Errorf("ccf.%s is not declared", name)
			}
		}
	}
	object := func(d declaration) bool { return d.name == "ccf" }
	b.WriteString("\n## Members\n\n")
	app[slices.IndexFunc(app, object)].write(&b)
	b.WriteString("\nOlder names of functions of `ccf.crypto`: " + strings.Join(aliases, ", ") + ".\n")
	b.WriteString("\n## Members for constitutions\n\nOnly the function `apply` of a constitution has these. Constitutions have neither `ccf.attestation`, `ccf.historical`, `ccf.keyAgreement`, `ccf.rows1`, `ccf.rpc`, `ccf.savepoint`, `ccf.symmetric` nor\n`ccf.consensus`.\n\n")
	governance[0].write(&b)
	tablesOf(&b)
	b.WriteString("\n## Types\n")
	for _, d := range app {
		if !object(d) {
			b.WriteString("\n### " + d.name + "\n\n" + refpage.Text(d.about) + "\n")
			if d.members != nil {
				b.WriteString("\n")
				d.write(&b)
			}
		}
	}
	refpage.Keep(t, "ccf-object.md", b.String())
}

// tablesOf shows what scripts may do with tables.
func tablesOf(b *strings.Builder) {
	b.WriteString("\n## Tables\n\nWhat scripts can do with a table depends on its name. [Built-in tables](tables.md) lists those of the node.\n\n")
	refpage.Head(b, "Name", "Endpoint", "Read-only endpoint", "`validate`, `resolve`, ballots", "`apply`")
	for _, row := range []struct{ shown, example string }{
		{"`public:ccf.gov.…`", "public:ccf.gov.x"},
		{"`public:ccf.internal.…`, `public:synod.…`", "public:ccf.internal.x"},
		{"any other `public:…`", "public:x"},
		{"any other name (encrypted)", "x"},
	} {
		cells := []string{row.shown}
		for _, access := range []Access{AppReadWrite, AppReadOnly, GovReadOnly, GovReadWrite} {
			cells = append(cells, map[permission]string{
				permitNone: "–", permitRead: "read", permitWrite: "write", permitBoth: "read, write",
			}[permissionFor(access, row.example)])
		}
		refpage.Row(b, cells...)
	}
}

// declaration is an interface, a type or an object of a file of types.
type declaration struct {
	name, about string
	members     []memberText
}

type memberText struct{ name, signature, about string }

func (d declaration) has(name string) bool {
	return slices.ContainsFunc(d.members, func(m memberText) bool {
		return m.name == name || strings.HasPrefix(m.name, name+".")
	})
}

func (d declaration) write(b *strings.Builder) {
	refpage.Head(b, "Member", "Meaning")
	for _, m := range d.members {
		refpage.Row(b, refpage.Code(m.signature), refpage.Text(m.about))
	}
}

var (
	declared = regexp.MustCompile(`^(?:interface|type|declare const) (\w+)`)
	memberOf = regexp.MustCompile(`^(?:readonly )?(\w+)`)
)

// declarations reads a file of types that has one member on each line, with a comment
// of one line before it.
func declarations(t *testing.T, file string) []declaration {
	t.Helper()
	text, err := os.ReadFile(file) //nolint:gosec // the test's own file
	if err != nil {
		t.Fatal(err)
	}
	var all []declaration
	var about, within string
	for line := range strings.SplitSeq(string(text), "\n") {
		line = strings.TrimSpace(line)
		if comment, ok := strings.CutPrefix(line, "/** "); ok {
			about = strings.TrimSuffix(comment, " */")
			continue
		}
		if m := declared.FindStringSubmatch(line); m != nil {
			all, about, within = append(all, declaration{name: m[1], about: about}), "", ""
			if m[1] == "ccf" {
				within = "ccf."
			}
			continue
		}
		m := memberOf.FindStringSubmatch(line)
		switch {
		case line == "};":
			within = "ccf."
		case m == nil || len(all) == 0:
		case strings.HasSuffix(line, "{"):
			within += m[1] + "."
		default:
			d := &all[len(all)-1]
			signature := within + strings.TrimSuffix(strings.TrimPrefix(line, "readonly "), ";")
			d.members = append(d.members, memberText{within + m[1], signature, about})
		}
		about = ""
	}
	return all
}
