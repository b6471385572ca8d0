package webapi

import (
	"regexp"
	"strings"
)

// DateParser is the name of the feature that reads dates as V8 does.
const DateParser = "date"

// DateParserModule is the name of its module in a bundle.
const DateParserModule = Dir + "/" + DateParser + ".js"

var (
	newDate = regexp.MustCompile(`\bnew (?:\w+\.)?Date\(`)
	// numeric matches the outline of arguments that are no text: none, several, a product or difference, a sum
	// of known numbers, or a time plus a duration.
	numeric = regexp.MustCompile(`^$|,|^[^+?|&=]*[-*/%][^+?|&=]*$|^\+[^+?|&=]*$|` +
		`^(?:\d[\w.]*|(?:Date\.now|Date\.UTC|Math\.\w+|Number|parseInt|[\w.()]+\.getTime)\(\))(?: [-+*/] [\w.()]+)*$`)
	// writtenAsText matches what follows a date that is converted at once.
	writtenAsText = regexp.MustCompile(`^(?:\)?\.toString\(|\}| \+ ["'])`)
)

// longestArguments bounds the work for each call. Longer arguments count as text.
const longestArguments = 500

// convertsDateText reports whether esbuild's output has a new Date(…) whose argument may be a text, or
// whose result becomes one.
func convertsDateText(code string) bool {
	for _, at := range newDate.FindAllStringIndex(code, -1) {
		arguments, rest, ok := outline(code[at[1]:min(len(code), at[1]+longestArguments)])
		if !ok || !numeric.MatchString(arguments) || writtenAsText.MatchString(rest) {
			return true
		}
	}
	return false
}

// outline returns the arguments of a call without what is nested in them, and the code after the call. It gives
// up at a string, a regular expression or a comment, in which brackets and operators mean nothing.
func outline(code string) (arguments, rest string, ok bool) {
	var b strings.Builder
	depth := 0
	for i, c := range code {
		isDivision := i > 0 && strings.HasPrefix(code[i-1:], " / ")
		if strings.ContainsRune("\"'`", c) || c == '/' && !isDivision {
			break
		}
		if strings.ContainsRune(")]}", c) {
			depth--
		}
		if depth < 0 {
			return strings.TrimSpace(b.String()), code[i+1:], true
		}
		if depth == 0 {
			b.WriteRune(c)
		}
		if strings.ContainsRune("([{", c) {
			depth++
		}
	}
	return "", "", false
}
