package bundle

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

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

// checkCatchers refuses an application that writes through a framework which neither the build nor atomic protects.
func (b *builder) checkCatchers(meta metafile, modules []Module, found *faults) {
	if !b.writes {
		return
	}
	files := map[string][]string{}
	for file := range meta.Inputs {
		if strings.Contains(file, "node_modules/") {
			files[ownerOf(file)] = append(files[ownerOf(file)], file)
		}
	}
	for _, owner := range sortedKeys(files) {
		isProtected := func(m Module) bool { return m.usesAtomic() && (owner != trpc || atomicProcedure.MatchString(m.Source)) }
		mayCatch := remedies[owner] != "" || b.fetch
		if !mayCatch || b.protection.covers(owner) || slices.ContainsFunc(modules, isProtected) {
			continue
		}
		// This comes last, because it reads the package's files.
		isFramework := remedies[owner] != "" || b.isFramework(files[owner])
		if !isFramework {
			continue
		}
		// The line is no hint, since only the first hint is shown.
		found.add(Fault{Text: fmt.Sprintf("%s catches exceptions. If it then responds with a status below 300, the writes of the failed call are committed. "+
			"Import atomic from %q, and %s", owner, db.Specifier, cmp.Or(remedies[owner], wrapHandlers))})
	}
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
