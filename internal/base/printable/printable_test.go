package printable

import "testing"

func TestNoFormShowsAnUnsafeCharacter(t *testing.T) {
	for text, want := range map[string][3]string{
		"Zoë, 東京":   {"Zoë, 東京", "Zoë, 東京", "Zoë, 東京"},
		"a\nb\tc":   {"a\nb\tc", "a\ufffdb\tc", "a b c"},
		"\r\x1b[2K": {"<U+000D><U+001B>[2K", "\ufffd\ufffd[2K", "  [2K"},
		"a\u202eb":  {"a<U+202E>b", "a\ufffdb", "a b"},
		"a\u3164b":  {"a<U+3164>b", "a\ufffdb", "a b"},
		"a\x9bb":    {"a\ufffdb", "a\ufffdb", "a\ufffdb"},
	} {
		if got := [3]string{Escape(text), LogLine(text), OneLine(text)}; got != want {
			t.Errorf("%+q: got %+q, want %+q", text, got, want)
		}
	}
}
