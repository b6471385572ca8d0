package bundle

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"sort"
	"strings"
	"sync/atomic"

	"github.com/evanw/esbuild/pkg/api"

	"synod/internal/base/textfile"
)

// Result is a built application.
type Result struct {
	Bundle *Bundle
	// SourceMaps has the source maps of bundled modules, by module name plus ".map". They
	// are not sent to the service. It is empty if the sources were packed unchanged.
	SourceMaps map[string][]byte
	// Packed reports that the sources are in the bundle unchanged.
	Packed   bool
	Warnings []string
	// AsSaved has the modules of plain JavaScript to which the build adds only the parser of dates, without
	// that parser. CCF's tools and releases up to 0.3.0 pack them so. It is nil for other applications.
	AsSaved []Module
	// Inputs has the absolute paths of the imported files, without those of packages.
	Inputs []string

	dir        string            // "" for a bundle from a file
	loaded     []string          // absolute paths of the files that were read, with those of packages
	redirected map[string]string // see noteImports
	builtIns   map[string]string // the dependencies that the build itself adds, with version and digest
}

// Build reads the application in dir: app.json, src/**, and the packages in node_modules
// that src imports. For faults in the sources, the error is an *Error with all of them.
//
// The result has ES modules for ES2020: one for each js_module, and further ones for code
// that several of them share. So a class exists only once, even if several modules import
// it. Imports between the modules are relative paths with extension, the only form that
// nodes support.
func Build(dir string) (*Result, error) {
	dir, err := realDir(dir)
	if err != nil {
		return nil, fmt.Errorf("find application: %w", err)
	}
	metadata, err := os.ReadFile(filepath.Join(dir, "app.json")) //nolint:gosec // a file that the user has named
	if errors.Is(err, fs.ErrNotExist) {
		return nil, &Error{Faults: []Fault{{
			File: "app.json", Text: "file not found in " + dir,
			Hint: "name the application's directory: it holds app.json and src/",
		}}}
	}
	if err != nil {
		return nil, fmt.Errorf("read application: %w", err)
	}
	if metadata, err = textfile.Decode(metadata); err != nil {
		return nil, &Error{Faults: []Fault{encodingFault("app.json", err)}}
	}

	var found faults
	endpoints := parseManifest(metadata, "app.json", &found)
	b := builder{dir: dir, src: filepath.Join(dir, "src"), entries: map[string]string{}}
	b.writes = slices.ContainsFunc(endpoints, func(e endpoint) bool { return e.mayWrite })
	b.findEntries(endpoints, &found)
	unknown := unknownKeys(metadata, "app.json")
	if err, failed := errors.AsType[*Error](found.err()); failed {
		for _, text := range unknown { // a key that is missing may be one of these
			err.Faults = append(err.Faults, Fault{Text: text})
		}
		return nil, err
	}
	built, meta := run(b.options())
	if meta.importsFetch() {
		b.fetch = true
		built, meta = run(b.options())
	}
	b.checkBuild(built, meta, endpoints, &found)
	if err, failed := errors.AsType[*Error](found.err()); failed {
		err.Inputs = sortedKeys(b.inputs.files)
		return nil, err
	}

	res := &Result{SourceMaps: map[string][]byte{}, Packed: !b.transformed(meta), Inputs: sortedKeys(b.inputs.files)}
	for _, w := range built.Warnings {
		res.Warnings = append(res.Warnings, messageFault(w).String())
	}
	res.Warnings = append(res.Warnings, b.unknownCalls(meta)...)
	res.Warnings = slices.Concat(res.Warnings, unknown, feedWarnings(metadata, "app.json"), unhonouredSettings(dir), b.unreachedJobs(meta))
	name := moduleName
	if res.Packed {
		name = func(file string) string { return file }
	}
	if metadata, err = b.renameModules(metadata, name); err != nil {
		return nil, err
	}
	var modules []Module
	if res.Packed {
		modules, err = b.pack()
	} else {
		modules, err = b.collect(built, res.SourceMaps)
	}
	if err != nil {
		return nil, err
	}
	b.checkCatchers(meta, modules, &found)
	unprotected, failed := errors.AsType[*Error](found.err())
	if failed {
		unprotected.Inputs = res.Inputs
		return nil, unprotected
	}
	res.Bundle = &Bundle{Metadata: metadata, Modules: modules}
	b.inputs.noteImports(meta)
	res.dir, res.loaded, res.redirected = dir, sortedKeys(b.inputs.loaded), b.inputs.redirected
	entries := map[string]bool{}
	for _, file := range b.entries {
		entries[name(file)] = true
	}
	res.builtIns = map[string]string{}
	if meta.importsDB() {
		if err := res.addDB(entries, meta); err != nil {
			return nil, err
		}
	}
	res.Bundle.Metadata, err = spreadSettings(res.Bundle.Metadata)
	if err != nil {
		return nil, err
	}
	res.addLines()
	asRun := b.options()
	if res.Packed { // no name is replaced, and no call is dropped
		asRun.Define, asRun.IgnoreAnnotations = map[string]string{}, true
	}
	needs := findNeeds(asRun, meta)
	res.Warnings = append(res.Warnings, needs.warnings...)
	if err := res.noteTimeZones(needs.features); err != nil {
		return nil, err
	}
	if res.Packed && needs.onlyDateParser() {
		res.AsSaved = slices.Clone(res.Bundle.Modules)
	}
	if res.Bundle.Modules, err = needs.addTo(res.Bundle.Modules, entries); err != nil {
		return nil, err
	}
	if err := res.Bundle.markNeeds(); err != nil {
		return nil, err
	}
	return res, nil
}

// realDir returns the absolute path of dir without links. esbuild follows links, so the
// paths that it returns are relative only to this one.
func realDir(dir string) (string, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return "", err
	}
	if resolved, err := filepath.EvalSymlinks(dir); err == nil {
		return resolved, nil
	}
	return dir, nil // reading its files gives the better message
}

// builder is one run of Build.
type builder struct {
	dir, src string
	entries  map[string]string // js_module as written → source file under src
	inexact  atomic.Bool       // some import needs esbuild's resolution, which runs on many goroutines
	fetch    bool              // the application imports synod:fetch
	writes   bool              // one of its endpoints may write
	inputs   inputs

	protection protection
}

// findEntries looks for the source of each js_module: the file of that name,
// or the TypeScript file that it is compiled from.
func (b *builder) findEntries(endpoints []endpoint, found *faults) {
	for _, e := range endpoints {
		if _, done := b.entries[e.module]; done || e.module == "" {
			continue
		}
		name := path.Clean("/" + e.module)[1:]
		file := ""
		for _, candidate := range sourceNames(name) {
			if info, err := os.Stat(filepath.Join(b.src, filepath.FromSlash(candidate))); err == nil && info.Mode().IsRegular() {
				file = candidate
				break
			}
		}
		b.entries[e.module] = file
		if file == "" {
			found.add(Fault{
				File: "app.json", Where: e.where + ".js_module",
				Text: fmt.Sprintf("no source file for module %q", e.module),
				Hint: "looked for src/" + strings.Join(sourceNames(name), ", src/"),
			})
		}
	}
}

// sourceNames lists the files that module name can come from, best first.
func sourceNames(name string) []string {
	names := []string{name}
	switch ext := path.Ext(name); ext {
	case ".js":
		stem := strings.TrimSuffix(name, ext)
		names = append(names, stem+".ts", stem+".tsx", stem+".jsx")
	case ".mjs":
		names = append(names, strings.TrimSuffix(name, ext)+".mts")
	}
	return names
}

// moduleName is the name that esbuild's output for a source file gets.
func moduleName(file string) string { return strings.TrimSuffix(file, path.Ext(file)) + ".js" }

// options returns those of the application's build.
func (b *builder) options() api.BuildOptions {
	files := map[string]bool{}
	var points []api.EntryPoint
	for _, module := range sortedKeys(b.entries) {
		file := b.entries[module]
		if files[file] {
			continue
		}
		files[file] = true
		points = append(points, api.EntryPoint{
			InputPath:  "./src/" + file,
			OutputPath: strings.TrimSuffix(file, path.Ext(file)),
		})
	}
	o := forNodes(b.dir)
	o.EntryPointsAdvanced, o.Outdir, o.ChunkNames = points, "out", "shared/[name]-[hash]"
	o.Splitting = len(points) > 1 // else import() needs no module that each request would compile
	o.Plugins = []api.Plugin{fetchModule, dbAsModule, timeZonesImport, b.inputs.plugin(), browserScripts(b.dir, &b.inputs), {Name: "tables", Setup: b.resolveLikeTables}, asSaved}
	if b.fetch {
		forFrameworks(&o)
	}
	o.Plugins = append(o.Plugins, b.protection.plugin(b.fetch, b.writes))
	return o
}

func run(options api.BuildOptions) (api.BuildResult, metafile) {
	result := api.Build(options)
	var meta metafile
	if result.Metafile != "" {
		// The text is esbuild's own; if it ever is not JSON, the checks below
		// find no output and say so.
		_ = json.Unmarshal([]byte(result.Metafile), &meta)
	}
	return result, meta
}

// resolveLikeTables adds what nodes can do and npm cannot: a specifier that
// is not relative names a module of the bundle. It also notices imports that
// nodes could not resolve in the sources as they are.
func (b *builder) resolveLikeTables(build api.PluginBuild) {
	build.OnResolve(api.OnResolveOptions{Filter: `.`}, func(args api.OnResolveArgs) (api.OnResolveResult, error) {
		if args.Kind == api.ResolveEntryPoint {
			return api.OnResolveResult{}, nil
		}
		target := filepath.Join(b.src, filepath.FromSlash(args.Path))
		relative := strings.HasPrefix(args.Path, "./") || strings.HasPrefix(args.Path, "../")
		if relative {
			target = filepath.Join(args.ResolveDir, filepath.FromSlash(args.Path))
		}
		info, err := os.Stat(target)
		exact := err == nil && info.Mode().IsRegular()
		if !exact || args.Kind == api.ResolveJSRequireCall {
			b.inexact.Store(true)
		}
		if exact && !relative && !strings.Contains(filepath.ToSlash(args.ResolveDir), "/node_modules/") {
			return api.OnResolveResult{Path: target}, nil
		}
		return api.OnResolveResult{}, nil
	})
}

// asSaved has esbuild read sources as editors save them.
var asSaved = api.Plugin{Name: "text", Setup: func(b api.PluginBuild) {
	b.OnLoad(api.OnLoadOptions{Filter: `\.(js|mjs|cjs|jsx|ts|mts|cts|tsx|json|txt|html|css|svg)$`, Namespace: "file"}, loadAsSaved)
}}

// loadAsSaved reads a source file as its editor saved it. esbuild takes every file for
// UTF-8, and puts another character for what is not. What packages hold is left to it.
func loadAsSaved(args api.OnLoadArgs) (api.OnLoadResult, error) {
	if strings.Contains(filepath.ToSlash(args.Path), "/node_modules/") {
		return api.OnLoadResult{}, nil
	}
	source, err := os.ReadFile(args.Path)
	if err != nil {
		return api.OnLoadResult{}, nil //nolint:nilerr // esbuild says it with the import
	}
	if source, err = textfile.Decode(source); err != nil {
		f := encodingFault(args.Path, err)
		return api.OnLoadResult{Errors: []api.Message{{Text: f.Text, Location: &api.Location{File: args.Path, Line: f.Line, Column: f.Column - 1}}}}, nil
	}
	// The same bundle on every system, whatever line ends git writes there.
	text := strings.ReplaceAll(string(source), "\r\n", "\n")
	return api.OnLoadResult{Contents: &text, Loader: api.LoaderDefault, ResolveDir: filepath.Dir(args.Path)}, nil
}

// encodingFault is a file in an encoding that is not read.
func encodingFault(file string, err error) Fault {
	f := Fault{File: file, Text: err.Error()}
	if wrong, ok := errors.AsType[*textfile.EncodingError](err); ok {
		f.Line, f.Column, f.Text, f.Hint = wrong.Line, wrong.Column, wrong.Found, wrong.Advice
	}
	return f
}

// metafile is the part of esbuild's report that is used here.
type metafile struct {
	Inputs map[string]struct {
		Imports []struct {
			Path     string `json:"path"`
			Original string `json:"original"`
			Kind     string `json:"kind"`
			External bool   `json:"external"`
		} `json:"imports"`
	} `json:"inputs"`
	Outputs map[string]struct {
		EntryPoint string   `json:"entryPoint"`
		Exports    []string `json:"exports"`
	} `json:"outputs"`
}

// transformed says whether the bundle must hold esbuild's output.
func (b *builder) transformed(meta metafile) bool {
	if b.inexact.Load() || meta.importsDB() {
		return true
	}
	for file := range meta.Inputs {
		ext := path.Ext(file)
		if ext != ".js" && ext != ".mjs" || !strings.HasPrefix(file, "src/") {
			return true
		}
	}
	return false
}

func (b *builder) checkBuild(built api.BuildResult, meta metafile, endpoints []endpoint, found *faults) {
	for _, m := range built.Errors {
		f := messageFault(m)
		f.Hint = b.hint(m)
		if name := nodeModule(m); name != "" {
			f.Text = fmt.Sprintf("%s needs the Node.js module %q, which a node lacks", ownerOf(f.File), name)
			f.Hint = "a node has no Node.js modules: use the web's API, the ccf object, or a package that also runs in browsers"
		}
		found.add(f)
	}
	if len(built.Errors) > 0 {
		return
	}
	exports := map[string][]string{}
	for _, out := range meta.Outputs {
		if out.EntryPoint != "" {
			exports[strings.TrimPrefix(out.EntryPoint, "src/")] = out.Exports
		}
	}
	for _, e := range endpoints {
		names := exports[b.entries[e.module]]
		e.checkEvent(names, found)
		if slices.Contains(names, e.function) {
			continue
		}
		hint := "the module exports nothing"
		if len(names) > 0 {
			sort.Strings(names)
			hint = "the module exports " + strings.Join(names, ", ")
		}
		found.add(Fault{
			File: "app.json", Where: e.where + ".js_function",
			Text: fmt.Sprintf("module src/%s has no export %q", b.entries[e.module], e.function), Hint: hint,
		})
	}
}

func messageFault(m api.Message) Fault {
	f := Fault{Text: m.Text}
	if m.Location != nil {
		f.File, f.Line, f.Column = m.Location.File, m.Location.Line, m.Location.Column+1
	}
	return f
}

// nodeModule returns the module of Node.js that a message is about, or "". esbuild knows their names.
func nodeModule(m api.Message) string {
	rest, unresolved := strings.CutPrefix(m.Text, `Could not resolve "`)
	name, _, _ := strings.Cut(rest, `"`)
	builtIntoNode := func(n api.Note) bool { return strings.Contains(n.Text, "is built into node") }
	if unresolved && (strings.HasPrefix(name, "node:") || slices.ContainsFunc(m.Notes, builtIntoNode)) {
		return name
	}
	return ""
}

func (b *builder) hint(m api.Message) string {
	rest, ok := strings.CutPrefix(m.Text, `Could not resolve "`)
	if !ok {
		return ""
	}
	if strings.HasPrefix(rest, ".") {
		return "file not found; the path is relative to the importing file"
	}
	if _, err := os.Stat(filepath.Join(b.dir, "node_modules")); err != nil {
		return "the npm packages are not installed: run npm ci in " + b.dir
	}
	return "add the package to package.json and run npm install in " + b.dir
}

// pack takes every file under src as it is.
func (b *builder) pack() ([]Module, error) {
	var out []Module
	err := filepath.WalkDir(b.src, func(file string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		source, err := os.ReadFile(file) //nolint:gosec // a file that the user has named
		if err != nil {
			return err
		}
		name, err := slashRel(b.src, file)
		if err != nil {
			return err
		}
		if source, err = textfile.Decode(source); err != nil {
			f := encodingFault("src/"+name, err)
			f.Hint = "src holds source text only: save it as UTF-8, or move other files elsewhere"
			return &Error{Faults: []Fault{f}}
		}
		b.inputs.load(file)
		out = append(out, Module{Name: name, Source: string(source)})
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("pack sources: %w", err)
	}
	return out, nil
}

// collect takes esbuild's output files.
func (b *builder) collect(built api.BuildResult, maps map[string][]byte) ([]Module, error) {
	var out []Module
	for _, f := range built.OutputFiles {
		name, err := slashRel(filepath.Join(b.dir, "out"), f.Path)
		if err != nil {
			return nil, fmt.Errorf("name output: %w", err)
		}
		if strings.HasSuffix(name, ".map") {
			maps[name] = f.Contents
			continue
		}
		out = append(out, Module{Name: name, Source: string(f.Contents)})
	}
	sort.Slice(out, func(i, j int) bool { return out[i].Name < out[j].Name })
	return out, nil
}

func slashRel(base, file string) (string, error) {
	rel, err := filepath.Rel(base, file)
	return filepath.ToSlash(rel), err
}

// renameModules makes every js_module the name of its module in the bundle;
// the rest of the metadata stays as it was written.
func (b *builder) renameModules(metadata []byte, name func(file string) string) ([]byte, error) {
	changed := false
	for module, file := range b.entries {
		changed = changed || name(file) != module
	}
	if !changed {
		return metadata, nil
	}
	return editEndpoints(metadata, "", func(properties map[string]json.RawMessage) (err error) {
		var module string
		if err := json.Unmarshal(properties["js_module"], &module); err != nil {
			return err
		}
		properties["js_module"], err = json.Marshal(name(b.entries[module]))
		return err
	})
}
