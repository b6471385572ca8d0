package gov_test

import (
	"strings"
	"testing"
)

func TestLookUpThatFindsNothingIsLoggedOnlyForDebugging(t *testing.T) {
	s := newService(t, "")
	s.get("/service/users/" + strings.Repeat("0", 64))
	if s.log.count("returning error 404") != 1 || s.log.count("DEBUG GET ") != 1 {
		t.Errorf("got %q, want one line at the level debug", s.log.lines)
	}
}
