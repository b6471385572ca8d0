package entries

import (
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
)

func TestCSVCellStaysText(t *testing.T) {
	for text, want := range map[string]string{
		"": "", "hello, world": "hello, world", `{"n":-1}`: `{"n":-1}`, "ab-c = d": "ab-c = d",
		"=1+1": "'=1+1", "+1": "'+1", "-1": "'-1", "@SUM(A1)": "'@SUM(A1)", "＝1": "'＝1", " =1": "' =1", "\t=1": "'\t'=1", "\r=1": "'\r'=1",
		"2.40": "'2.40", "007": "'007", "1e5": "'1e5", "MARCH1": "'MARCH1", "True": "'True", "#N/A": "'#N/A", "'quoted": "''quoted",
		"x;=y": "x;'=y", "x; \"@y": "x; \"'@y", "x\n-y": "x\n'-y",
	} {
		if got := textCell(text); got != want {
			t.Errorf("textCell(%q) = %q, want %q", text, got, want)
		}
	}
}

func TestCSVCellGivesItsTextBack(t *testing.T) {
	added := regexp.MustCompile(`([;\t\r\n][ "]*)'`) // as in docs/ledger/import.md
	random := rand.New(rand.NewPCG(1, 2))            //nolint:gosec // must be repeatable
	const alphabet = "a1 '\";,=-\t\r\n"
	for range 20_000 {
		text := make([]byte, random.IntN(7))
		for i := range text {
			text[i] = alphabet[random.IntN(len(alphabet))]
		}
		cell := textCell(string(text))
		if got := added.ReplaceAllString(strings.TrimPrefix(cell, "'"), "$1"); got != string(text) {
			t.Fatalf("%q became the cell %q, and then %q", text, cell, got)
		}
	}
}
