package printable

import (
	"fmt"
	"io"
	"strings"
	"unicode"
)

// Is reports whether a character may be shown as it is. unicode.IsPrint alone is not enough: it
// accepts letters that have no shape, such as the Hangul filler.
func Is(r rune) bool {
	return unicode.IsPrint(r) && !unicode.Is(unicode.Other_Default_Ignorable_Code_Point, r)
}

// Escape names each unsafe character, as in <U+202E>, and keeps line ends and tabs. Use it for
// text that somebody reviews.
func Escape(text string) string {
	var out strings.Builder
	for _, r := range text {
		if r == '\n' || r == '\t' || Is(r) {
			out.WriteRune(r)
		} else {
			fmt.Fprintf(&out, "<%U>", r)
		}
	}
	return out.String()
}

// Writer returns a writer that applies Escape. Each write must consist of whole characters, as those of package fmt do.
func Writer(out io.Writer) io.Writer { return escaping{out} }

type escaping struct{ out io.Writer }

func (e escaping) Write(text []byte) (int, error) {
	_, err := io.WriteString(e.out, Escape(string(text)))
	if err != nil {
		return 0, err
	}
	return len(text), nil
}

// LogLine replaces line ends and other unsafe characters with U+FFFD, and keeps tabs.
func LogLine(text string) string {
	return strings.Map(func(r rune) rune {
		if r == '\t' || Is(r) {
			return r
		}
		return unicode.ReplacementChar
	}, text)
}

// OneLine replaces line ends, tabs and other unsafe characters with spaces. Use it for text that
// becomes part of a message.
func OneLine(text string) string {
	return strings.Map(func(r rune) rune {
		if Is(r) {
			return r
		}
		return ' '
	}, text)
}
