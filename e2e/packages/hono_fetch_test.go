//go:build e2e

package packages

import (
	"os"
	"path/filepath"
	"testing"

	"synod/internal/lab/testkit"
)

// TestFetchModule runs the programs in testdata/fetch. Each returns the faults that it has found. It runs twice,
// because the second request must find nothing of the first.
func TestFetchModule(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.setOptions(t, false) // for its longer time limit
	for _, file := range testkit.Must(filepath.Glob("testdata/fetch/*.mjs")) {
		t.Run(filepath.Base(file), func(t *testing.T) {
			source := string(testkit.Must(os.ReadFile(file)))
			said, err := s.deploy(t, application(t, program("f.mjs", source)))
			if err != nil {
				t.Fatalf("deploy: %v\n%s", err, said)
			}
			for range 2 {
				if got := s.call(t, "GET", "/app/run", ""); string(got.Body) != "[]" {
					t.Fatalf("got %d %.3000s", got.Status, got.Body)
				}
			}
		})
	}
}
