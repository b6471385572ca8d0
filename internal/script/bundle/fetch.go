package bundle

import (
	_ "embed"
	"regexp"

	"github.com/evanw/esbuild/pkg/api"
)

// fetchAPI is the specifier of the module that makes an endpoint of a framework's handler.
const fetchAPI = "synod:fetch"

//go:embed fetch.js
var fetchSource string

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
