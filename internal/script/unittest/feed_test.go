package unittest

import "testing"

func TestClockAndFeedsOfTests(t *testing.T) { wantAllPassed(t, "testdata/banks") }

func wantAllPassed(t *testing.T, dir string) {
	t.Helper()
	results, err := Run(t.Context(), dir, Options{})
	if err != nil || len(results) == 0 {
		t.Fatalf("got %d results: %v", len(results), err)
	}
	for _, r := range results {
		if r.Failure != "" {
			t.Errorf("%s: %s\n%s", r.Name, r.Failure, r.Trace)
		}
	}
}
