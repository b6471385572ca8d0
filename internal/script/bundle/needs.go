package bundle

import (
	"regexp"
	"slices"
	"strings"

	"synod/internal/script/appsource"
	"synod/internal/script/db"
	nodeneeds "synod/internal/script/needs"
)

// Needs returns what the application needs from a node. It also reads the modules, because another
// tool may have made the bundle.
func (b *Bundle) Needs() (nodeneeds.List, error) {
	list, err := nodeneeds.Of(b.Metadata)
	if slices.ContainsFunc(b.Modules, Module.usesRange) {
		list = list.With(nodeneeds.Range)
	}
	if slices.ContainsFunc(b.Modules, Module.usesSavepoints) {
		list = list.With(nodeneeds.Savepoints)
	}
	if slices.ContainsFunc(b.Modules, Module.usesRows1) {
		list = list.With(nodeneeds.Rows1)
	}
	for _, m := range b.Modules {
		list = list.With(m.callsOfNode()...)
	}
	return list, err
}

// usesRows1 is false for the synod:db of a bundle that 0.6.0 has built.
func (m Module) usesRows1() bool {
	return strings.TrimPrefix(m.Name, "/") == db.Module && strings.Contains(m.Source, "ccf.rows1")
}

// markNeeds writes the needs into each endpoint, where they can be read after a deploy.
func (b *Bundle) markNeeds() error {
	list, err := b.Needs()
	if err != nil || len(list) == 0 {
		return err
	}
	b.Metadata, err = spread(b.Metadata, "", nodeneeds.Extension, list)
	return err
}

// mapHandle matches kv[…] of any object, such as a historical state, and ccf.kv.name.
const mapHandle = `(?:\bkv\[[^\]]+\]+|\bccf\d*\.kv\.[\w$]+)`

var (
	rangeOfHandle = regexp.MustCompile(mapHandle + `\??\.range\(`)
	// namedHandle matches a variable, a property or a short function that gives a handle.
	namedHandle = regexp.MustCompile(`([\w$]+)(?:[=:]|[=:][\w$(),]+=>|\([\w$,]*\)\{return )[\w$.]*` + mapHandle)
	// rangeOfName wants an object or one name as the argument: many packages have a range of numbers.
	rangeOfName = regexp.MustCompile(`([\w$]+)(?:\([^()]*\))?\??\.range\((?:\{|[a-zA-Z_]\w+\))`)
)

// usesRange does not follow a handle into a function or another module. A wrong yes would keep an
// application from nodes that can run it.
func (m Module) usesRange() bool {
	if strings.TrimPrefix(m.Name, "/") == db.Module {
		return true
	}
	if !strings.Contains(m.Source, ".range") || appsource.Is(m.Name, m.Source) {
		return false
	}
	code := m.withoutComments()
	handles := map[string]bool{}
	for _, found := range namedHandle.FindAllStringSubmatch(code, -1) {
		handles[found[1]] = true
	}
	for _, found := range rangeOfName.FindAllStringSubmatch(code, -1) {
		if handles[found[1]] {
			return true
		}
	}
	return rangeOfHandle.MatchString(code)
}

var (
	atomicImport = regexp.MustCompile(`\bimport\s*\{[^}]*\batomic\b[^}]*\}\s*from\s*"` + regexp.QuoteMeta(db.Module) + `"`)
	dbNamespace  = regexp.MustCompile(`\bimport\s*\*\s*as\s+([\w$]+)\s+from\s*"` + regexp.QuoteMeta(db.Module) + `"`)
	atomicCall   = regexp.MustCompile(`([\w$]+)\.atomic\(`)
	manyCall     = regexp.MustCompile(`\.(insert|put)Many\(`)
	// ownMany matches a definition: an application may have such a helper of its own.
	ownMany = regexp.MustCompile(`[^.]\b(insert|put)Many\b`)
)

// usesAtomic takes a module as the build has made it. Other objects have a method of that name too, as Deno KV does.
func (m Module) usesAtomic() bool {
	if !m.importsDB() {
		return false
	}
	namespaces := map[string]bool{}
	for _, found := range dbNamespace.FindAllStringSubmatch(m.Source, -1) {
		namespaces[found[1]] = true
	}
	for _, found := range atomicCall.FindAllStringSubmatch(m.Source, -1) {
		if namespaces[found[1]] {
			return true
		}
	}
	return atomicImport.MatchString(m.Source)
}

func (m Module) usesSavepoints() bool {
	return m.usesAtomic() || m.importsDB() && manyCall.MatchString(m.Source) && !ownMany.MatchString(m.Source)
}

func (m Module) importsDB() bool {
	return strings.Contains(m.Source, `from "`+db.Module+`"`) && !appsource.Is(m.Name, m.Source)
}
