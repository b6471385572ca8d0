package propdiff

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/store/tables"
)

func summaryOf(summary any, name, args string) string {
	schema := testkit.Must(json.Marshal(map[string]any{"title": "Pay", "summary": summary}))
	return DescribedIn("/* @action " + name + " " + string(schema) + " */").Summary(tables.ProposedAction{Name: name, Args: []byte(args)})
}

func TestSummariesMatchThoseOfThePortal(t *testing.T) {
	var cases []struct {
		Why, Want string
		Summary   any
		Args      json.RawMessage
	}
	testkit.NoError(t, json.Unmarshal(testkit.Must(os.ReadFile("../../../portal/src/testdata/summaries.json")), &cases))
	for _, c := range cases {
		got := summaryOf(c.Summary, "pay", string(c.Args))
		if got != c.Want {
			t.Errorf("%s: got %q, want %q", c.Why, got, c.Want)
		}
	}
}

func TestSummaryHasLimits(t *testing.T) {
	for _, c := range []struct{ got, want string }{
		{summaryOf("Says hello", "remove_js_app", "{}"), ""},
		{summaryOf(strings.Repeat("é", 501), "pay", "{}"), ""},
		{summaryOf("{a}", "pay", `{"a":"`+strings.Repeat("x", 201)+`"}`), `"` + strings.Repeat("x", 200) + `…"`},
		{summaryOf("{a}", "pay", `{"a":[1`+strings.Repeat(",1", 257)+`]}`), "1" + strings.Repeat(", 1", 255) + " and 2 more"},
	} {
		if c.got != c.want {
			t.Errorf("got %q, want %q", c.got, c.want)
		}
	}
}
