package conlint

import (
	"slices"
	"strings"
	"testing"
)

func TestFaultsOfDescriptionsHaveTheirLines(t *testing.T) {
	r, err := Lint(t.Context(), []File{{"small.js", small}, {"d.js", `/* @action rename {"title": "Earlier"} */
/* @action rename
{"title": "Rename", "properties": {
  "title": {"type": "string",
    "maxLenght": 3},
  "size": {"type": "integer", "default": "1"},
  "tags": {"type": "array", "items":
    {"type": "text"}}},
 "required": ["titel"],
 "summary": "It is then {titl}.",
 "description": 7}
*/
/* @action renam {"title": "Rename"} */
/* @action remove_member {"title": "Say hello"} */
/* @action broken
{"title": "Broken",
 'type': "object"}
*/`}}, Options{})
	if err != nil {
		t.Fatal(err)
	}
	want := map[int]string{
		1: "described again at d.js:2", 2: `"title" is optional`, 5: `"properties.title.maxLenght" is not a supported`,
		6: "of type string", 8: `is "text"`, 9: `has "titel"`, 10: "has {titl}", 11: "of type number",
		13: "validate does not know it", 14: "built-in", 17: "not JSON",
	}
	for _, f := range r.Findings {
		if f.File != "d.js" {
			continue
		}
		if want[f.Line] == "" || !strings.Contains(f.What, want[f.Line]) || (f.Severity == Error) != (f.Line == 13 || f.Line == 17) {
			t.Errorf("unexpected: %+v", f)
		}
		delete(want, f.Line)
	}
	if len(want) > 0 {
		t.Errorf("not found: %v", want)
	}
}

// TestDescriptionsLeadIntoActions has an action whose name and argument the lint could not guess.
func TestDescriptionsLeadIntoActions(t *testing.T) {
	r, err := Lint(t.Context(), []File{{"small.js", small}, {"d.js", `
/* @action set_code
{"title": "Set the code", "required": ["code"], "properties": {"code": {"type": "string", "examples": ["X-17"]}}} */
actions.set("set" + "_code", {
  check: (args) => need(/^X-\d+$/.test(args?.code), "wrong"),
  run: (args) => kv("codes").set(ccf.strToBuf(args.code), new ArrayBuffer(1)),
});`}}, Options{})
	if err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(r.Actions, func(a Action) bool { return a.Name == "set_code" && slices.Contains(a.Writes, "public:ccf.gov.codes") }) {
		t.Errorf("set_code was not applied: %+v", r.Findings)
	}
}
