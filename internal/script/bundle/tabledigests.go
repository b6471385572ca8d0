package bundle

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/evanw/esbuild/pkg/api"

	"synod/internal/script/db"
	"synod/internal/script/sharedstate"
)

// A function of a table can use any constant or function of its source file, and of all that this imports. So the
// build tells synod:db the digest of these files while the file is evaluated. A table that a helper declares thus has
// the digest of the file that calls the helper. Package sharedstate finds the tables for which that is not enough.

// noteSourceOfTests ends the copy of synod:db in a test. See SOURCE_OF_TESTS there.
const noteSourceOfTests = "\nnoteModule(\"test\");\n"

const notesEnd = `import { __noteModule } from "` + db.Module + `";
__noteModule();
`

// sourceDigests computes those digests. They cover the sources and not the output, whose names and unused
// functions depend on the rest of the application.
type sourceDigests struct {
	dir      string
	meta     metafile
	dbSource string

	whole []byte            // the digest of the application
	files map[string][]byte // of single files
	state *sharedstate.Graph
	// polyfills are the files that may change built-in objects, and that state does not look into. They count for each table.
	polyfills []string
}

// mark adds the calls to the modules, and moves no line. Where it cannot, tables use whole, the application's digest.
func (s *sourceDigests) mark(modules []Module, whole []byte) {
	s.whole, s.files = whole, map[string][]byte{}
	if slices.ContainsFunc(modules, s.hidesItsFiles) {
		return
	}
	s.readFiles()
	for i := range modules {
		modules[i].Source = s.marked(modules[i].Source)
	}
}

func (s *sourceDigests) readFiles() {
	files := map[string]sharedstate.File{}
	for file, input := range s.meta.Inputs {
		text, _ := s.textOf(file) // a plugin's file is the build's own
		imports, isStatic := map[string]string{}, true
		for _, each := range input.Imports {
			imports[cmp.Or(each.Original, each.Path)] = each.Path
			isStatic = isStatic && each.Kind == "import-statement"
		}
		found := sharedstate.File{Imports: imports}
		if isStatic && !isOfPackage(file) && !isOfFetch(file) {
			found.Printed = printed(file, text)
		}
		if found.Printed == "" && !isOfFetch(file) && sharedstate.MayChangeGlobals(text) {
			s.polyfills = append(s.polyfills, file)
		}
		files[file] = found
	}
	s.state = sharedstate.NewGraph(files)
}

var scriptLoaders = map[string]api.Loader{
	".js": api.LoaderJS, ".mjs": api.LoaderJS, ".jsx": api.LoaderJSX, ".ts": api.LoaderTS, ".mts": api.LoaderTS, ".tsx": api.LoaderTSX,
}

// printed returns a script in the form that package sharedstate reads, or "" if it cannot.
func printed(file, text string) string {
	loader, isScript := scriptLoaders[path.Ext(file)]
	if !isScript {
		return ""
	}
	return string(api.Transform(text, api.TransformOptions{
		Loader: loader, Format: api.FormatESModule, Target: api.ES2022, Charset: api.CharsetUTF8, LegalComments: api.LegalCommentsNone,
		TreeShaking: api.TreeShakingTrue, IgnoreAnnotations: true, LogLevel: api.LogLevelSilent,
		Supported: map[string]bool{"template-literal": false}, // its lines could begin in the first column
	}).Code)
}

// fileOf reads the comment with which esbuild begins the code of a file. It returns "" for another line.
func (s *sourceDigests) fileOf(line string) string {
	file, isComment := strings.CutPrefix(strings.TrimSuffix(line, "\n"), "// ")
	_, isInput := s.meta.Inputs[file]
	if !isComment || !isInput {
		return ""
	}
	return file
}

// hidesItsFiles reports whether a text in the module looks like such a comment, or a top-level await lets the
// code of other files run in between.
func (s *sourceDigests) hidesItsFiles(m Module) bool {
	bare := api.Transform(m.Source, api.TransformOptions{
		MinifyWhitespace: true, LegalComments: api.LegalCommentsNone, LogLevel: api.LogLevelSilent,
		Supported: map[string]bool{"top-level-await": false},
	})
	for line := range strings.Lines(string(bare.Code)) {
		if s.fileOf(line) != "" {
			return true
		}
	}
	return len(bare.Errors) > 0
}

func (s *sourceDigests) marked(source string) string {
	var out strings.Builder
	noted := ""
	for line := range strings.Lines(source) {
		file := s.fileOf(line)
		if file != "" {
			argument := s.argumentFor(file)
			if argument != noted {
				fmt.Fprintf(&out, "__noteModule(%s); ", argument)
			}
			noted = argument
		}
		out.WriteString(line)
	}
	if out.Len() == len(source) {
		return source
	}
	return out.String() + notesEnd
}

// argumentFor returns the arguments of noteModule for a file, or "" if its tables need the application's digest.
func (s *sourceDigests) argumentFor(file string) string {
	reached := map[string]bool{}
	if !s.meta.reach(file, reached) {
		return ""
	}
	verdict := s.state.Judge(file, reached)
	if verdict.Change != "" {
		return fmt.Sprintf("void 0, %q", verdict.Change)
	}
	if !verdict.IsPrivate {
		return ""
	}
	for _, name := range s.polyfills {
		reached[name] = true
	}
	digest := sha256.New()
	digest.Write([]byte(s.dbSource))
	for _, name := range sortedKeys(reached) {
		digest.Write(fmt.Appendf(nil, "%q %x\n", name, s.digestOf(name)))
	}
	return fmt.Sprintf(`"%.8x"`, digest.Sum(nil))
}

// reach adds a file and all that it imports, and reports whether one of the added files imports synod:db.
func (m metafile) reach(file string, reached map[string]bool) (usesDB bool) {
	reached[file] = true
	for _, imported := range m.Inputs[file].Imports {
		switch {
		case imported.External:
			usesDB = usesDB || imported.Path == db.Module
		case !reached[imported.Path]:
			usesDB = m.reach(imported.Path, reached) || usesDB
		}
	}
	return usesDB
}

func (s *sourceDigests) digestOf(file string) []byte {
	if s.files[file] == nil {
		s.files[file] = s.read(file)
	}
	return s.files[file]
}

func (s *sourceDigests) read(file string) []byte {
	text, err := s.textOf(file)
	if err != nil {
		return s.whole // a plugin has made it
	}
	digest := sha256.Sum256([]byte(text))
	return digest[:]
}

func (s *sourceDigests) textOf(file string) (string, error) {
	source, err := fetchSources.ReadFile(strings.TrimPrefix(file, fetchNamespace+":"))
	if !isOfFetch(file) {
		source, err = os.ReadFile(filepath.Join(s.dir, filepath.FromSlash(file))) //nolint:gosec // esbuild has read it
	}
	return asText(source), err
}
