package unittest

import (
	_ "embed"
	"strings"
	"testing"

	"synod/internal/lab/testkit/tier"
)

//go:embed testdata/verdicts.js
var verdicts string

func runTests(t *testing.T, source string) []Result {
	t.Helper()
	results, err := Run(t.Context(), application(t, map[string]string{"src/app.js": "export const f = () => ({})", "src/app.test.js": source}), Options{})
	if err != nil {
		t.Fatal(err)
	}
	return results
}

func TestOnlyTrueTestsPass(t *testing.T) {
	tier.Check(t)
	results := runTests(t, verdicts)
	if want := strings.Count(verdicts, "passes(") + strings.Count(verdicts, "fails("); len(results) != want {
		t.Fatalf("got %+v, want %d results", results, want)
	}
	for _, r := range results {
		if strings.Contains(r.Name, "passes: ") != (r.Failure == "") {
			t.Errorf("%s: the failure is %q", r.Name, r.Failure)
		}
	}
}

func TestFailureHasTheValuesAndTheLineOfTheTest(t *testing.T) {
	got := runTests(t, "test('t', async () => {\nawait 0;\nexpect({ a: { b: { c: { d: 111 } } } }).toEqual({ a: 222 });\n})")[0]
	first, _, _ := strings.Cut(got.Trace, "\n")
	if !strings.Contains(got.Failure, "111") || !strings.Contains(got.Failure, "222") || !strings.Contains(first, "src/app.test.js:3") {
		t.Errorf("got %s\n%s", got.Failure, got.Trace)
	}
}
