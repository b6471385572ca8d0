package rules

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"synod/constitutions"
	"synod/internal/lab/testkit"
)

// storedBy returns the constitution in the ledger of a network that a release has made.
func storedBy(t *testing.T, release string) string {
	t.Helper()
	files := testkit.Must(filepath.Glob("../../../e2e/managed/testdata/release-" + release + "/data/networks/bank/nodes/*/ledger/ledger_1-*"))
	if len(files) == 0 {
		t.Fatalf("there is no ledger of %s", release)
	}
	ledger := testkit.Must(os.ReadFile(files[0]))
	var text string
	testkit.NoError(t, json.NewDecoder(bytes.NewReader(ledger[bytes.Index(ledger, []byte(`"// `)):])).Decode(&text))
	return text
}

func managed030() string { return string(testkit.Must(os.ReadFile("testdata/managed-0.3.0.txt"))) }

func TestNetworksOfEachReleaseAreUpgraded(t *testing.T) {
	for _, release := range []string{"0.1.0", "0.2.0", "0.3.0"} {
		old := storedBy(t, release)
		if got := Of(old); got != (Rules{Voting: Managed, CountsFoundersForMembers: release == "0.3.0"}) {
			t.Errorf("%s has the rules %+v", release, got)
		}
		setup := old[strings.Index(old, "// The application that this service"):strings.Index(old, "\n// validate ")]
		u := testkit.Must(UpgradeOf(old))
		if u.From != release || u.Text != constitutions.Managed(setup) {
			t.Errorf("%s: got an upgrade from %s, or another text than the new rules with the old setup", release, u.From)
		}
		_, err := UpgradeOf(u.Text)
		if !errors.Is(err, ErrUpToDate) {
			t.Errorf("%s, a second time: got %v", release, err)
		}
	}
}

func TestNetworksFromBeforeRetentionAreToldOfIt(t *testing.T) {
	for _, release := range []string{"0.4.0", "0.5.0"} {
		u := testkit.Must(UpgradeOf(storedBy(t, release)))
		namesIt := func(text string) bool { return strings.Contains(text, "set_retention") }
		if !namesIt(u.Text) || !slices.ContainsFunc(u.Changes, namesIt) {
			t.Errorf("%s: got the changes %q, want set_retention there and in the text", release, u.Changes)
		}
	}
}

func TestUpgradeKeepsLedgerActionsAndWhatFollows(t *testing.T) {
	const last = "\nactions.delete('set_user');\n"
	old := strings.Replace(managed030(), "// validate says", constitutions.LedgerActions()+"\n// validate says", 1) + last
	if testkit.Must(UpgradeOf(old)).Text != constitutions.Managed(constitutions.LedgerActions())+last {
		t.Error("the network's own text has changed")
	}
}

func TestEditedConstitutionIsNotUpgraded(t *testing.T) {
	old := managed030()
	for want, text := range map[string]string{
		"resolve.js":          strings.Replace(old, "inFavour * 2", "inFavour * 3", 1),
		"counts the votes":    old + "resolve = () => 'Open';\n",
		"the votes":           old + "// resolve is ours\n  resolve\n  = () => 'Open';\n",
		"default/actions.js":  strings.Replace(old, "new Map()", "new Map( )", 1),
		"managed/releases.js": strings.Replace(old, "const RELEASES", "let RELEASES", 1),
		"default/apply.js":    old[:len(old)-2],
		"known release":       "",
	} {
		_, err := UpgradeOf(text)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}

func TestOnlyTheExactProposalIsTheUpgrade(t *testing.T) {
	u := testkit.Must(UpgradeOf(managed030()))
	action := fmt.Sprintf(`{"name":"set_constitution","args":{"constitution":%s}}`, testkit.Must(json.Marshal(u.Text)))
	for body, want := range map[string]bool{
		`{"actions":[UPGRADE],"reason":{"title":"a"}}`: true,
		`{"actions":[UPGRADE,{"name":"set_user"}]}`:    false,
		`{"actions":[UPGRADE],"actions":[EDITED]}`:     false,
		`{"actions":[EDITED],"Actions":[UPGRADE]}`:     false,
		`{"actions":[{"name":[],"args":[]}]}`:          false,
	} {
		text := strings.NewReplacer("UPGRADE", action, "EDITED", strings.Replace(action, "inFavour * 2", "inFavour * 9", 1)).Replace(body)
		if u.IsProposedBy([]byte(text)) != want {
			t.Errorf("%s: want %t", body, want)
		}
	}
}
