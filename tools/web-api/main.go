// Command web-api builds the modules of internal/script/webapi from src and the pinned npm packages. Each
// file directly in src is a feature; see features.json there. It also builds the matchers of synod app test
// from src/testing. Run it from the repository's root:
//
//	go run ./tools/web-api # does nothing if all is up to date
package main

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/evanw/esbuild/pkg/api"
)

const (
	toolDir  = "tools/web-api"
	builtDir = "internal/script/webapi/built"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "web-api:", err)
		os.Exit(1)
	}
}

func run() error {
	stamp, err := wantedStamp()
	if err != nil {
		return fmt.Errorf("run this from the repository's root: %w", err)
	}
	if have, _ := os.ReadFile(filepath.Join(builtDir, "stamp")); string(have) == stamp {
		return nil
	}
	install := exec.Command("npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund")
	install.Dir, install.Stderr = toolDir, os.Stderr
	if err := install.Run(); err != nil {
		return fmt.Errorf("npm ci in %s: %w", toolDir, err)
	}
	files, err := build()
	if err != nil {
		return err
	}
	old, _ := filepath.Glob(filepath.Join(builtDir, "[^.]*")) // the pattern is valid
	for _, name := range old {
		err = errors.Join(err, os.Remove(name))
	}
	for name, text := range files {
		err = errors.Join(err, os.WriteFile(filepath.Join(builtDir, name), text, 0o600))
	}
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(builtDir, "stamp"), []byte(stamp), 0o600) // last: it says that the rest is whole
}

// wantedStamp is a digest of everything that the output depends on. go.sum has esbuild's version.
func wantedStamp() (string, error) {
	names, _ := filepath.Glob(toolDir + "/*.go") // the pattern is valid
	names = append(names, "go.sum", toolDir+"/package-lock.json")
	err := fs.WalkDir(os.DirFS("."), toolDir+"/src", func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			names = append(names, name)
		}
		return err
	})
	var all []byte
	for _, name := range names {
		text, readErr := os.ReadFile(name) //nolint:gosec // the tool's own sources
		all, err = fmt.Appendf(all, "%s %x\n", name, sha256.Sum256(text)), errors.Join(err, readErr)
	}
	return fmt.Sprintf("%x\n", sha256.Sum256(all)), err
}

// metafile is the part of esbuild's report that is used here.
type metafile struct {
	Outputs map[string]struct {
		Imports []struct{ Path string }
		Inputs  map[string]struct{}
	}
}

// build returns the modules by name, and imports.json, which says what each of them imports.
func build() (map[string][]byte, error) {
	dir, err := filepath.Abs(toolDir)
	if err != nil {
		return nil, err
	}
	// Minified, since a bundle must fit into one request. Line breaks keep it fit for a diff.
	built := api.Build(api.BuildOptions{
		AbsWorkingDir: dir, EntryPoints: []string{"src/*.ts"}, Outdir: "out", ChunkNames: "shared-[hash]",
		Bundle: true, Splitting: true, Format: api.FormatESModule, Target: api.ES2022, Charset: api.CharsetUTF8,
		Platform: api.PlatformNeutral, MainFields: []string{"module", "main"}, // files for browsers would use the API itself
		// whatwg-url needs the tables of Asian encodings only for HTML documents.
		Alias: map[string]string{"@exodus/bytes/encoding.js": "@exodus/bytes/encoding-lite.js"},
		// core-js draws a number for its private names. A module that does so is evaluated again for each request.
		Define:           map[string]string{"Math.random": "Number"},
		Plugins:          []api.Plugin{zoneData},
		MinifyWhitespace: true, MinifySyntax: true, LineLimit: 400, Metafile: true, LogLevel: api.LogLevelWarning,
	})
	var meta metafile
	if len(built.Errors) > 0 || json.Unmarshal([]byte(built.Metafile), &meta) != nil {
		return nil, errors.New("the sources do not build")
	}
	files, imports := map[string][]byte{}, map[string][]string{}
	for _, f := range built.OutputFiles {
		name := filepath.Base(f.Path)
		out := meta.Outputs["out/"+name]
		for _, i := range out.Imports {
			imports[name] = append(imports[name], path.Base(i.Path))
		}
		head, err := banner(out.Inputs)
		if err != nil {
			return nil, err
		}
		files[name] = append([]byte(head), f.Contents...)
	}
	if files["expect.js"], err = buildExpect(dir); err != nil {
		return nil, err
	}
	tz, err := readTZData(tzdataFile)
	if err != nil {
		return nil, err
	}
	files["tzdata-version"] = []byte(tz.Version)
	files["timezones.js"] = fmt.Appendf(nil, "// The time zones of tzdata %s.\n%s", tz.Version, files["timezones.js"])
	files["imports.json"], err = json.Marshal(imports)
	return files, err
}

// buildExpect returns the matchers as one module. It has a build of its own, because shared code would change
// the other modules, and so the digests of applications.
func buildExpect(dir string) ([]byte, error) {
	built := api.Build(api.BuildOptions{
		AbsWorkingDir: dir, EntryPoints: []string{"src/testing/expect.ts"}, Inject: []string{"src/testing/events.ts"},
		Alias:  map[string]string{"@vitest/spy": "./src/testing/spy.ts"},
		Bundle: true, Format: api.FormatESModule, Target: api.ES2020, Charset: api.CharsetUTF8,
		Platform: api.PlatformNeutral, MainFields: []string{"module", "main"},
		MinifyWhitespace: true, MinifySyntax: true, LineLimit: 400, LogLevel: api.LogLevelWarning,
	})
	if len(built.Errors) > 0 {
		return nil, errors.New("the matchers do not build")
	}
	return built.OutputFiles[0].Contents, nil
}

// banner tells members, who vote for a module, where it comes from.
func banner(inputs map[string]struct{}) (string, error) {
	var lines []string
	for input := range inputs {
		i := strings.LastIndex(input, "node_modules/")
		if i < 0 {
			continue
		}
		i += len("node_modules/")
		parts := strings.Split(input[i:], "/")
		name := parts[0]
		if name[0] == '@' {
			name += "/" + parts[1]
		}
		var p struct{ Version, License string }
		if err := readJSON(filepath.Join(toolDir, input[:i], name, "package.json"), &p); err != nil {
			return "", fmt.Errorf("package %s: %w", name, err)
		}
		lines = append(lines, fmt.Sprintf("// It has code of %s %s (%s).\n", name, p.Version, p.License))
	}
	slices.Sort(lines)
	return "// synod app build adds this module for the web's API.\n" + strings.Join(slices.Compact(lines), ""), nil
}
