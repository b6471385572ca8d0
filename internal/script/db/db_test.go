package db_test

import (
	"testing"

	"synod/internal/script/unittest"
)

func runScripts(t *testing.T, dir string) {
	t.Helper()
	results, err := unittest.Run(t.Context(), dir, unittest.Options{})
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range results {
		t.Run(r.Name, func(t *testing.T) {
			if r.Failure != "" {
				t.Errorf("%s: %s\n%s", r.File, r.Failure, r.Trace)
			}
		})
	}
}

// TestScripts runs the tests in testdata/app/src as synod app test does.
func TestScripts(t *testing.T) { runScripts(t, "testdata/app") }
