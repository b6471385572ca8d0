package app

import (
	"bytes"
	"encoding/json"
)

// lastMembers finds members of a JSON object without decoding it. For each field of the body, it
// sets the same position of values to the text of the last member with the field's name. object
// must be valid JSON. The result is false if it is not an object.
func lastMembers(object []byte, fields []field, values [][]byte) bool {
	rest := bytes.TrimLeft(object, jsonSpace)
	if len(rest) == 0 || rest[0] != '{' {
		return false
	}
	for {
		// Before a name, there is only a brace or a comma, and white space.
		at := bytes.IndexByte(rest, '"')
		if at < 0 {
			return true
		}
		end := stringEnd(rest, at)
		name := unquoted(rest[at:end])
		rest = rest[end:]
		rest = rest[bytes.IndexByte(rest, ':')+1:]
		end = valueEnd(rest)
		for i := range fields {
			if fields[i].name == string(name) {
				values[i] = rest[:end]
			}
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
