package unittest

import (
	_ "embed"
	"testing"

	"synod/internal/lab/testkit/tier"
)

var (
	//go:embed testdata/evidence.js
	evidenceTests string
	//go:embed testdata/ecdh.js
	ecdhTests string
)

func TestScriptsVerifySimulatedEvidenceAndAgreeOnKeys(t *testing.T) {
	tier.Check(t)
	for _, source := range []string{evidenceTests, ecdhTests} {
		results := runTests(t, source)
		if len(results) < 2 {
			t.Errorf("got only %+v", results)
		}
		for _, r := range results {
			if r.Failure != "" {
				t.Errorf("%s: %s\n%s", r.Name, r.Failure, r.Trace)
			}
		}
	}
}
