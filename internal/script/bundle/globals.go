package bundle

import (
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/evanw/esbuild/pkg/api"

	"synod/internal/script/webapi"
)

const (
	noTimers  = "a request has no timers"
	noNetwork = "a node makes no requests for an application"
	noDOM     = "a node is no browser"
	noNodeJS  = "a node is not Node.js"
)

// lacking has the globals of browsers and of Node.js that nodes lack, each with the reason. Those that a
// feature of webapi installs do not count.
var lacking = map[string]string{
	"setTimeout": noTimers, "setInterval": noTimers, "requestAnimationFrame": noTimers, "performance": noTimers,
	"clearTimeout": noTimers, "clearInterval": noTimers,
	"fetch": noNetwork, "XMLHttpRequest": noNetwork, "WebSocket": noNetwork, "EventSource": noNetwork,
	"window": noDOM, "document": noDOM, "navigator": noDOM, "location": noDOM, "localStorage": noDOM, "indexedDB": noDOM, "DOMParser": noDOM,
	"FileReader": noDOM, "Worker": noDOM, "MessageChannel": noDOM, "BroadcastChannel": noDOM, "caches": noDOM,
	"MessagePort": noDOM, "MessageEvent": noDOM, "ErrorEvent": noDOM, "reportError": noDOM, "addEventListener": noDOM, "sessionStorage": noDOM,
	"TextEncoderStream": "use TextEncoder", "TextDecoderStream": "use TextDecoder", "Crypto": "use crypto", "SubtleCrypto": "use crypto.subtle",
	"process": noNodeJS, "__dirname": noNodeJS, "__filename": noNodeJS,
	"Buffer":      "use Uint8Array, or install the package buffer and set globalThis.Buffer first",
	"WebAssembly": "the engine runs only JavaScript", "WeakRef": "garbage collection must not show", "FinalizationRegistry": "garbage collection must not show",
	"CompressionStream": "use a package such as fflate", "DecompressionStream": "use a package such as fflate",
	"URLPattern": "use the package urlpattern-polyfill", "Temporal": "use the package temporal-polyfill",
}

// harmlessUse is the use of a global or a feature by a tested package, about which its user can do nothing. A
// warning that comes with each build would teach people to skip the others.
type harmlessUse struct {
	owner, name string
	withImport  string // if set, the use is harmless only in an application that imports this
}

var harmlessUses = []harmlessUse{
	{"package hono", "addEventListener", ""}, // only in app.fire, which is for service workers
	{"package luxon", "intl", webapi.TimeZones},
	{"package luxon", "locale", webapi.TimeZones},
	{"package papaparse", "XMLHttpRequest", ""}, // only for a download
	{"package papaparse", "setTimeout", ""},     // only to resume a stream
}

// unreached has the features that a tested package names only in code that no node runs. Papa Parse makes a web
// worker with URL and Blob, which would add 400 kB to a bundle.
var unreached = map[string][]string{"package papaparse": {"url", "blob"}}

// toWarnOf returns those of the files and packages that use a global or a feature whose use may fail.
func toWarnOf(name string, owners map[string]bool, meta metafile) []string {
	return slices.DeleteFunc(sortedKeys(owners), func(owner string) bool {
		return slices.ContainsFunc(harmlessUses, func(u harmlessUse) bool {
			return u.owner == owner && u.name == name && (u.withImport == "" || meta.imports(u.withImport))
		})
	})
}

// freeMark precedes a name that no scope declares, in the build that looks for such names.
const freeMark = "__synod_free_"

var (
	globalUse = regexp.MustCompile(`(typeof )?(?:` + freeMark + `(?:(?:self|global|window)\??\.)?|\bglobal(?:This|\d*)\??\.)(\w+)([.(]?)`)
	// globalTaken finds the names in {a, b} = globalThis, and in globalThis["a"].
	globalTaken = regexp.MustCompile(`\{([\w\s,:]+)\} = (?:globalThis|` + freeMark + `(?:self|global))[;,\n]|\bglobalThis\["(\w+)"\]`)
	word        = regexp.MustCompile(`\w+`)
	// intlFallback finds a test for Intl, with the lines that it guards.
	intlFallback = regexp.MustCompile(`(?:typeof (?:` + freeMark + `|globalThis\.)Intl\b|!(?:globalThis|` + freeMark + `global)\.Intl\b[^.])(?:.*\n){1,6}`)
	fileStart    = regexp.MustCompile(`(?m)^// (.+)$`) // esbuild names each file before its code
)

// needs is what a bundle wants of its surroundings.
type needs struct {
	features []webapi.Feature
	warnings []string
}

// findNeeds builds again, with a mark on each global of interest. So it sees only code that the bundle
// keeps, and no local variable of the same name.
func findNeeds(options api.BuildOptions, meta metafile) needs {
	provider := map[string]string{}
	for _, f := range webapi.Features() {
		for _, name := range f.Globals {
			provider[name] = f.Name
		}
	}
	options.Sourcemap, options.Define = api.SourceMapNone, maps.Clone(options.Define)
	for _, name := range slices.Concat(sortedKeys(provider), sortedKeys(lacking)) {
		options.Define[name] = freeMark + name
	}
	var all strings.Builder
	for _, f := range api.Build(options).OutputFiles {
		all.Write(f.Contents)
	}
	// By feature, and by lacking global: the files and packages that use it.
	used, users := map[string]map[string]bool{}, map[string]map[string]bool{}
	note := func(in map[string]map[string]bool, name, file string) {
		if in[name] == nil {
			in[name] = map[string]bool{}
		}
		in[name][ownerOf(file)] = true
	}
	for file, code := range byFile(all.String(), meta) {
		if strings.HasPrefix(file, "browser:") {
			continue // a node only serves this script
		}
		if strings.HasSuffix(file, ExpectAPI) {
			continue // the matchers only ask whether such globals exist
		}
		// Most of Intl throws. Code that can do without it is better off with its own way.
		_, needsIntl := globalsIn(intlFallback.ReplaceAllString(code, ""))["Intl"]
		for name, unchecked := range globalsIn(code) {
			if feature, ok := provider[name]; ok && (name != "Intl" || needsIntl) {
				note(used, feature, file)
			} else if unchecked && lacking[name] != "" {
				note(users, name, file)
			}
		}
		code = strings.ReplaceAll(code, freeMark, "")
		inPackage := ownerOf(file) != file
		for _, f := range webapi.Features() {
			if (inPackage || !f.OnlyForPackages) && f.Matches(code) {
				note(used, f.Name, file)
			}
		}
	}
	var n needs
	for _, f := range webapi.Features() {
		imported := f.Import != "" && meta.imports(f.Import)
		maps.DeleteFunc(used[f.Name], func(owner string, _ bool) bool { return slices.Contains(unreached[owner], f.Name) })
		if len(used[f.Name]) == 0 && !imported {
			continue
		}
		n.features = append(n.features, f)
		owners := toWarnOf(f.Name, used[f.Name], meta)
		if f.Warning != "" && len(owners) > 0 {
			n.warnings = append(n.warnings, strings.Join(owners, ", ")+": "+f.Warning)
		}
	}
	for _, name := range sortedKeys(users) {
		owners := toWarnOf(name, users[name], meta)
		if len(owners) > 0 {
			n.warnings = append(n.warnings, fmt.Sprintf("%s: uses the global %s, which a node lacks (%s). A call that reaches it fails",
				strings.Join(owners, ", "), name, lacking[name]))
		}
	}
	return n
}

// byFile splits esbuild's output by source file.
func byFile(output string, meta metafile) map[string]string {
	code := map[string]string{}
	file, from := "", 0
	for _, at := range fileStart.FindAllStringSubmatchIndex(output, -1) {
		if _, ok := meta.Inputs[output[at[2]:at[3]]]; ok {
			code[file] += output[from:at[0]]
			file, from = output[at[2]:at[3]], at[1]
		}
	}
	code[file] += output[from:]
	return code
}

// globalsIn returns the globals that marked code names. The value is true if the code would fail
// without one: it never asks for it with typeof, or by reading it as a property of the global object.
func globalsIn(code string) map[string]bool {
	unchecked := map[string]bool{}
	note := func(name string, checks bool) {
		before, seen := unchecked[name]
		unchecked[name] = !checks && (before || !seen)
	}
	for _, m := range globalUse.FindAllStringSubmatch(code, -1) {
		holder, _, isProperty := strings.Cut(strings.TrimPrefix(m[0][len(m[1]):len(m[0])-len(m[3])], freeMark), ".")
		if isProperty {
			note(strings.TrimSuffix(holder, "?"), false)
		}
		note(m[2], m[1] != "" || isProperty && m[3] == "")
	}
	for _, m := range globalTaken.FindAllStringSubmatch(code, -1) {
		for _, name := range word.FindAllString(m[1]+m[2], -1) {
			if _, seen := unchecked[name]; !seen {
				note(name, true)
			}
		}
	}
	return unchecked
}

// ownerOf returns the package that a file belongs to, or else the file.
func ownerOf(file string) string {
	i := strings.LastIndex(file, "node_modules/")
	if i < 0 {
		return file
	}
	parts := strings.Split(file[i+len("node_modules/"):], "/")
	if strings.HasPrefix(parts[0], "@") && len(parts) > 1 {
		return "package " + parts[0] + "/" + parts[1]
	}
	return "package " + parts[0]
}

func isOfPackage(file string) bool { return strings.Contains(file, "node_modules/") }

func (n needs) onlyDateParser() bool {
	return len(n.features) == 1 && n.features[0].Name == webapi.DateParser
}

// imports returns the statements that load the features, from a directory that has webapi.Dir at dir.
func (n needs) imports(dir string) string {
	var b strings.Builder
	for _, f := range n.features {
		fmt.Fprintf(&b, "import %q; ", dir+path.Join(webapi.Dir, f.Module()))
	}
	return b.String()
}

// addTo returns the modules with those of the features. Each entry imports them before all else. The
// imports share its first line, so that lines keep their numbers.
func (n needs) addTo(modules []Module, entries map[string]bool) ([]Module, error) {
	added, err := webapi.Modules(n.features)
	if err != nil || len(added) == 0 {
		return modules, err
	}
	for i, m := range modules {
		if strings.HasPrefix(m.Name, webapi.Dir+"/") {
			return nil, &Error{Faults: []Fault{{File: "src/" + m.Name, Text: "the build needs the directory " + webapi.Dir + " for the web's API", Hint: "move the file"}}}
		}
		if !entries[m.Name] {
			continue
		}
		if rest, ok := strings.CutPrefix(m.Source, "#!"); ok { // valid only at the very start
			m.Source = "//" + rest
		}
		modules[i].Source = n.imports("./"+strings.Repeat("../", strings.Count(m.Name, "/"))) + m.Source
	}
	for _, name := range sortedKeys(added) {
		modules = append(modules, Module{Name: path.Join(webapi.Dir, name), Source: added[name]})
	}
	return modules, nil
}

// plugin lets a build include the features' modules, under the names of imports("/").
func (n needs) plugin() (api.Plugin, error) {
	const namespace = "web"
	sources, err := webapi.Modules(n.features)
	return api.Plugin{Name: namespace, Setup: func(b api.PluginBuild) {
		resolve := func(args api.OnResolveArgs) (api.OnResolveResult, error) {
			return api.OnResolveResult{Path: path.Base(args.Path), Namespace: namespace}, nil
		}
		b.OnResolve(api.OnResolveOptions{Filter: "^/" + webapi.Dir + "/"}, resolve)
		b.OnResolve(api.OnResolveOptions{Filter: ".", Namespace: namespace}, resolve)
		b.OnLoad(api.OnLoadOptions{Filter: ".", Namespace: namespace}, func(args api.OnLoadArgs) (api.OnLoadResult, error) {
			return api.OnLoadResult{Contents: new(sources[args.Path])}, nil
		})
	}}, err
}
