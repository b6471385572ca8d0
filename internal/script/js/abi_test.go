package js

import (
	"regexp"
	"strings"
	"testing"
)

func TestVersionComesFromTheEngine(t *testing.T) {
	if got := newTestEngine(t, Wasm2Go).Version(); !regexp.MustCompile(`^quickjs-ng-\d+\.\d+\.\d+$`).MatchString(got) {
		t.Errorf("got %q, want quickjs-ng- and three numbers", got)
	}
}

func TestWrongConstantIsNamed(t *testing.T) {
	v, err := newTestEngine(t, Wasm2Go).newRealm(realmBare)
	if err != nil {
		t.Fatal(err)
	}
	err = v.checkConstants([]abiCheck{{"({})", evalGlobal, isObject}, {"null", evalGlobal, isObject}})
	if err == nil || !strings.Contains(err.Error(), "`null`") {
		t.Errorf("got %v, want an error that names `null`", err)
	}
}
