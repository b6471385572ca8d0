package app

import (
	"slices"
	"strings"

	"synod/internal/base/jsonwalk"
)

// findMembers finds members of a JSON object without decoding it. For each field of the body, it
// sets the same position of values to the text of the member with the field's name. object
// must be valid JSON. The result is the name of a field that has two members, or "".
func findMembers(object []byte, fields []field, values [][]byte) (twice string) {
	w := jsonwalk.New(object)
	if w.Peek() != '{' {
		return ""
	}
	seen := append(make([]bool, 0, 8), make([]bool, len(fields))...)
	w.Enter()
	for w.More() {
		name := w.Key()
		value := w.Value()
		i := slices.IndexFunc(fields, func(f field) bool { return f.source == fromBody && f.name == string(name) })
		if i >= 0 {
			values[i] = value
		} else { // encoding/json would set the field all the same
			i = slices.IndexFunc(fields, func(f field) bool { return f.source == fromBody && strings.EqualFold(f.name, string(name)) })
		}
		if i >= 0 {
			if seen[i] {
				twice = fields[i].name
			}
			seen[i] = true
		}
	}
	return twice
}
