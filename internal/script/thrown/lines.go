package thrown

import (
	"bytes"
	"encoding/json"
	"strings"
)

// marker begins the last line of a compiled module. A lineTable follows, as JSON.
const marker = "\n//# sourceLines="

// lineTable maps the lines of a module to those of its sources.
type lineTable struct {
	Files []string `json:"files"`
	// Runs are lines that follow each other in both: the first line in the module, the index of the
	// file (-1 for none), and the first line in the file. A run ends where the next one begins.
	Runs [][3]int `json:"runs"`
}

// WithLines returns a module with the comment that maps its lines. source returns the origin of a line.
// Lines are counted from 1.
func WithLines(module string, source func(line int) (file string, at int, ok bool)) string {
	var t lineTable
	files, last := map[string]int{}, [3]int{0, -1, 0}
	for line := range strings.Count(module, "\n") {
		run := [3]int{line + 1, -1, 0}
		if file, at, ok := source(line + 1); ok {
			if _, known := files[file]; !known {
				files[file], t.Files = len(t.Files), append(t.Files, file)
			}
			run[1], run[2] = files[file], at
		}
		if run[1] != last[1] || run[1] >= 0 && run[2]-run[0] != last[2]-last[0] {
			t.Runs, last = append(t.Runs, run), run
		}
	}
	text, err := json.Marshal(t) // it escapes everything that would end a comment
	if err != nil || len(t.Runs) == 0 {
		return module
	}
	return module + marker + string(text) + "\n"
}

// WithoutLines returns a module as it was before WithLines. It removes nothing but a comment.
func WithoutLines(module string) string {
	i := strings.LastIndex(module, marker)
	if i < 1 || module[i-1] != '\n' { // after a backslash, the line could be part of a string
		return module
	}
	table := strings.TrimSuffix(module[i+len(marker):], "\n")
	if strings.ContainsAny(table, "\r\n\u2028\u2029`*") || !json.Valid([]byte(table)) {
		return module
	}
	return module[:i]
}

// tableOf returns the table of a module. It is empty if the module has no valid one.
func tableOf(module []byte) (t lineTable) {
	if i := bytes.LastIndex(module, []byte(marker)); i < 0 || json.Unmarshal(module[i+len(marker):], &t) != nil {
		return lineTable{}
	}
	return t
}

// source returns the origin of a place in the module, or the place itself if it has none.
func (t lineTable) source(p Place) Place {
	found := [3]int{0, -1, 0}
	for _, run := range t.Runs {
		if run[0] > p.Line {
			break
		}
		found = run
	}
	if found[1] < 0 || found[1] >= len(t.Files) {
		return p
	}
	return Place{t.Files[found[1]], found[2] + p.Line - found[0]}
}
