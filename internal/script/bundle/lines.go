package bundle

import (
	"synod/internal/script/sourcemap"
	"synod/internal/script/thrown"
)

// addLines ends each compiled module with the comment from which nodes know the source line of an
// exception.
func (r *Result) addLines() {
	for i, m := range r.Bundle.Modules {
		lines, err := sourcemap.New(map[string]string{m.Name: m.Source}, r.SourceMaps)
		if err != nil {
			continue // the map of a module with only the compiler's own code is empty
		}
		r.Bundle.Modules[i].Source = thrown.WithLines(m.Source, func(line int) (string, int, bool) { return lines.Line(m.Name, line) })
	}
}
