package sourcemap

import (
	"fmt"
	"path"
	"regexp"
	"strconv"
	"strings"

	"github.com/go-sourcemap/sourcemap"
)

// out is where internal/script/bundle builds, relative to the application's directory:
// sources in a map are relative to their module there.
const out = "out"

// Mapper has the source maps of one build. The zero value changes nothing, which is correct
// for sources that were packed unchanged. It is read-only and safe for concurrent use.
type Mapper struct {
	modules map[string]module // by name, without a leading slash
}

type module struct {
	lines []string // of the generated text
	spots *sourcemap.Consumer
}

// parse reads a source map. The library panics for some damaged ones, such as one with a section that has no map.
func parse(raw []byte) (spots *sourcemap.Consumer, err error) {
	defer func() {
		fault := recover()
		if fault != nil {
			err = fmt.Errorf("it is damaged (%v): build the application again", fault)
		}
	}()
	return sourcemap.Parse("", raw)
}

// source looks a position up. The library panics if its mapping names a source that the map lacks, and
// offers no way to check that first. Such a position has no source.
func (m module) source(line, column int) (file string, sourceLine, sourceColumn int, ok bool) {
	defer func() { _ = recover() }()
	file, _, sourceLine, sourceColumn, ok = m.spots.Source(line, column)
	return file, sourceLine, sourceColumn, ok
}

// New returns a Mapper for a build. texts has the generated modules by name, and maps their
// source maps by name plus ".map".
func New(texts map[string]string, maps map[string][]byte) (*Mapper, error) {
	m := &Mapper{modules: make(map[string]module, len(maps))}
	for name, text := range texts {
		raw, ok := maps[name+".map"]
		if !ok {
			continue
		}
		spots, err := parse(raw)
		if err != nil {
			return nil, fmt.Errorf("source map of %s: %w", name, err)
		}
		m.modules[strings.TrimPrefix(name, "/")] = module{strings.Split(text, "\n"), spots}
	}
	return m, nil
}

// frame is a line of a trace (docs of internal/script/js: "    at f (/m.js:27)").
var frame = regexp.MustCompile(`(\bat [^\n(]*\()/?([^():\n]+):(\d+)((?::\d+)?\))`)

// Trace converts every line of a stack trace in text that belongs to a known module. All
// other text stays unchanged.
func (m *Mapper) Trace(text string) string {
	return frame.ReplaceAllStringFunc(text, func(found string) string {
		p := frame.FindStringSubmatch(found)
		line, err := strconv.Atoi(p[3])
		if err != nil {
			return found
		}
		file, at, ok := m.Line(p[2], line)
		if !ok {
			return found
		}
		return p[1] + file + ":" + strconv.Itoa(at) + ")"
	})
}

// Line converts a line of a module to the source file, relative to the application's
// directory, and the line in it. Lines are counted from 1.
func (m *Mapper) Line(name string, line int) (file string, sourceLine int, ok bool) {
	mod, known := m.modules[strings.TrimPrefix(name, "/")]
	if !known || line < 1 || line > len(mod.lines) {
		return "", 0, false
	}
	text := mod.lines[line-1]
	// The first mapping of a line stands where its text begins.
	column := len(text) - len(strings.TrimLeft(text, " \t"))
	source, at, _, ok := mod.source(line, column)
	if !ok {
		return "", 0, false
	}
	return path.Join(out, path.Dir(strings.TrimPrefix(name, "/")), source), at, true
}

// Spot converts a position in a module to the position in its source. Lines are counted
// from 1, and columns from 0 in UTF-16 units.
func (m *Mapper) Spot(name string, line, column int) (sourceLine, sourceColumn int, ok bool) {
	mod, known := m.modules[strings.TrimPrefix(name, "/")]
	if !known {
		return 0, 0, false
	}
	_, sourceLine, sourceColumn, ok = mod.source(line, column)
	return sourceLine, sourceColumn, ok
}
