package command

import (
	"regexp"

	"synod/internal/base/words"
)

// Counted is words.Counted.
func Counted[N ~int | ~int64 | ~uint64](n N, noun string) string { return words.Counted(n, noun) }

// ShortID is words.ShortID.
func ShortID(id string) string { return words.ShortID(id) }

var wholeID = regexp.MustCompile(`\b[0-9a-f]{64}\b`)

// ShortIDs applies ShortID to each ID in a text.
func ShortIDs(text string) string { return wholeID.ReplaceAllStringFunc(text, ShortID) }

// Brief is ShortIDs on a terminal. A script gets whole IDs, because it may search for them.
func (e *Env) Brief(text string) string {
	if !e.OnTerminal() {
		return text
	}
	return ShortIDs(text)
}

// Beginning shortens a text for an error message.
func Beginning(s string) string {
	if len(s) > 20 {
		return s[:20] + "…"
	}
	return s
}

// Prefixed returns prefix + s, or "" if s is empty.
func Prefixed(prefix, s string) string {
	if s == "" {
		return ""
	}
	return prefix + s
}
