package portal

import (
	"encoding/csv"
	"strings"
	"testing"

	"synod/internal/managed/decisions"
	"synod/internal/managed/model"
)

func TestCSVCellIsNeverAFormula(t *testing.T) {
	for text, want := range map[string]string{
		"Add member Bank of X": "Add member Bank of X", "ab-c = d": "ab-c = d", "": "",
		"=HYPERLINK(\"http://x\")": "'=HYPERLINK(\"http://x\")", " +1": " '+1", "-1": "'-1", "@SUM(A1)": "'@SUM(A1)",
		"x;=1+1": "x;'=1+1", "\t=1": "⟨U+0009⟩=1", "a\r\n=1": "a⟨U+000D⟩⟨U+000A⟩=1", "＝1": "'＝1",
	} {
		if got := cell(text); got != want {
			t.Errorf("cell(%q) = %q, want %q", text, got, want)
		}
	}
}

func TestExportOfALaggingIndexIsMarkedIncomplete(t *testing.T) {
	for _, behind := range []bool{false, true} {
		var file strings.Builder
		e := &csvExport{w: csv.NewWriter(&file)}
		e.begin(model.Network{}, decisions.Page{From: 1}, behind)
		e.end()
		if strings.Contains(file.String(), ",incomplete,") != behind {
			t.Errorf("behind %v: %s", behind, &file)
		}
	}
}
