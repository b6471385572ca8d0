package refpage

import "strings"

// Text escapes characters that Markdown would read as markup or HTML. Code between
// backticks stays code. Line breaks become spaces.
func Text(s string) string {
	s = strings.Join(strings.Fields(s), " ")
	var b strings.Builder
	for s != "" {
		before, rest, opened := strings.Cut(s, "`")
		code, after, closed := strings.Cut(rest, "`")
		b.WriteString(escape.Replace(before))
		switch {
		case closed:
			b.WriteString("`" + code + "`")
		case opened:
			b.WriteString("\\`" + escape.Replace(rest))
		}
		s = after
	}
	return b.String()
}

var escape = strings.NewReplacer(`\`, `\\`, "*", `\*`, "<", "&lt;", "[", `\[`, "]", `\]`)

// Code formats s as code. "" stays empty.
func Code(s string) string {
	switch {
	case s == "":
		return ""
	case strings.Contains(s, "`"):
		return "`` " + s + " ``"
	}
	return "`" + s + "`"
}

// Row writes a row of a table. The cells must already be Markdown.
func Row(b *strings.Builder, cells ...string) {
	for _, c := range cells {
		b.WriteString("| " + strings.ReplaceAll(c, "|", `\|`) + " ")
	}
	b.WriteString("|\n")
}

// Head writes the first two rows of a table.
func Head(b *strings.Builder, cells ...string) {
	Row(b, cells...)
	b.WriteString(strings.Repeat("|---", len(cells)) + "|\n")
}

// Sentence changes a text so that it begins with a capital letter and ends with a full
// stop.
func Sentence(s string) string {
	s = strings.TrimSpace(s)
	if s == "" {
		return ""
	}
	if !strings.HasSuffix(s, ".") && !strings.HasSuffix(s, ":") && !strings.HasSuffix(s, "?") {
		s += "."
	}
	return strings.ToUpper(s[:1]) + s[1:]
}
