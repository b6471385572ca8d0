// Package tier lets a test say when it runs. There are three tiers, and each includes those before it:
//
//	test    make test: every test that says nothing
//	check   make check, and so CI: also those that call Check, and the files with the build tag e2e
//	search  before a release: also those that call Search, and the full size of those that call Size
//
// The variable SYNOD_TIER chooses one. Without it, go test runs what CI runs. In a search,
// SYNOD_SEARCH can name a command, to leave out the tests that need another command's preparations.
//
// Whatever a tier leaves out is a skipped test with a reason, so make check can list it. Build tags
// would hide such a test from that list, and from the compiler.
package tier

import (
	"cmp"
	"fmt"
	"os"
	"testing"
)

const variable = "SYNOD_TIER"

// chosen reads the variable at each call: Go's cache of results sees only what a running test reads.
func chosen() string {
	name := os.Getenv(variable)
	switch name {
	case "":
		return "check"
	case "test", "check", "search":
		return name
	}
	panic(fmt.Sprintf("%s is %q: set it to test, check or search", variable, name))
}

// Check leaves a slow test out of make test. CI runs it.
func Check(t testing.TB) {
	t.Helper()
	if chosen() == "test" {
		t.Skip("make check runs it")
	}
}

// Search leaves a test out of CI. command is what runs it, such as "make year". The only test of a
// safety rule must not call it: give that test a Size instead.
func Search(t testing.TB, command string) {
	t.Helper()
	running := cmp.Or(os.Getenv("SYNOD_SEARCH"), command)
	if chosen() != "search" || running != command {
		t.Skipf("%s runs it", command)
	}
}

// Size returns full in a search. Otherwise it returns small, and reports the rest as a skipped subtest.
// what names the number, such as "seeds".
func Size[N int | uint64](t *testing.T, what string, small, full N) N {
	t.Helper()
	if chosen() == "search" || small == full {
		return full
	}
	t.Run("full size", func(t *testing.T) {
		t.Helper()
		t.Skipf("%s: %d here, and %d in make long", what, small, full)
	})
	return small
}
