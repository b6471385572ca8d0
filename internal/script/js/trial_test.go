package js

import (
	"fmt"
	"strings"
	"testing"
)

// TestValidateConstitutionWorksAtTheTopLevel: an application may look at a constitution while its modules are
// evaluated, before there is any request.
func TestValidateConstitutionWorksAtTheTopLevel(t *testing.T) {
	s := newService(t, Wasm2Go)
	source := "ccf.kv['public:ccf.gov.x'].size;" + goodConstitution
	s.deploy(map[string]string{"m.js": fmt.Sprintf("const ok = ccf.gov.validateConstitution(%q); export function f() { return { body: ok } }", source)}, "GET /f m.js f")
	if a := s.do("GET", "/f", ""); a.Body != "true" {
		t.Errorf("got %v; want body \"true\"", a)
	}
}

// TestRecursiveValidateConstitutionEnds: a constitution that has itself tried wherever it is evaluated comes
// to an end. Any handler, and any ballot, may have one tried.
func TestRecursiveValidateConstitutionEnds(t *testing.T) {
	e := newTestEngine(t, Wasm2Go)
	rest := strings.ReplaceAll(goodConstitution, "\n", " ")
	source := fmt.Sprintf("const rest = %q;", rest) + `function again(n) {
		if (n > 9) throw new Error("this has no end");
		if (typeof ccf === "object") ccf.gov.validateConstitution("const rest = " + JSON.stringify(rest) + ";" + again + "again(" + (n + 1) + ");" + rest);
	} again(0);` + rest
	out, err := e.CallGov(t.Context(), GovCall{
		Module: "m", Source: fmt.Sprintf("export function f() { return ccf.gov.validateConstitution(%q) }", source), Function: "f",
	})
	if err != nil || string(out) != "true" {
		t.Errorf("got %s, %v; want true", out, err)
	}
}
