package bundle

import (
	"fmt"
	"path"
	"path/filepath"
	"strings"

	"github.com/evanw/esbuild/pkg/api"

	"synod/internal/script/db"
	"synod/internal/script/webapi"
)

// testAPI is the specifier by which a test file may import what it uses; the
// same names are globals.
const testAPI = "synod:test"

// ExpectAPI is the specifier by which the harness imports the matchers.
const ExpectAPI = "synod:expect"

// Test is a file of unit tests, bundled as one module.
type Test struct {
	Name      string // name of the module in stack traces
	Source    string
	SourceMap []byte
}

// BuildTest bundles a test file, whose path is relative to dir. The resulting module first
// evaluates harness, and has the same exports as harness. harness is the text of an ES
// module. For faults in the sources, the error is an *Error.
func BuildTest(dir, file, harness string) (*Test, error) {
	dir, err := realDir(dir)
	if err != nil {
		return nil, fmt.Errorf("find application: %w", err)
	}
	expect, err := webapi.Expect()
	if err != nil {
		return nil, err
	}
	database, err := dbSource()
	if err != nil {
		return nil, err
	}
	entry := fmt.Sprintf("export * from %q;\nimport %q;\n", testAPI, "./"+filepath.ToSlash(file))
	o := forNodes(dir)
	o.Stdin, o.Outfile = &api.StdinOptions{Contents: entry, ResolveDir: dir, Sourcefile: "tests"}, "out/test.js"
	o.Plugins = []api.Plugin{builtIn(testAPI, harness), builtIn(ExpectAPI, expect), fetchModule, browserScripts(dir, &inputs{}), asSaved}
	o.Plugins = append(o.Plugins, builtIn(db.Specifier, database+noteSourceOfTests), timeZonesImport)
	built, meta := run(o)
	if needs := findNeeds(o, meta); len(needs.features) > 0 { // a test is one module, so they go into it
		web, err := needs.plugin()
		if err != nil {
			return nil, err
		}
		o.Stdin.Contents, o.Plugins = needs.imports("/")+entry, append([]api.Plugin{web}, o.Plugins...)
		built, _ = run(o)
	}
	var found faults
	for _, m := range built.Errors {
		found.add(messageFault(m))
	}
	if err := found.err(); err != nil {
		return nil, err
	}
	t := &Test{Name: strings.TrimSuffix(filepath.ToSlash(file), path.Ext(file)) + ".js"}
	for _, f := range built.OutputFiles {
		if strings.HasSuffix(f.Path, ".map") {
			t.SourceMap = f.Contents
		} else {
			t.Source = string(f.Contents)
		}
	}
	return t, nil
}
