package sharedstate

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"synod/internal/script/db"
)

// esbuild does not export its syntax tree, but it prints each file in one form. A top-level statement begins in the
// first column and declares one name or pattern, no local variable has a top-level name, and imports and exports
// stand alone. So patterns can tell which statement mentions which. In doubt, they find a mention.

// File is a file of an application.
type File struct {
	// Printed is its code as esbuild prints it: an ES module with tree shaking, and without template literals.
	// If it is empty, anything in the file counts as state.
	Printed string
	// Imports has the imported files by their specifiers.
	Imports map[string]string
}

// A statement is a top-level statement of a source file. A file that is not split, such as one of a package, is one
// statement without a text, which mentions all that the file imports.
type statement struct {
	file, text string
	name       string // what it declares, if that is one name
	mentions   []mention
}

// A mention is a name in a statement, with all of the statement's text before and after it.
type mention struct {
	target        *statement
	before, after string
}

// An imported name is "*" for a namespace.
type imported struct{ specifier, name string }

type sourceFile struct {
	statements []*statement
	isSplit    bool
	declared   map[string][]*statement
	imports    map[string]imported
	exports    map[string]string // the local names, by the exported ones
	stars      []string          // the specifiers of export *
}

// program has the statements of an application.
type program struct {
	given map[string]File
	files map[string]*sourceFile
	all   []*statement
	// table stands for that function of synod:db, and globals for the global object and all built-in ones.
	table, globals *statement
}

const identifier = `[\pL_$][\pL\pM\pN_$]*`

var (
	word            = regexp.MustCompile(identifier)
	continuation    = regexp.MustCompile(`^([\s})\]]|else\b|while .*;\n)`)
	importStatement = regexp.MustCompile(`(?s)^import (?:([^"]*) from )?"([^"]*)"`)
	exportList      = regexp.MustCompile(`(?s)^export \{(.*)\};\n$`)
	exportAll       = regexp.MustCompile(`^export \* from "([^"]*)"`)
	binding         = regexp.MustCompile(`(\*|` + identifier + `)(?: as (` + identifier + `))?`)
	declaration     = regexp.MustCompile(`^(?:const|let|var|class|(?:async )?function\*?) (` + identifier + `)`)
	pattern         = regexp.MustCompile(`(?s)^(?:const|let|var) ([\[{].*[\]}]) = `)
	nestedVar       = regexp.MustCompile(`\bvar ([^;]*)`)
	propertyStart   = regexp.MustCompile(`(^ *|[{,] )$`)
)

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

func readProgram(files map[string]File) *program {
	p := &program{given: files, files: map[string]*sourceFile{}, table: &statement{}, globals: &statement{}}
	for _, name := range sortedKeys(files) {
		f := split(name, files[name].Printed)
		if !f.isSplit {
			f = &sourceFile{statements: []*statement{{file: name}}}
		}
		p.files[name] = f
		p.all = append(p.all, f.statements...)
	}
	for _, s := range p.all {
		p.findMentions(s)
	}
	return p
}

func split(file, printed string) *sourceFile {
	f := &sourceFile{isSplit: printed != "", declared: map[string][]*statement{}, imports: map[string]imported{}, exports: map[string]string{}}
	start, end := 0, 0
	for line := range strings.Lines(printed) {
		if end > 0 && !continuation.MatchString(line) {
			f.add(file, printed[start:end])
			start = end
		}
		end += len(line)
	}
	f.add(file, printed[start:])
	return f
}

func (f *sourceFile) add(file, text string) {
	anImport, list, star := importStatement.FindStringSubmatch(text), exportList.FindStringSubmatch(text), exportAll.FindStringSubmatch(text)
	switch {
	case anImport != nil:
		f.addImport(anImport[1], anImport[2])
	case list != nil && !strings.Contains(text, `"`):
		for _, found := range binding.FindAllStringSubmatch(list[1], -1) {
			f.exports[cmp.Or(found[2], found[1])] = found[1]
		}
	case star != nil:
		f.stars = append(f.stars, star[1])
	case strings.HasPrefix(text, "import "), strings.HasPrefix(text, "export "):
		f.isSplit = false
	default:
		own, others := withoutRowChecks(text)
		f.addStatement(&statement{file: file, text: own})
		f.addStatement(&statement{file: file, text: others})
	}
}

func (f *sourceFile) addImport(bindings, specifier string) {
	plain, named, _ := strings.Cut(bindings, "{")
	for _, found := range binding.FindAllStringSubmatch(plain, -1) {
		if found[1] == "*" {
			f.imports[found[2]] = imported{specifier, "*"}
		} else {
			f.imports[found[1]] = imported{specifier, "default"}
		}
	}
	for _, found := range binding.FindAllStringSubmatch(named, -1) {
		f.imports[cmp.Or(found[2], found[1])] = imported{specifier, found[1]}
	}
}

func (f *sourceFile) addStatement(s *statement) {
	if s.text == "" {
		return
	}
	f.statements = append(f.statements, s)
	found, names := declaration.FindStringSubmatch(s.text), ""
	destructured := pattern.FindStringSubmatch(s.text)
	switch {
	case found != nil:
		s.name, names = found[1], found[1]
	case destructured != nil:
		names = destructured[1]
	default:
		names = strings.Join(nestedVar.FindAllString(s.text, -1), " ")
	}
	for _, name := range word.FindAllString(names, -1) {
		f.declared[name] = append(f.declared[name], s)
	}
}

func (p *program) findMentions(s *statement) {
	if !p.files[s.file].isSplit {
		for _, target := range p.allImportedBy(s.file, map[imported]bool{}) {
			s.mentions = append(s.mentions, mention{target: target})
		}
		return
	}
	if MayChangeGlobals(s.text) {
		s.mentions = append(s.mentions, mention{target: p.globals})
	}
	head := len(declaration.FindString(s.text))
	for _, at := range word.FindAllStringIndex(s.text, -1) {
		before, after := s.text[:at[0]], s.text[at[1]:]
		if at[0] < head || !mayBeVariable(before, after) {
			continue
		}
		for _, target := range p.local(s.file, s.text[at[0]:at[1]], map[imported]bool{}) {
			s.mentions = append(s.mentions, mention{target, before, after})
		}
	}
}

// mayBeVariable is false for the name of a property, and for the first word of a text.
func mayBeVariable(before, after string) bool {
	isMember := strings.HasSuffix(before, ".") && !strings.HasSuffix(before, "...")
	isKey := strings.HasPrefix(after, ": ") && propertyStart.MatchString(lastLine(before))
	return !isMember && !isKey && !strings.HasSuffix(before, `"`)
}

func lastLine(text string) string { return text[strings.LastIndexByte(text, '\n')+1:] }

// local returns the statements that a name in a file stands for. seen ends cycles of exports.
func (p *program) local(file, name string, seen map[imported]bool) []*statement {
	from, isImported := p.files[file].imports[name]
	if isImported {
		return p.resolve(file, from, seen)
	}
	return p.files[file].declared[name]
}

func (p *program) resolve(importer string, from imported, seen map[imported]bool) []*statement {
	if from.specifier == db.Specifier && (from.name == "table" || from.name == "*") {
		return []*statement{p.table}
	}
	if from.specifier == db.Specifier {
		return nil
	}
	file, isKnown := p.given[importer].Imports[from.specifier]
	if isKnown {
		return p.exported(file, from.name, seen)
	}
	return p.allImportedBy(importer, seen)
}

func (p *program) exported(file, name string, seen map[imported]bool) (found []*statement) {
	f := p.files[file]
	if f == nil || seen[imported{file, name}] {
		return nil
	}
	seen[imported{file, name}] = true
	if !f.isSplit {
		return f.statements
	}
	for _, each := range sortedKeys(f.exports) {
		// All exports of a CommonJS file are members of its default.
		if name == "*" || each == name || each == "default" && f.declared["__commonJS"] != nil {
			found = append(found, p.local(file, f.exports[each], seen)...)
		}
	}
	for _, specifier := range f.stars {
		found = append(found, p.resolve(file, imported{specifier, name}, seen)...)
	}
	return found
}

func (p *program) allImportedBy(file string, seen map[imported]bool) (found []*statement) {
	for _, each := range p.given[file].Imports {
		if each == db.Module {
			found = append(found, p.table)
		}
		found = append(found, p.exported(each, "*", seen)...)
	}
	return found
}
