package repocheck

import (
	"bytes"
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"synod/internal/lab/testkit/tier"
)

const fipsPage = "docs/security/fips.md"

// A goProgram is what fipsPage calls by one name in the column "Linked into".
type goProgram struct {
	name, module, goos, goarch string
	packages                   []string
}

var goPrograms = []goProgram{
	{"nodes", ".", "linux", "amd64", []string{"./cmd/synod-node", "./cmd/synod-ledger"}},
	{"init", ".", "linux", "amd64", []string{"./cmd/synod-init"}},
	{"synod", ".", "linux", "amd64", []string{"./cmd/synod"}},
	{"operator", "operator", "linux", "amd64", []string{"./cmd/..."}},
	{"verifiers", ".", "js", "wasm", []string{"./internal/managed/portal/verifier", "./tools/client-wasm/verifier"}},
}

var (
	// cryptographicName matches the names of Go, npm and Python packages that say what they are.
	cryptographicName = regexp.MustCompile(`(?i)crypt|cipher|noble|jose|jw[tek]\b|pkcs|ssl|nacl|sodium|forge|elliptic|ecdsa|secp|25519|` +
		`siphash|blake|argon|chacha|keccak|-guest|(\b|_)(aes|rsa|md5|sha\d+|[ch]mac|siv|tpm)(\b|_)`)

	// inModule matches the packages of the standard library that run on Go's module.
	inModule = regexp.MustCompile(`^crypto($|/(internal/|x509)|` +
		`/(aes|cipher|ecdh|ecdsa|ed25519|elliptic|fips140|hkdf|hmac|mldsa|mlkem|pbkdf2|rand|rsa|sha256|sha3|sha512|subtle|tls)\b)`)

	// onlyUse matches the imports of a library that only draws random numbers, handles certificates or opens connections.
	onlyUse = regexp.MustCompile(`^crypto($|/(rand|tls|x509))`)

	// partlyApproved has the packages of the module with which it is easy to leave what the module approves.
	partlyApproved = []string{"crypto/cipher", "crypto/ecdh"}

	quotedName = regexp.MustCompile("`([^`]+)`")
)

type linkedPackage struct {
	ImportPath string
	Standard   bool
	Imports    []string
	Module     struct{ Path string }
}

// linked returns all packages of a program.
func (p goProgram) linked(t *testing.T) []linkedPackage {
	t.Helper()
	if p.module != "." {
		tier.Check(t) // make test must not download Kubernetes
	}
	args := slices.Concat([]string{"-C", inRepo(p.module), "list", "-deps", "-json=ImportPath,Standard,Imports,Module"}, p.packages)
	cmd := exec.CommandContext(t.Context(), "go", args...)
	cmd.Env = append(os.Environ(), "GOOS="+p.goos, "GOARCH="+p.goarch, "CGO_ENABLED=0")
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go list: %v\n%s", err, &stderr)
	}
	var all []linkedPackage
	for dec := json.NewDecoder(bytes.NewReader(out)); dec.More(); {
		var one linkedPackage
		err := dec.Decode(&one)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, one)
	}
	return all
}

// library returns the name under which fipsPage must list a package of others, or "" if it need not. The standard
// library and golang.org/x/crypto are listed by package, and other libraries by module.
func (p linkedPackage) library() string {
	name := strings.TrimPrefix(p.ImportPath, "vendor/")
	byPackage := strings.HasPrefix(name, "crypto/") || strings.HasPrefix(name, "golang.org/x/crypto/")
	switch {
	case under(name, "synod"), inModule.MatchString(name):
		return ""
	case byPackage && (strings.Contains(name, "/internal/") || strings.Contains(name, "/cryptobyte")):
		return "" // parts of other packages, and a parser
	case byPackage, p.Standard && name == "net/smtp":
		return name
	case p.Standard:
		return ""
	case cryptographicName.MatchString(name), slices.ContainsFunc(p.Imports, isAlgorithm):
		return p.Module.Path
	}
	return ""
}

func isAlgorithm(imported string) bool {
	return under(imported, "golang.org/x/crypto") || under(imported, "crypto") && !onlyUse.MatchString(imported)
}

// leavesTheModule reports whether a package of Synod imports cryptography that the module may not approve.
func (p linkedPackage) leavesTheModule() bool {
	return under(p.ImportPath, "synod") && slices.ContainsFunc(p.Imports, func(imported string) bool {
		outside := !under(imported, "synod") && !inModule.MatchString(imported)
		return slices.Contains(partlyApproved, imported) || outside && cryptographicName.MatchString(imported)
	})
}

// listedLibraries returns the cell "Linked into" for each library in the table of fipsPage.
func listedLibraries(t *testing.T) map[string]string {
	t.Helper()
	_, rest, _ := strings.Cut(readText(t, fipsPage), "| Linked into |\n")
	table, _, _ := strings.Cut(rest, "\n\n")
	listed := map[string]string{}
	for line := range strings.Lines(table) {
		cells := strings.Split(strings.Trim(line, "|\n"), "|")
		for _, name := range quotedName.FindAllStringSubmatch(cells[0], -1) {
			listed[name[1]] = strings.TrimSpace(cells[len(cells)-1])
		}
	}
	return listed
}

func TestFIPSPageListsLinkedCryptography(t *testing.T) {
	page, listed := readText(t, fipsPage), listedLibraries(t)
	for _, program := range goPrograms {
		t.Run(program.name, func(t *testing.T) {
			linked := map[string]bool{}
			for _, p := range program.linked(t) {
				linked[p.library()] = true
				dir := strings.TrimPrefix(p.ImportPath, "synod/")
				if p.leavesTheModule() && !strings.Contains(page, "`"+dir+"`") {
					t.Errorf("%s imports cryptography that Go's module may not approve: say in %s what it does", dir, fipsPage)
				}
			}
			delete(linked, "")
			for _, library := range slices.Sorted(maps.Keys(linked)) {
				if listed[library] == "" {
					t.Errorf("%s is linked, but is not in the table of %s: add it, with its use", library, fipsPage)
				}
			}
			for library, programs := range listed {
				stated := programs == "all" || strings.Contains(programs, program.name)
				if stated != linked[library] {
					t.Errorf("%s says that %s is linked into %q, but go list says %t for this program", fipsPage, library, programs, linked[library])
				}
			}
		})
	}
}

// shippedPackages returns the names of the npm and Python packages that users get, by the file that names them.
func shippedPackages(t *testing.T) map[string][]string {
	t.Helper()
	shipped := map[string][]string{}
	for _, dir := range []string{"portal", "clients/typescript", "tools/web-api", "examples"} {
		file := path.Join(dir, "package-lock.json")
		var lock struct{ Packages map[string]struct{ Dev bool } }
		err := json.Unmarshal([]byte(readText(t, file)), &lock)
		if err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		for place, p := range lock.Packages {
			if !p.Dev {
				parts := strings.Split(place, "node_modules/")
				shipped[file] = append(shipped[file], parts[len(parts)-1])
			}
		}
	}
	const python = "clients/python/pyproject.toml"
	list := regexp.MustCompile(`(?ms)^dependencies = \[.*?\]$`).FindString(readText(t, python))
	shipped[python] = nil
	for _, name := range regexp.MustCompile(`"(\w[\w.-]*)[^"]*"`).FindAllStringSubmatch(list, -1) {
		shipped[python] = append(shipped[python], name[1])
	}
	return shipped
}

func TestFIPSPageListsCryptographyOfOtherLanguages(t *testing.T) {
	page := readText(t, fipsPage)
	for file, names := range shippedPackages(t) {
		if len(names) == 0 {
			t.Errorf("got no packages from %s", file)
		}
		// The row of a part names its directory.
		row := regexp.MustCompile("(?m)^\\|.*`" + path.Dir(file) + "`.*$").FindString(page)
		for _, name := range names {
			if cryptographicName.MatchString(name) && !strings.Contains(row, "`"+name+"`") {
				t.Errorf("%s has %s, but the row for `%s` in %s does not: add it, with its use", file, name, path.Dir(file), fipsPage)
			}
		}
	}
}

func TestCryptographicLibrariesAreRecognized(t *testing.T) {
	const module = "example.com/m"
	for _, c := range []struct{ path, imports, want string }{
		{"golang.org/x/crypto/bcrypt", "", "golang.org/x/crypto/bcrypt"},
		{module + "/blake3", "", module},
		{module + "/token", "crypto/hmac", module},
		{module + "/token", "golang.org/x/crypto/hkdf", module},
		{module + "/shared", "crypto/tls crypto/rand", ""},
	} {
		p := linkedPackage{ImportPath: c.path, Imports: strings.Fields(c.imports)}
		p.Module.Path = module
		if p.library() != c.want {
			t.Errorf("%s, which imports %q: got %q, want %q", c.path, c.imports, p.library(), c.want)
		}
	}
}
