package bundle

import (
	"crypto/sha256"
	"fmt"
	"path"
	"sync"

	"github.com/evanw/esbuild/pkg/api"

	"synod/internal/script/db"
)

// dbSource compiles synod:db to one module. No setting of a project has a say in it, so it has the same
// bytes in each bundle.
var dbSource = sync.OnceValues(func() (string, error) {
	embedded := api.Plugin{Name: db.Specifier, Setup: func(b api.PluginBuild) {
		b.OnResolve(api.OnResolveOptions{Filter: "."}, func(args api.OnResolveArgs) (api.OnResolveResult, error) {
			return api.OnResolveResult{Path: path.Join("db", args.Path) + ".ts", Namespace: "synod"}, nil
		})
		b.OnLoad(api.OnLoadOptions{Filter: "."}, func(args api.OnLoadArgs) (api.OnLoadResult, error) {
			source, err := db.Sources.ReadFile("src/" + path.Base(args.Path))
			return api.OnLoadResult{Contents: new(asText(source)), Loader: api.LoaderTS}, err
		})
	}}
	built := api.Build(api.BuildOptions{
		EntryPoints: []string{"main"},
		Bundle:      true,
		Format:      api.FormatESModule,
		Target:      api.ES2022,
		Charset:     api.CharsetUTF8,
		TsconfigRaw: "{}",
		Banner:      map[string]string{"js": "// " + db.Specifier + " " + db.Version},
		LogLevel:    api.LogLevelSilent,
		Plugins:     []api.Plugin{embedded},
	})
	if len(built.Errors) > 0 {
		return "", fmt.Errorf("compile %s: %s", db.Specifier, messageFault(built.Errors[0]))
	}
	return string(built.OutputFiles[0].Contents), nil
})

// DBSource returns the module that this release adds to bundles for synod:db.
func DBSource() (string, error) { return dbSource() }

// dbAsModule keeps synod:db out of the application's modules, so that members do not review it as its code.
var dbAsModule = api.Plugin{Name: db.Specifier, Setup: func(b api.PluginBuild) {
	b.OnResolve(api.OnResolveOptions{Filter: "^" + db.Specifier + "$"}, func(args api.OnResolveArgs) (api.OnResolveResult, error) {
		if args.Kind == api.ResolveJSRequireCall {
			return api.OnResolveResult{}, fmt.Errorf("require cannot load %s: use import", db.Specifier)
		}
		return api.OnResolveResult{Path: db.Module, External: true}, nil
	})
}}

// importsDB reports whether a build with dbAsModule needs the module.
func (m metafile) importsDB() bool {
	for _, input := range m.Inputs {
		for _, imported := range input.Imports {
			if imported.External && imported.Path == db.Module {
				return true
			}
		}
	}
	return false
}

// addDB adds synod:db, and the module and the endpoints of jobs. entries are the modules that have endpoints.
func (r *Result) addDB(entries map[string]bool, meta metafile) error {
	texts := r.Bundle.Texts()
	for _, name := range []string{db.Module, JobsModule} {
		if _, taken := texts[name]; taken {
			return &Error{Faults: []Fault{{File: "src/" + name, Text: "the build needs this name for " + db.Specifier, Hint: "move the file"}}}
		}
	}
	source, err := dbSource()
	if err != nil {
		return err
	}
	if err := r.Bundle.addJobs(entries, source, &sourceDigests{dir: r.dir, meta: meta, dbSource: source}); err != nil {
		return err
	}
	r.Bundle.Modules = append(r.Bundle.Modules, Module{Name: db.Module, Source: source})
	r.builtIns[db.Specifier] = fmt.Sprintf("%s sha256:%x", db.Version, sha256.Sum256([]byte(source)))
	return nil
}
