package unittest

import "testing"

func TestClockJobsAndFeedsOfTests(t *testing.T) {
	results, err := Run(t.Context(), "testdata/banks", Options{})
	if err != nil || len(results) == 0 {
		t.Fatalf("got %d results: %v", len(results), err)
	}
	for _, r := range results {
		if r.Failure != "" {
			t.Errorf("%s: %s\n%s", r.Name, r.Failure, r.Trace)
		}
	}
}
