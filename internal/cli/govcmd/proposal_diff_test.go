package govcmd

import (
	"strings"
	"testing"

	"synod/internal/member/propdiff"
	"synod/internal/store/tables"
)

func TestRowsThatAreNoTextAreNotShownAsText(t *testing.T) {
	script := strings.Repeat("a", 40) + "\x00"
	for want, c := range map[string]propdiff.Change{
		"  + ann\n1 row":                     {Key: "ann", New: tables.UnitKey()},
		"  - ann\n1 row":                     {Key: "ann", Old: tables.UnitKey()},
		"-0x0000000000000000\n      +0x0100": {Key: "ann", Old: tables.UnitKey(), New: []byte{1, 0}},
		"  + 0x0700\n":                       {Key: "\x07\x00", New: []byte("1")},
		"  + (the value)\n":                  {Key: string(tables.UnitKey()), New: []byte("1")},
		"+" + script:                         {Key: "ann", New: []byte(script)},
	} {
		c.Table = "public:t"
		got := previewText(&propdiff.Preview{Changes: []propdiff.Change{c}}, false, "")
		if !strings.Contains(got, want) {
			t.Errorf("got %q, want %q in it", got, want)
		}
	}
}
