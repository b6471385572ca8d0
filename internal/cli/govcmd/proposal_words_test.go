package govcmd

import (
	"fmt"
	"os"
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

func TestVoterReadsWhichCodeGetsWhichSecrets(t *testing.T) {
	constitution := testkit.Must(os.ReadFile(testkit.Repo("examples/key-broker/constitution/workloads.js")))
	measurement, hostData := strings.Repeat("1", 96), strings.Repeat("2", 64)
	body := fmt.Appendf(nil, `{"actions": [{"name": "set_workload", "args": {"name": "sum", "platform": "SNP", "measurement": %q, "host_data": %q,
		"minimum_firmware": {"00a00f11": "db18000000000004"}, "secrets": [%s"shop/key/last"]}}]}`, measurement, hostData, strings.Repeat(`"bank/key/a", `, 255))
	r := &review{env: &command.Env{AssumeTerminal: true}, Actions: actionsOf(body), described: propdiff.DescribedIn(string(constitution))}
	r.Summaries = summariesOf(r.described, body)
	var out strings.Builder
	testkit.NoError(t, r.printActions(&out, false))
	r.printSummaries(&out)
	for _, want := range []string{
		"secrets: sum (set_workload)\n", "means    The workload sum may get bank/key/a, ", " and shop/key/last, if ",
		"digest " + measurement, "digest " + hostData, "at least db18000000000004 for 00a00f11",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("got\n%swant %q", &out, want)
		}
	}
}
