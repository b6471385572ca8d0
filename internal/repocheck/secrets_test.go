package repocheck

import (
	"go/ast"
	"go/printer"
	"go/token"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var opensFile = regexp.MustCompile(`\b(os\.(Open|OpenFile|OpenRoot|ReadFile|WriteFile|Create|DirFS)|textfile\.Read(PEM|Bytes)?)\([^"]`)

// TestNodeOpensFilesThroughHostfile keeps one way for a node to open a file whose name is no constant: the host
// chooses such names, and they may lead to the node's memory.
func TestNodeOpensFilesThroughHostfile(t *testing.T) {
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
var usesKey = regexp.MustCompile(`\b(ecdsa|rsa|hpke)\.PrivateKey\b|\bidentity\.(KeyPEM|SignDigest|Endorse|EndorseService|SelfSigned|NewRoot|CertifyService)\(|` +
	`\bsecrets\.(EncryptToMember|EncryptLabelled|NewSecret|NewWrappingKeyOn)\(|(?i:secret|latest)\.(Bytes|Wrap|Encrypt)\(|\bsealing\.Service\b|` +
	`LedgerSecrets\(\)\.(Add|Set|Keep|Truncate)\(`)

// TestKeysStayInCustody keeps one way by which keys enter and leave a node.
func TestKeysStayInCustody(t *testing.T) {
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

// holdsSecret finds the fields that TestSecretsAreRedacted is about, as "name type". A *secrets.Secret
// hides itself.
var holdsSecret = regexp.MustCompile(`(?i)\b(ecdsa|rsa|ecdh|ed25519|hpke)\.privatekey\b|\btls\.certificate\b|\bcrypto\.(signer|decrypter|privatekey)\b|` +
	`^\S*(privkey|private_?key|keypem|raw_?key|secretkey|password|passphrase|token) (string|\[\d*\w*\]byte|tables\.bytes)$`)

// TestSecretsAreRedacted keeps keys, tokens and passwords out of logs and errors: what holds them
// is hidden from package fmt and from logs.
func TestSecretsAreRedacted(t *testing.T) {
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
