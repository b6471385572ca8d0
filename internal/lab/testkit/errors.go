package testkit

import "testing"

// NoError ends the test if err is not nil.
func NoError(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Must returns the value of a call that prepares a test, as in Must(os.ReadFile(name)). It panics at
// an error, because Go allows no further argument beside a call with two results.
func Must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
