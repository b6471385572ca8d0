package command

import (
	"fmt"
	"strings"

	"synod/internal/base/printable"
)

// Counted returns a number with its noun: "1 entry", "2 entries".
func Counted[N ~int | ~int64 | ~uint64](n N, noun string) string {
	switch {
	case n == 1:
	case strings.HasSuffix(noun, "y"):
		noun = strings.TrimSuffix(noun, "y") + "ies"
	default:
		noun += "s"
	}
	return fmt.Sprintf("%d %s", n, noun)
}

// ShortID is the beginning of an identifier, for tables.
func ShortID(id string) string {
	const shown = 12
	return id[:min(len(id), shown)]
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

// Visible spells out what could hide a change on a terminal: control
// characters and those that turn the direction of text.
func Visible(text string) string { return printable.Escape(text) }
