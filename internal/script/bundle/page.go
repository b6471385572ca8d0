package bundle

import (
	"path/filepath"
	"strings"
	"sync"

	"github.com/evanw/esbuild/pkg/api"
)

// forBrowser ends an import that gives a script for browsers, as text.
const forBrowser = "?browser"

// textLoaders makes the files of a web page importable as text.
var textLoaders = map[string]api.Loader{".html": api.LoaderText, ".css": api.LoaderText, ".svg": api.LoaderText}

// inputs collects the files that a build reads or looks for, without those of packages.
// esbuild calls its plugins from several goroutines.
type inputs struct {
	mu     sync.Mutex
	files  map[string]bool
	loaded map[string]bool // only those that it reads, but also of packages

	redirected map[string]string // see noteImports
}

func (in *inputs) load(file string) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.loaded == nil {
		in.loaded = map[string]bool{}
	}
	in.loaded[file] = true
}

func (in *inputs) add(file string) {
	if strings.Contains(filepath.ToSlash(file), "/node_modules/") {
		return
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.files == nil {
		in.files = map[string]bool{}
	}
	in.files[file] = true
}

// plugin notes files and leaves all work to the plugins after it.
func (in *inputs) plugin() api.Plugin {
	return api.Plugin{Name: "inputs", Setup: func(b api.PluginBuild) {
		b.OnResolve(api.OnResolveOptions{Filter: `^\.\.?/`}, func(args api.OnResolveArgs) (api.OnResolveResult, error) {
			in.add(filepath.Join(args.ResolveDir, filepath.FromSlash(strings.TrimSuffix(args.Path, forBrowser))))
			return api.OnResolveResult{}, nil
		})
		b.OnLoad(api.OnLoadOptions{Filter: `.`, Namespace: "file"}, func(args api.OnLoadArgs) (api.OnLoadResult, error) {
			in.add(args.Path)
			in.load(args.Path)
			return api.OnLoadResult{}, nil
		})
	}}
}

// browserScripts resolves the imports that end with forBrowser, for the application in dir.
func browserScripts(dir string, in *inputs) api.Plugin {
	const namespace = "browser"
	return api.Plugin{Name: namespace, Setup: func(b api.PluginBuild) {
		b.OnResolve(api.OnResolveOptions{Filter: `\` + forBrowser + `$`}, func(args api.OnResolveArgs) (api.OnResolveResult, error) {
			found := b.Resolve(strings.TrimSuffix(args.Path, forBrowser), api.ResolveOptions{
				Importer: args.Importer, ResolveDir: args.ResolveDir, Kind: args.Kind,
			})
			if len(found.Errors) > 0 {
				return api.OnResolveResult{Errors: found.Errors}, nil
			}
			// The name goes into the bundle, which must be the same on every machine.
			name, err := slashRel(dir, found.Path)
			return api.OnResolveResult{Path: name, Namespace: namespace}, err
		})
		b.OnLoad(api.OnLoadOptions{Filter: `.`, Namespace: namespace}, func(args api.OnLoadArgs) (api.OnLoadResult, error) {
			// Not minified: members read what they vote for.
			built, meta := run(api.BuildOptions{
				AbsWorkingDir: dir,
				EntryPoints:   []string{"./" + args.Path},
				Bundle:        true,
				Metafile:      true,
				Format:        api.FormatESModule,
				Platform:      api.PlatformBrowser,
				Target:        api.ES2022,
				Charset:       api.CharsetUTF8,
				Loader:        textLoaders,
				LogLevel:      api.LogLevelSilent,
				Plugins:       []api.Plugin{in.plugin(), asSaved},

				PreserveSymlinks: linksPackages(dir),
			})
			in.noteImports(meta)
			text := ""
			if len(built.OutputFiles) > 0 {
				text = string(built.OutputFiles[0].Contents)
			}
			return api.OnLoadResult{Contents: &text, Loader: api.LoaderText, Errors: built.Errors, Warnings: built.Warnings}, nil
		})
	}}
}
