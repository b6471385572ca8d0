package command

import (
	"slices"
	"strings"

	"synod/internal/member/checkwords"
)

// CheckWords returns the words for the hex digits of a check code, on one line.
func CheckWords(digits string) string { return strings.Join(wordsOf(digits), " ") }

// CheckCode returns a check code as it stands after a label of 12 columns. A person at a terminal gets words, and
// below them the digits, which are all that a pipe gets.
func (e *Env) CheckCode(digits string) string {
	const wordsPerLine = 6
	if !e.OnTerminal() {
		return digits
	}
	var lines []string
	for line := range slices.Chunk(wordsOf(digits), wordsPerLine) {
		lines = append(lines, strings.Join(line, " "))
	}
	return strings.Join(lines, "\n            ") + "\nin digits   " + digits
}

func wordsOf(digits string) []string {
	words, err := checkwords.Of(digits)
	if err != nil {
		panic(err) // every check code is a part of a hash that this program has calculated
	}
	return words
}
