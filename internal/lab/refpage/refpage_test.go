package refpage

import (
	"strings"
	"testing"
)

func TestCellsSurviveMarkup(t *testing.T) {
	for in, want := range map[string]string{
		"a|b <x> *c*":     `| a\|b &lt;x> \*c\* |` + "\n",
		"`a|b <x> *c*` d": "| `a\\|b <x> *c*` d |\n",
		"one ` alone":     "| one \\` alone |\n",
		"two\n  lines":    "| two lines |\n",
		`C:\[x]`:          `| C:\\\[x\] |` + "\n",
	} {
		var b strings.Builder
		if Row(&b, Text(in)); b.String() != want {
			t.Errorf("%q: got %q, want %q", in, b.String(), want)
		}
	}
}
