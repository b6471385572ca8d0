package bundle

import (
	"embed"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/evanw/esbuild/pkg/api"
)

// fetchAPI is the specifier of the module that makes an endpoint of a framework's handler.
const fetchAPI = "synod:fetch"

// fetchNamespace precedes the names of that module's files, as in synod:fetch/url.ts.
const fetchNamespace = "synod"

//go:embed fetch/*.ts
var fetchSources embed.FS

// fetchModule provides synod:fetch.
var fetchModule = api.Plugin{Name: fetchAPI, Setup: func(b api.PluginBuild) {
	b.OnResolve(api.OnResolveOptions{Filter: "^" + fetchAPI + "$"}, func(api.OnResolveArgs) (api.OnResolveResult, error) {
		return fetchFile("index"), nil
	})
	b.OnResolve(api.OnResolveOptions{Filter: `^\./`, Namespace: fetchNamespace}, func(args api.OnResolveArgs) (api.OnResolveResult, error) {
		return fetchFile(args.Path), nil
	})
	b.OnLoad(api.OnLoadOptions{Filter: "^fetch/", Namespace: fetchNamespace}, func(args api.OnLoadArgs) (api.OnLoadResult, error) {
		source, err := fetchSources.ReadFile(args.Path)
		return api.OnLoadResult{Contents: new(string(source)), Loader: api.LoaderTS}, err
	})
}}

func fetchFile(name string) api.OnResolveResult {
	return api.OnResolveResult{Path: path.Join("fetch", name+".ts"), Namespace: fetchNamespace}
}

// isOfFetch reports whether an input of a build is a file of synod:fetch.
func isOfFetch(file string) bool { return strings.HasPrefix(file, fetchAPI+"/") }

func (m metafile) importsFetch() bool {
	_, ok := m.Inputs[fetchAPI+"/index.ts"]
	return ok
}

// forFrameworks adapts the build of an application that imports synod:fetch. Other applications keep their digests.
func forFrameworks(o *api.BuildOptions) {
	// For ES2020, esbuild makes a WeakMap of each private member, and a call of each field. Hono creates
	// dozens of them for a request. The engines of all releases have this syntax.
	for _, feature := range []string{
		"class-field", "class-private-field", "class-private-method", "class-private-accessor", "class-private-brand-check",
	} {
		o.Supported[feature] = true
	}
	o.Plugins = append(o.Plugins, earlyRouters)
}

const routerAPI = fetchAPI + "/router"

// earlyRouters wraps the routers of Hono, so that they are built once. See fetch/router.ts.
var earlyRouters = api.Plugin{Name: routerAPI, Setup: func(b api.PluginBuild) {
	b.OnResolve(api.OnResolveOptions{Filter: "^" + routerAPI + "$"}, func(api.OnResolveArgs) (api.OnResolveResult, error) {
		return fetchFile("router"), nil
	})
	const files = `/node_modules/hono/dist/router/(smart|reg-exp|trie|linear|pattern)-router/router\.js$`
	b.OnLoad(api.OnLoadOptions{Filter: strings.ReplaceAll(files, "/", `[/\\]`), Namespace: "file"}, loadRouter)
}}

var routerClass = regexp.MustCompile(`(?m)^var (\w+Router) = class\b`)

func loadRouter(args api.OnLoadArgs) (api.OnLoadResult, error) {
	source, err := os.ReadFile(args.Path)
	if err != nil {
		return api.OnLoadResult{}, err
	}
	result := api.OnLoadResult{ResolveDir: filepath.Dir(args.Path)}
	if class := routerClass.FindSubmatch(source); class != nil {
		source = fmt.Appendf(source, "\nimport { builtEarly } from %q;\n%s = builtEarly(%[2]s);\n", routerAPI, class[1])
	} else {
		result.Warnings = []api.Message{{Text: "the build does not know this version of Hono, so each request builds the router again. Hono 4.13 and 5.0 are known"}}
	}
	result.Contents = new(string(source))
	return result, nil
}

// builtIn provides a module that is in no file.
func builtIn(specifier, source string) api.Plugin {
	const namespace = "harness"
	filter := "^" + regexp.QuoteMeta(specifier) + "$"
	return api.Plugin{Name: specifier, Setup: func(b api.PluginBuild) {
		b.OnResolve(api.OnResolveOptions{Filter: filter}, func(api.OnResolveArgs) (api.OnResolveResult, error) {
			return api.OnResolveResult{Path: specifier, Namespace: namespace}, nil
		})
		b.OnLoad(api.OnLoadOptions{Filter: filter, Namespace: namespace}, func(api.OnLoadArgs) (api.OnLoadResult, error) {
			return api.OnLoadResult{Contents: &source}, nil
		})
	}}
}
