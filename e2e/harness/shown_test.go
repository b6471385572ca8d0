package harness

import "testing"

func TestOtherOutputIsNoticed(t *testing.T) {
	const shown = "verified: entry 2.15 of 0b46a56c…\n…\nexit code 3\n"
	for printed, want := range map[string]bool{
		"verified:  entry 4.7 of c9e2fe78ba7c\nmore\nexit code 3\n": true,
		"NOT verified: entry 2.15 of 0b46a56c\nexit code 3\n":       false,
		"verified: entry 2.15 of 0b46a56c\nexit code 0\n":           false,
		"exit code 3\nverified: entry 2.15 of 0b46a56c\n":           false,
	} {
		if got := MissingLine(shown, printed) == ""; got != want {
			t.Errorf("%q matches: %t, want %t", printed, got, want)
		}
	}
}
