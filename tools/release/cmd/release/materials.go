package main

import (
	"bytes"
	"cmp"
	"context"
	"debug/buildinfo"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/google/licensecheck"

	"synod/internal/base/sha256hex"
	"synod/tools/release/stage"
)

// material is a library of others in a binary of the release.
type material struct {
	purl          string // identifies it: pkg:golang/golang.org/x/net@v0.62.0
	name, version string
	hash          []byte // SHA-256 of a Go module's files, SHA-512 of an npm package
	license       string // SPDX expression, or "" if no file names a known licence
	dir           string
}

// wordList is the list of words for check codes. The repository has a copy of it, so no lock file names it.
var wordList = material{purl: "pkg:pypi/mnemonic@0.21", name: "mnemonic", version: "0.21", dir: "internal/member/checkwords"}

// bundle is a set of npm packages that becomes part of a Go package.
type bundle struct{ dir, goPackage string }

var bundles = []bundle{
	{"portal", "synod/internal/managed/portal/dist"},
	{"clients/typescript", "synod/internal/managed/portal/dist"},
	{"examples", "synod/internal/managed/provision"},
	{"tools/js-engine", "synod/internal/script/js/engine"},
	{"tools/web-api", "synod/internal/script/webapi"},
}

// install brings the packages of a bundle if they are missing: the build skips that when
// its own results are up to date.
func (p bundle) install(ctx context.Context, b *builder) error {
	if _, err := os.Stat(filepath.Join(p.dir, "node_modules")); err == nil {
		return nil
	}
	return b.run(ctx, nil, "npm", "--prefix", p.dir, "ci", "--ignore-scripts", "--no-audit", "--no-fund")
}

// readBinaries records the binaries of a stage, and returns what they contain, each library
// once. The directory is that in which users find the binaries, with a slash.
func (b *builder) readBinaries(ctx context.Context, s stage.Stage, directory string) ([]material, error) {
	entries, err := os.ReadDir(filepath.Join(s.Dir, "bin"))
	if err != nil {
		return nil, err
	}
	var all []material
	for _, e := range entries {
		file := filepath.Join(s.Dir, "bin", e.Name())
		inside, err := readMaterials(ctx, s, file)
		if err != nil {
			return nil, err
		}
		digest, err := sha256hex.File(file)
		if err != nil {
			return nil, err
		}
		b.binaries = append(b.binaries, binary{name: directory + e.Name(), sha256: digest, materials: inside})
		all = append(all, inside...)
	}
	slices.SortFunc(all, func(a, b material) int { return strings.Compare(a.purl, b.purl) })
	return slices.CompactFunc(all, func(a, b material) bool { return a.purl == b.purl }), nil
}

// readMaterials finds what is linked into a binary: Go records the modules, but not
// whether the binary has the packages of a bundle.
func readMaterials(ctx context.Context, s stage.Stage, file string) ([]material, error) {
	info, err := buildinfo.ReadFile(file)
	if err != nil {
		return nil, err
	}
	root, err := output(ctx, "go", "env", "GOROOT")
	if err != nil {
		return nil, err
	}
	version := strings.TrimPrefix(info.GoVersion, "go")
	all := []material{{purl: "pkg:golang/std@" + version, name: "std", version: version, dir: root}}
	module := "."
	if strings.HasPrefix(info.Path, "synod/operator/") {
		module = "operator"
		info.Deps = slices.DeleteFunc(info.Deps, func(m *debug.Module) bool { return m.Path == "synod" })
	}
	dirs, err := moduleDirs(ctx, module, info.Deps)
	if err != nil {
		return nil, err
	}
	for _, m := range info.Deps {
		hash, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(m.Sum, "h1:"))
		if err != nil {
			return nil, fmt.Errorf("sum of %s: %w", m.Path, err)
		}
		all = append(all, material{purl: "pkg:golang/" + m.Path + "@" + m.Version, name: m.Path, version: m.Version, hash: hash, dir: dirs[m.Path]})
	}
	list := exec.CommandContext(ctx, "go", "-C", module, "list", "-deps", "-f", "{{.ImportPath}}", info.Path) //nolint:gosec // a program of the build
	list.Env = append(os.Environ(), "GOOS="+s.OS, "GOARCH="+s.Arch)
	packages, err := outputOf(list)
	if err != nil {
		return nil, err
	}
	for _, p := range bundles {
		if slices.Contains(strings.Fields(packages), p.goPackage) {
			shipped, err := p.shipped()
			if err != nil {
				return nil, err
			}
			all = append(all, shipped...)
		}
	}
	if slices.Contains(strings.Fields(packages), "synod/"+wordList.dir) {
		all = append(all, wordList)
	}
	for i := range all {
		if all[i].license == "" {
			all[i].license = licenseOf(all[i].dir)
		}
	}
	return all, nil
}

// moduleDirs returns the directory of the source of each module that a module of ours uses.
func moduleDirs(ctx context.Context, user string, modules []*debug.Module) (map[string]string, error) {
	args := []string{"-C", user, "list", "-m", "-f", "{{.Path}} {{.Dir}}"}
	for _, m := range modules {
		args = append(args, m.Path)
	}
	list, err := output(ctx, "go", args...)
	if err != nil {
		return nil, err
	}
	dirs := map[string]string{}
	for line := range strings.Lines(list) {
		name, dir, _ := strings.Cut(strings.TrimSpace(line), " ")
		dirs[name] = dir
	}
	return dirs, nil
}

// shipped lists the packages that are not only for development.
func (p bundle) shipped() ([]material, error) {
	text, err := os.ReadFile(filepath.Join(p.dir, "package-lock.json"))
	if err != nil {
		return nil, err
	}
	var lock struct {
		Packages map[string]struct {
			Version, Integrity, License string
			Dev, DevOptional            bool
		}
	}
	if err := json.Unmarshal(text, &lock); err != nil {
		return nil, err
	}
	var all []material
	for _, path := range slices.Sorted(maps.Keys(lock.Packages)) {
		l := lock.Packages[path]
		if path == "" || l.Dev || l.DevOptional {
			continue
		}
		hash, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(l.Integrity, "sha512-"))
		if err != nil {
			return nil, fmt.Errorf("integrity of %s: %w", path, err)
		}
		name := path[strings.LastIndex(path, "node_modules/")+len("node_modules/"):]
		all = append(all, material{
			purl: "pkg:npm/" + strings.Replace(name, "@", "%40", 1) + "@" + l.Version,
			name: name, version: l.Version, hash: hash, license: l.License, dir: filepath.Join(p.dir, path),
		})
	}
	return all, nil
}

// licenseName matches the files in which authors put licences and notices.
var licenseName = regexp.MustCompile(`(?i)^[a-z0-9-]*(licen[cs]e|copying|notice|copyright|patents)[a-z0-9-]*(\.(txt|md))?$`)

func licenseFiles(dir string) map[string][]byte {
	files := map[string][]byte{}
	entries, _ := os.ReadDir(dir) // some packages have none
	for _, e := range entries {
		if e.Type().IsRegular() && licenseName.MatchString(e.Name()) {
			if text, err := os.ReadFile(filepath.Join(dir, e.Name())); err == nil { //nolint:gosec // a file of the build
				files[e.Name()] = text
			}
		}
	}
	return files
}

func licenseOf(dir string) string {
	found := map[string]bool{}
	for _, text := range licenseFiles(dir) {
		for _, m := range licensecheck.Scan(text).Match {
			if !m.IsURL && !strings.HasPrefix(m.ID, "GooglePatent") { // which SPDX does not know
				found[m.ID] = true
			}
		}
	}
	return strings.Join(slices.Sorted(maps.Keys(found)), " AND ")
}

// notices are the licences of all materials: most allow copies only together with their text.
func notices(all []material) []byte {
	var b bytes.Buffer
	b.WriteString("The binaries contain these libraries, under the licences below.\n")
	for _, m := range all {
		fmt.Fprintf(&b, "\n%s\n%s %s\n%s\n", strings.Repeat("=", 80), m.name, m.version, cmp.Or(m.license, "licence below"))
		files := licenseFiles(m.dir)
		for _, name := range slices.Sorted(maps.Keys(files)) {
			fmt.Fprintf(&b, "\n--- %s\n\n%s\n", name, bytes.TrimSpace(files[name]))
		}
	}
	return b.Bytes()
}
