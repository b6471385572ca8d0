package main

import (
	"testing"

	"synod/internal/lab/testkit"
)

const events = `{"Action":"pass","Package":"synod/a/b","Test":"TestPasses"}
{"Action":"fail","Package":"synod/a/b","Test":"TestFails"}
{"Action":"output","Package":"synod/a/b","Test":"TestSkips","Output":"=== RUN   TestSkips\n"}
{"Action":"output","Package":"synod/a/b","Test":"TestSkips","Output":"    b_test.go:7: swtpm is not installed\n"}
{"Action":"output","Package":"synod/a/b","Test":"TestSkips","Output":"--- SKIP: TestSkips (0.00s)\n"}
{"Action":"skip","Package":"synod/a/b","Test":"TestSkips"}
{"Action":"pass","Package":"synod/a/b","Test":"TestInOneStage"}
{"Action":"skip","Package":"synod/a/b","Test":"TestInOneStage"}
{"Action":"skip","Package":"synod/untested"}
`

func TestOnlyWhatNoStageHasRunIsLeftOut(t *testing.T) {
	all := results{}
	testkit.NoError(t, all.add(events))
	const want = "left out: swtpm is not installed\n    a/b TestSkips\n"
	got := all.describeSkipped()
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestDefenceNeedsATestThatHasPassed(t *testing.T) {
	all := results{}
	testkit.NoError(t, all.add(events))
	for list, accepted := range map[string]bool{
		"b.TestPasses\n\tb.TestInOneStage": true,
		"b.TestSkips (not in CI)":          true,
		"b.TestPasses\n\tb.TestSkips":      false,
		"b.TestFails":                      false,
		"b.TestBehindABuildTag":            false,
		"other.TestPasses":                 false,
		"no names":                         false,
	} {
		err := all.checkDefences(list)
		if (err == nil) != accepted {
			t.Errorf("%s: got %v, want it accepted: %t", list, err, accepted)
		}
	}
}

func TestDefenceMaySkipOnlyItsFullSize(t *testing.T) {
	for part, accepted := range map[string]bool{"full_size": true, "full_size#01": true, "full_size_ledger": false, "on_hardware": false} {
		all := results{{"b", "TestA"}: {passed: true}, {"b", "TestA/" + part}: {skipped: true}}
		err := all.checkDefences("b.TestA")
		if (err == nil) != accepted {
			t.Errorf("%s: got %v, want it accepted: %t", part, err, accepted)
		}
	}
}

func TestCutResultsAreRefused(t *testing.T) {
	err := results{}.add(events[:20])
	if err == nil {
		t.Error("got no error")
	}
}
