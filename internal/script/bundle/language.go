package bundle

import (
	"os"
	"path/filepath"

	"github.com/evanw/esbuild/pkg/api"
)

// forNodes returns the options with which all code for nodes is built, for the application in dir.
//
// A node has no module of Node.js and no DOM. So packages are resolved as for a browser's worker, and
// then as for its page.
func forNodes(dir string) api.BuildOptions {
	return api.BuildOptions{
		AbsWorkingDir: dir,
		Bundle:        true,
		Format:        api.FormatESModule,
		Platform:      api.PlatformBrowser,
		MainFields:    []string{"browser", "module", "main"},
		Conditions:    []string{"worker", "module"},
		Define:        map[string]string{"process.env.NODE_ENV": `"production"`},
		// Newer syntax is rewritten, except what cannot be. Another target would change the digests of applications.
		Target:         api.ES2020,
		Supported:      map[string]bool{"top-level-await": true, "arbitrary-module-namespace-names": true},
		Charset:        api.CharsetUTF8,
		Sourcemap:      api.SourceMapExternal,
		SourcesContent: api.SourcesContentExclude,
		Metafile:       true,
		Loader:         textLoaders,
		LogLevel:       api.LogLevelSilent,
		LogLimit:       50,

		PreserveSymlinks: linksPackages(dir),
	}
}

// linksPackages reports whether node_modules is a link that the build must not resolve: the bundle
// would name a path of this machine. The packages of pnpm find each other only by resolved links.
func linksPackages(dir string) bool {
	_, notLink := os.Readlink(filepath.Join(dir, "node_modules"))
	_, notPnpm := os.Stat(filepath.Join(dir, "node_modules", ".pnpm"))
	return notLink == nil && notPnpm != nil
}
