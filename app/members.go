package app

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
)

// findMembers finds members of a JSON object without decoding it. For each field of the body, it
// sets the same position of values to the text of the member with the field's name. object
// must be valid JSON. The result is the name of a field that has two members, or "".
func findMembers(object []byte, fields []field, values [][]byte) (twice string) {
	rest := bytes.TrimLeft(object, jsonSpace)
	if len(rest) == 0 || rest[0] != '{' {
		return ""
	}
	seen := append(make([]bool, 0, 8), make([]bool, len(fields))...)
	for {
		// Before a name, there is only a brace or a comma, and white space.
		at := bytes.IndexByte(rest, '"')
		if at < 0 {
			return twice
		}
		end := stringEnd(rest, at)
		name := unquoted(rest[at:end])
		rest = rest[end:]
		rest = rest[bytes.IndexByte(rest, ':')+1:]
		end = valueEnd(rest)
		i := slices.IndexFunc(fields, func(f field) bool { return f.source == fromBody && f.name == string(name) })
		if i >= 0 {
			values[i] = rest[:end]
		} else { // encoding/json would set the field all the same
			i = slices.IndexFunc(fields, func(f field) bool { return f.source == fromBody && strings.EqualFold(f.name, string(name)) })
		}
		if i >= 0 {
			if seen[i] {
				twice = fields[i].name
			}
			seen[i] = true
		}
		rest = rest[end:]
	}
}

const jsonSpace = " \t\r\n"

// stringEnd returns the position after the string that begins at a position.
func stringEnd(text []byte, at int) int {
	for at++; text[at] != '"'; at++ {
		if text[at] == '\\' {
			at++
		}
	}
	return at + 1
}

// valueEnd returns the position of the comma or the brace after a member's value.
func valueEnd(text []byte) int {
	depth := 0
	for at := 0; ; at++ {
		switch c := text[at]; {
		case c == '"':
			at = stringEnd(text, at) - 1
		case c == '{' || c == '[':
			depth++
		case depth == 0 && (c == '}' || c == ','):
			return at
		case c == '}' || c == ']':
			depth--
		}
	}
}

// unquoted returns the text of a JSON string.
func unquoted(quoted []byte) []byte {
	if bytes.IndexByte(quoted, '\\') < 0 {
		return quoted[1 : len(quoted)-1]
	}
	var text string
	_ = json.Unmarshal(quoted, &text) // it is valid
	return []byte(text)
}
