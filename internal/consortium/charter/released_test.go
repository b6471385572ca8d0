package charter

import (
	"bytes"
	"encoding/json"
	"os"
	"strings"
	"testing"

	"synod/constitutions"
	"synod/internal/base/reboot"
	"synod/internal/consortium/genesis"
	"synod/internal/lab/testkit"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
)

// make upgrade checks the digests themselves, against the last release's server.
func TestShippedFoundingIsExcusedOnlyForTheSameRequest(t *testing.T) {
	shipped := shippedFoundings[len(shippedFoundings)-1]
	sealed := reboot.SealedResume.Words().Name
	for _, row := range []struct {
		name, founded string
		change        func(*check)
		excused       bool
	}{
		{"the same request", shipped.constitution, func(*check) {}, true},
		{"wanted sealing", shipped.sealingConstitution, func(c *check) { c.charter.AfterReboot = sealed }, true},
		{"unwanted sealing", shipped.sealingConstitution, func(*check) {}, false},
		{"an unknown text", "unknown", func(*check) {}, false},
		{"another application", shipped.constitution, func(c *check) { c.charter.Application.Name = "sample" }, false},
		{"the founders' own text", shipped.constitution, func(c *check) { c.charter.OwnConstitution = "own" }, false},
		{"no operator", shipped.constitution, func(c *check) { c.charter.Operator = nil }, false},
		{"named code", shipped.constitution, func(c *check) { c.charter.Code = []byte("{}") }, false},
	} {
		c := &check{charter: &Charter{Constitution: "present", Operator: &Operator{}, Application: &Application{Name: shipped.application}}, state: &state{}}
		statement := founding.Statement{Version: founding.Version, Kind: founding.Start, Tables: founding.Digests{Constitution: row.founded}}
		c.state.founding.Current = &tables.Founding{Statement: testkit.Must(json.Marshal(statement))}
		row.change(c)
		c.allowShippedFounding()
		got := [3]bool{c.excused, c.charter.Constitution == row.founded, c.charter.Application.Digest == shipped.bundle}
		if got != [3]bool{row.excused, row.excused, row.excused} {
			t.Errorf("%s: got %v for the warning, the constitution and the application, want %v for each", row.name, got, row.excused)
		}
	}
}

// actionsOf returns default/actions.js as the ledger of a release's network has it.
func actionsOf(t *testing.T, release string) string {
	t.Helper()
	ledger := testkit.Must(os.ReadFile("../../../e2e/managed/testdata/release-" + release + "/data/networks/bank/nodes/1/ledger/ledger_1-8.committed"))
	var text string
	testkit.NoError(t, json.NewDecoder(bytes.NewReader(ledger[bytes.Index(ledger, []byte(`"// `)):])).Decode(&text))
	actions, _, _ := strings.Cut(text, "\n// Two more actions")
	return actions
}

// The files of 0.5.0 stand in for those of the last release, which may be the same as the present ones.
func TestShippedLedgerIsExcusedOnlyForReleasedFiles(t *testing.T) {
	present := testkit.Must(genesis.Network{Ledger: &genesis.Ledger{}}.Constitution())
	actions, _, _ := strings.Cut(constitutions.Managed(), "\n// Two more actions")
	old := strings.Replace(present, actions, actionsOf(t, "0.5.0"), 1)
	for _, row := range []struct {
		name, founded    string
		excused, matches bool
	}{
		{"this release", present, false, true},
		{"0.5.0", old, true, true},
		{"another setup", strings.Replace(old, `"type": "Private"`, `"type": "Public"`, 1), true, false},
		{"more code", old + "\nactions.delete('remove_member');", false, false},
		{"an older release", strings.Replace(present, actions, actionsOf(t, "0.3.0"), 1), false, false},
	} {
		setup, _ := cutSetup(present)
		c := &check{charter: &Charter{Constitution: founding.ConstitutionDigest(present), Operator: &Operator{}, LedgerSetup: setup}}
		c.state = &state{constitution: row.founded}
		c.allowShippedLedger("0.5.0")
		matches := c.charter.Constitution == founding.ConstitutionDigest(row.founded)
		if c.excused != row.excused || matches != row.matches {
			t.Errorf("%s: got the warning: %t, and a match: %t, want %t and %t", row.name, c.excused, matches, row.excused, row.matches)
		}
	}
}
