package wire

import (
	"bytes"
	"slices"
	"strings"
	"testing"
)

func TestAPackHasOneSpelling(t *testing.T) {
	var p Pack
	want := []string{"", "a\r", "synod-pack v1 1", `"é\n"`, ""}
	for _, line := range want {
		p.Add([]byte(line))
	}
	const contents = "synod-pack v1 5\n\na\r\nsynod-pack v1 1\n\"é\\n\"\n"
	got, ok := PackLines(contents)
	if string(p.Contents()) != contents || !ok || !slices.Equal(got, want) {
		t.Errorf("%q has the lines %q", p.Contents(), got)
	}
	for _, text := range []string{
		"", "a\nb", "synod-pack v1 0", "synod-pack v1 0\n", "synod-pack v1 1", "synod-pack v1 1\na\n", "synod-pack v1 2\na",
		"synod-pack v1 01\na", "synod-pack v1 +1\na", "synod-pack v1 1\r\na", "synod-pack v2 1\na", " synod-pack v1 1\na",
	} {
		if lines, ok := PackLines(text); ok {
			t.Errorf("%q has the lines %q", text, lines)
		}
	}
}

func TestAPackFillsAnEntryAndNoMore(t *testing.T) {
	longest := bytes.Repeat([]byte("x"), PackLineMax)
	var p Pack
	if p.Add([]byte("a\nb")) || p.Add(append(longest, 'x')) || !p.Add(longest) || p.Add(nil) || len(p.Contents()) != ContentsMax {
		t.Errorf("%d lines have %d bytes", p.Len(), len(p.Contents()))
	}
	// The tenth line needs two bytes, since the number gets a digit.
	p.Reset()
	p.Add(longest[9:])
	for p.Add(nil) {
		continue
	}
	if p.Len() != 9 || !strings.HasPrefix(string(p.Contents()), "synod-pack v1 9\n") {
		t.Errorf("%d lines have %d bytes", p.Len(), len(p.Contents()))
	}
}
