package pathtemplate

import (
	"strings"
	"unicode/utf8"
)

// Fit says how well a path matches. Of the endpoints of a method, those with the highest Fit count.
type Fit int

const (
	// None means that the path does not match.
	None Fit = iota
	// Loose means that a value contains the character that follows its parameter, as /a:b:action does
	// for /{id}:action. Synod 0.3.0 and CCF 7.0 do not match such a path. Their applications may
	// serve it with another endpoint, so that endpoint must keep it.
	Loose
	// Strict is every other match.
	Strict
)

// Match matches a whole path. Unless param is nil, it gets each value, also if a later part does
// not match. A template without braces matches itself, and a malformed one matches nothing.
func Match(template, path string, param func(name, value string)) Fit {
	fit := Strict
	for {
		open := strings.IndexByte(template, '{')
		if open < 0 && template == path {
			return fit
		}
		end := strings.IndexByte(template, '}')
		if open < 0 || end < open || !strings.HasPrefix(path, template[:open]) {
			return None
		}
		name := template[open+1 : end]
		path, template = path[open:], template[end+1:]
		value, valueFit := valueOf(segment(path), segment(template))
		if value == "" {
			return None
		}
		if param != nil {
			param(name, value)
		}
		path, fit = path[len(value):], min(fit, valueFit)
	}
}

// segment returns the text before the first "/".
func segment(text string) string {
	before, _, _ := strings.Cut(text, "/")
	return before
}

// valueOf returns a parameter's value at the start of text. rest follows the parameter in its segment.
func valueOf(text, rest string) (string, Fit) {
	if rest == "" {
		return text, Strict
	}
	if rest[0] == '{' {
		// Of adjacent parameters, the later ones get one character each.
		_, after, _ := strings.Cut(rest, "}")
		both, fit := valueOf(text, after)
		_, size := utf8.DecodeLastRuneInString(both)
		return both[:len(both)-size], fit
	}
	shortest, _, _ := strings.Cut(text, rest[:1])
	longest, endsWithRest := strings.CutSuffix(text, rest)
	if !endsWithRest || longest == shortest || strings.Contains(rest, "{") {
		return shortest, Strict
	}
	return longest, Loose
}
