package db_test

import (
	"fmt"
	"os"
	"testing"

	"synod/app"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/script/bundle"
	"synod/internal/script/needs"
	"synod/internal/store/tables"
)

// compareOddRows returns how many of its calls have succeeded. See testdata/model/src/odd.ts.
func compareOddRows(t *testing.T, s service, seed int) int {
	t.Helper()
	var result struct {
		Difference string
		Successes  int
	}
	s.Post("/app/compare", map[string]int{"seed": seed}).Expect(200).JSON(&result)
	if result.Difference != "" {
		t.Fatalf("seed %d: %s", seed, result.Difference)
	}
	return result.Successes
}

func TestNodeTreatsOddRowsAsTheEngineDoes(t *testing.T) {
	s := start(t, modelBundle(t))
	s.setLimits(100<<20, 60_000)
	seeds := tier.Size(t, "seeds of odd rows", 12, 1000)
	successes := 0
	for seed := 1; seed <= seeds; seed++ {
		successes += compareOddRows(t, s, seed)
	}
	if successes < 50*seeds {
		t.Errorf("only %d calls have succeeded, so few rows were compared", successes)
	}
}

func (s service) setLimits(heapBytes, milliseconds int) {
	s.Write(func(tx app.Tx) {
		tx.Put(tables.JSRuntime, tables.UnitKey(),
			fmt.Appendf(nil, `{"max_heap_bytes":%d,"max_stack_bytes":1048576,"max_execution_time_ms":%d}`, heapBytes, milliseconds))
	})
}

func TestBundleOf060NeedsNoHelpers(t *testing.T) {
	released := testkit.Must(bundle.Parse(testkit.Must(os.ReadFile("testdata/release-0.6.0/bundle.json"))))
	present := console(t, `const t = table("t", { key: ["id"] })`)
	if testkit.Must(released.Needs()).IsLackedBy("synod-0.6.0") {
		t.Error("a bundle of 0.6.0 is refused for nodes of 0.6.0")
	}
	stated := testkit.Must(needs.Of(present.Metadata))
	if !stated.IsLackedBy("synod-0.6.0") || stated.IsLackedBy("synod-0.7.0") {
		t.Errorf("got the needs %q, want such as only this release meets", []string(stated))
	}
}
