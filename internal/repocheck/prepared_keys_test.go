package repocheck

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// preparedKeys has private keys that everybody knows.
const preparedKeys = "internal/lab/testkit/preparedkeys"

// programLines returns the lines of Go that match and are neither in a test nor a comment, as "file: line", sorted.
// It reads the text, so it also sees other modules, and the files of all platforms and build tags.
func programLines(t *testing.T, pattern *regexp.Regexp) []string {
	t.Helper()
	var found []string
	sources(t, func(name, text string) {
		if path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") || path.Dir(name) == preparedKeys {
			return
		}
		for line := range strings.Lines(text) {
			line = strings.TrimSpace(line)
			if !strings.HasPrefix(line, "// ") && pattern.MatchString(line) {
				found = append(found, name+": "+line)
			}
		}
	})
	slices.Sort(found)
	return found
}

func TestNoProgramHasPreparedKeys(t *testing.T) {
	for _, line := range programLines(t, regexp.MustCompile(`preparedkeys|public_test_keys`)) {
		t.Errorf("%s\nOnly a file that ends in _test.go may use the prepared keys.", line)
	}
	for _, program := range goPrograms {
		t.Run(program.name, func(t *testing.T) {
			for _, p := range program.linked(t) {
				if p.ImportPath == "synod/"+preparedKeys {
					t.Errorf("%v links %s: use that package only in tests", program.packages, p.ImportPath)
				}
			}
		})
	}
}

// TestOnlyTestsGiveANodeItsKey keeps flags, variables, files and public packages from choosing the key with which a
// node decrypts ledger secrets. The one way in is a field of node.Options, and no program may set that field.
func TestOnlyTestsGiveANodeItsKey(t *testing.T) {
	got := programLines(t, regexp.MustCompile(`\bKeysOfTest\b|\bcustody\.New\b`))
	want := []string{
		"internal/node/custody/gate.go: func New(curve identity.Curve, service *Service, ofTest KeysOfTest) (*Gate, error) {",
		"internal/node/custody/gate.go: type KeysOfTest func() (key *rsa.PrivateKey, publicPEM string, err error)",
		"internal/node/node.go: KeysOfTest custody.KeysOfTest",
		"internal/node/start.go: n.gate, err = custody.New(identity.Curve(n.cfg.NodeCertificate.CurveID), n.service, n.opts.KeysOfTest)",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got these lines outside of tests:\n%s\nwant only those that pass the field on:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}
