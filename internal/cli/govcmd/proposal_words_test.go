package govcmd

import (
	"strings"
	"testing"

	"synod/internal/cli/command"
	"synod/internal/lab/testkit"
	"synod/internal/member/propdiff"
	"synod/internal/store/tables"
)

func TestTerminalGetsEachValueOfAnActionOnALine(t *testing.T) {
	r := &review{env: &command.Env{AssumeTerminal: true}, Actions: []byte(`[
		{"name": "pay", "args": {"sum": 9007199254740993, "to": ["1", {"a.b": null}], "note": "x\n  sum: 1", "more": {}}},
		{"name": "pay", "args": {}, "hidden": true}]`)}
	var out strings.Builder
	testkit.NoError(t, r.printActions(&out, false))
	_, got, _ := strings.Cut(out.String(), " (pay)\n")
	want := `  more: {}
  note: "x\n  sum: 1"
  sum: 9007199254740993
  to[0]: "1"
  to[1]."a.b": null
action   not a name with arguments
  action.args: {}
  action.hidden: true
  action.name: "pay"
`
	if got != want {
		t.Errorf("got\n%swant the first action, and\n%s", out.String(), want)
	}
}

func TestVoterReadsAnEndpointInWords(t *testing.T) {
	change := propdiff.Change{Table: tables.Endpoints, Key: "GET /a", Old: []byte(`{"authn_policies":["user_cert"]}`), New: []byte(`{"authn_policies":[]}`)}
	got := previewText(forVoters(&propdiff.Preview{Changes: []propdiff.Change{change}}), false, "")
	if !strings.Contains(got, "-who may call: users with a certificate\n      +who may call: anybody\n") {
		t.Errorf("got\n%s", got)
	}
}

// Nodes act on these parts of an endpoint's description, so its digest is not enough.
func TestVoterReadsTheExtensionsOfAnEndpoint(t *testing.T) {
	change := propdiff.Change{
		Table: tables.Endpoints, Key: "GET /a",
		Old: []byte(`{"openapi":{"summary":"a","x-synod-cors":{"origins":["https://bank.example"]}}}`),
		New: []byte(`{"openapi":{"summary":"a","x-synod-cors":{"origins":["*"]},"X-Synod-Feed":true}}`),
	}
	got := previewText(forVoters(&propdiff.Preview{Changes: []propdiff.Change{change}}), false, "")
	for _, want := range []string{`-"x-synod-cors".origins[0]: "https://bank.example"`, `+"x-synod-cors".origins[0]: "*"`, `+"X-Synod-Feed": true`} {
		if !strings.Contains(got, want) {
			t.Errorf("got\n%swant %s", got, want)
		}
	}
}
