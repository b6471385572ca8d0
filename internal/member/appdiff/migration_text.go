package appdiff

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"synod/internal/base/printable"
)

const (
	// excerptMax bounds a text of the proposer's in a sentence, in characters.
	excerptMax = 200
	// listMax bounds the items of a list in a sentence.
	listMax = 20
)

var plainName = regexp.MustCompile(`^[\w$.:-]+$`)

// label returns a name as it is only if it cannot pose as another name, or as part of the sentence.
func label(name string) string {
	if len(name) <= excerptMax && plainName.MatchString(name) {
		return name
	}
	return strconv.QuoteToASCII(shortened(name))
}

// excerpt returns the beginning of code or of an exception, in quotes and on one line.
func excerpt(text string) string {
	return printable.Escape(strconv.Quote(strings.Join(strings.Fields(shortened(text)), " ")))
}

func shortened(text string) string {
	short := fmt.Sprintf("%.*s", excerptMax, text)
	if len(short) < len(text) {
		return short + "..."
	}
	return short
}

func listOf(items []string) string {
	if len(items) > listMax {
		return fmt.Sprintf("%s and %d more", strings.Join(items[:listMax], ", "), len(items)-listMax)
	}
	return strings.Join(items, ", ")
}
