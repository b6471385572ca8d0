package bundle

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/evanw/esbuild/pkg/api"

	"synod/internal/script/db"
)

// A function of a table can use any constant or function of its source file, and of all that this imports. So the
// build tells synod:db the digest of these files while the file is evaluated. A table that a helper declares thus has
// the digest of the file that calls the helper.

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
}

// mark adds the calls to the modules, and moves no line. Where it cannot, tables use whole, the application's digest.
func (s *sourceDigests) mark(modules []Module, whole []byte) {
	s.whole, s.files = whole, map[string][]byte{}
	if !slices.ContainsFunc(modules, s.hidesItsFiles) {
		for i := range modules {
			modules[i].Source = s.marked(modules[i].Source)
		}
	}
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

// argumentFor returns a file's digest as a literal, or "" if neither it nor its imports use synod:db.
func (s *sourceDigests) argumentFor(file string) string {
	reached := map[string]bool{}
	if !s.reach(file, reached) {
		return ""
	}
	digest := sha256.New()
	digest.Write([]byte(s.dbSource))
	for _, name := range sortedKeys(reached) {
		digest.Write(fmt.Appendf(nil, "%q %x\n", name, s.digestOf(name)))
	}
	return fmt.Sprintf(`"%.8x"`, digest.Sum(nil))
}

// reach adds a file and all that it imports, and reports whether one of the added files imports synod:db.
func (s *sourceDigests) reach(file string, reached map[string]bool) (usesDB bool) {
	reached[file] = true
	for _, imported := range s.meta.Inputs[file].Imports {
		switch {
		case imported.External:
			usesDB = usesDB || imported.Path == db.Module
		case !reached[imported.Path]:
			usesDB = s.reach(imported.Path, reached) || usesDB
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
	source, err := fetchSources.ReadFile(strings.TrimPrefix(file, fetchNamespace+":"))
	if !isOfFetch(file) {
		source, err = os.ReadFile(filepath.Join(s.dir, filepath.FromSlash(file))) //nolint:gosec // esbuild has read it
	}
	if err != nil {
		return s.whole // a plugin has made it
	}
	digest := sha256.Sum256([]byte(asText(source)))
	return digest[:]
}
