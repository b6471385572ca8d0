package unittest

import (
	_ "embed"
	"testing"

	"synod/internal/lab/testkit/tier"
)

//go:embed testdata/subtle.js
var subtleTests string

func TestSubtleRunsInTheNodeAndAgreesWithItsJavaScript(t *testing.T) {
	tier.Check(t)
	results := runTests(t, subtleTests)
	if len(results) == 0 {
		t.Fatal("got no results")
	}
	for _, r := range results {
		if r.Failure != "" {
			t.Errorf("%s: %s\n%s", r.Name, r.Failure, r.Trace)
		}
	}
}
