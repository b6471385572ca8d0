package bundle

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"

	"github.com/evanw/esbuild/pkg/api"

	"synod/internal/script/db"
)

const thrownAPI = fetchAPI + "/thrown"

// patch changes the files of a framework so that a failed call leaves no write.
type patch struct {
	owner, files string // see ownerOf; a pattern for the path in node_modules
	needsFetch   bool   // it reports to synod:fetch; see fetch/thrown.ts. The others add synod:db, so they need a write
	inOneFile    bool   // else each of the files must have the place
	place        *regexp.Regexp
	replacement  string
	end          string
}

var patches = []patch{
	{ // Each file has one place with an exception and its context. Hono 4 lacks the last file.
		owner: "package hono", files: `hono/dist/(compose|hono-base|helper/handler/compose-handlers)\.js`, needsFetch: true,
		place:       regexp.MustCompile(`(context)\.error = (?:err|error);|#handleError\(err, (c)\) \{|(c)\.error = toError\(err\);`),
		replacement: "$0 noteThrown(err, $1$2$3);",
		end:         fmt.Sprintf("import { noteThrown } from %q;", thrownAPI),
	},
	{ // The calls of handlers, since applications also catch what fetch rejects with.
		owner: "package itty-router", files: `itty-router/(index|(Auto|Itty)?Router)\.mjs`, needsFetch: true,
		place:       regexp.MustCompile(`await (\w+)\(((?:\w+,)?(\w+)\.proxy\?\?)`),
		replacement: "await reporting($1,$3)($2",
		end:         fmt.Sprintf("import { reporting } from %q;", thrownAPI),
	},
	{ // A batch has calls that fail beside calls that succeed, so each procedure gets a savepoint.
		owner: trpc, files: `@trpc/server/dist/.*\.mjs`, inOneFile: true,
		place:       regexp.MustCompile(`(?m)^function createProcedureCaller\(_def\) \{`),
		replacement: "function createUnprotectedCaller(_def) {",
		end: fmt.Sprintf(`import { atomic as atomicCall } from %q;
function createProcedureCaller(_def) {
	const procedure = createUnprotectedCaller(_def);
	return Object.assign((opts) => atomicCall(async () => procedure(opts)), procedure);
}`, db.Specifier),
	},
}

// protection patches the frameworks that the build knows. esbuild calls its plugins from several goroutines.
type protection struct {
	mu              sync.Mutex
	patched, missed map[string]bool // by owner
}

// covers is false for a framework that is not known, also in this version or as CommonJS.
func (p *protection) covers(owner string) bool { return p.patched[owner] && !p.missed[owner] }

func (p *protection) plugin(hasFetch, writes bool) api.Plugin {
	p.patched, p.missed = map[string]bool{}, map[string]bool{}
	return api.Plugin{Name: thrownAPI, Setup: func(b api.PluginBuild) {
		b.OnResolve(api.OnResolveOptions{Filter: "^" + thrownAPI + "$"}, func(api.OnResolveArgs) (api.OnResolveResult, error) {
			return fetchFile("thrown"), nil
		})
		for _, each := range patches {
			if each.needsFetch && !hasFetch || !each.needsFetch && !writes {
				continue
			}
			filter := strings.ReplaceAll("/node_modules/"+each.files+"$", "/", `[/\\]`)
			b.OnLoad(api.OnLoadOptions{Filter: filter, Namespace: "file"}, func(args api.OnLoadArgs) (api.OnLoadResult, error) {
				return p.load(each, args.Path)
			})
		}
	}}
}

func (p *protection) load(with patch, file string) (api.OnLoadResult, error) {
	source, err := os.ReadFile(file) //nolint:gosec // the application imports it
	if err != nil {
		return api.OnLoadResult{}, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if !with.place.Match(source) {
		p.missed[with.owner] = p.missed[with.owner] || !with.inOneFile
		return api.OnLoadResult{}, nil
	}
	p.patched[with.owner] = true
	patched := with.place.ReplaceAllString(string(source), with.replacement) + "\n" + with.end + "\n"
	return api.OnLoadResult{Contents: &patched, ResolveDir: filepath.Dir(file)}, nil
}
