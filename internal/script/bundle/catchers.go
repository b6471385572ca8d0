package bundle

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"synod/internal/script/db"
)

// A framework catches what a handler throws, and can then respond with a status that commits the writes from before
// the exception. The engine does not tell who has caught what, and a batch has calls that fail beside calls that
// succeed. The build patches the frameworks that it knows; see protect.go. With another one, only the application
// can say which function is one call, by atomic.

// remedies has the frameworks whose line differs from wrapHandlers, or which make no Response themselves.
var remedies = map[string]string{
	trpc:              "make each procedure from t.procedure.use(({ next }) => atomic(async () => { const r = await next(); if (!r.ok) throw r.error; return r; }))",
	"package graphql": wrapHandlers,
}

const trpc = "package @trpc/server"

const wrapHandlers = "wrap each handler that writes: (...values) => atomic(async () => handle(...values))"

var (
	makesResponse = regexp.MustCompile(`\bnew Response\(|\bResponse\.json\(`)
	// atomicProcedure tells the line for tRPC from another use of atomic.
	atomicProcedure = regexp.MustCompile(`\.(use|middleware|mutation)\([^;]*\batomic\d*\(`)
	catches         = regexp.MustCompile(`\bcatch\s*[({]`)
)

// guardEnd ends an entry module. One use of atomic satisfies the build, so synod:db checks each write of a row.
const guardEnd = `import { __requireAtomic } from "` + db.Module + `";
__requireAtomic(%q);
`

// checkCatchers refuses an application that writes through a framework which neither the build nor atomic protects.
// If the application uses atomic, the entry modules that import the framework get guardEnd.
func (b *builder) checkCatchers(meta metafile, modules []Module, found *faults) {
	if !b.writes {
		return
	}
	files := map[string][]string{}
	for file := range meta.Inputs {
		if isOfPackage(file) {
			files[ownerOf(file)] = append(files[ownerOf(file)], file)
		}
	}
	guarded := map[string]bool{}
	for _, owner := range sortedKeys(files) {
		// This reads the package's files last.
		if b.protection.covers(owner) || remedies[owner] == "" && (!b.fetch || !b.isFramework(files[owner])) {
			continue
		}
		advice := fmt.Sprintf("%s catches exceptions. If it then responds with a status below 300, the writes of the failed call are committed. "+
			"Import atomic from %q, and %s", owner, db.Specifier, cmp.Or(remedies[owner], wrapHandlers))
		isProtected := func(m Module) bool { return m.usesAtomic() && (owner != trpc || atomicProcedure.MatchString(m.Source)) }
		if !slices.ContainsFunc(modules, isProtected) {
			found.add(Fault{Text: advice}) // The line is no hint, since only the first hint is shown.
			continue
		}
		for i, m := range modules {
			if !guarded[m.Name] && b.entryImports(meta, m.Name, files[owner]) {
				guarded[m.Name] = true
				modules[i].Source += fmt.Sprintf(guardEnd, advice)
			}
		}
	}
}

// entryImports reports whether a module is an entry module that imports one of some files.
func (b *builder) entryImports(meta metafile, module string, files []string) bool {
	reached := map[string]bool{}
	for _, file := range b.entries {
		if moduleName(file) == module {
			meta.reach("src/"+file, reached)
		}
	}
	return slices.ContainsFunc(files, func(file string) bool { return reached[file] })
}

// isFramework reports whether the files of a package both catch exceptions and make responses.
func (b *builder) isFramework(files []string) bool {
	var hasCatch, hasResponse bool
	for _, file := range files {
		source, _ := os.ReadFile(filepath.Join(b.dir, file)) //nolint:gosec // esbuild has read it
		hasCatch = hasCatch || catches.Match(source)
		hasResponse = hasResponse || makesResponse.Match(source)
	}
	return hasCatch && hasResponse
}
