package changes

import (
	"encoding/json"
	"strings"
	"testing"

	"synod/internal/consortium/majority"
)

func TestDecisionHasTheTitleThatItsConstitutionGives(t *testing.T) {
	t.Parallel()
	for constitution, want := range map[string]string{
		"/* @action set_ledger_user\n{\"title\":\"Set the roles\"}\n*/\n": ": Set the roles (set_ledger_user)",
		"// It describes no action.":                                      ": Unknown action set_ledger_user",
	} {
		row, err := json.Marshal(constitution)
		if err != nil {
			t.Fatal(err)
		}
		got := Describe(majority.Decision{Text: []byte(`{"actions":[{"name":"set_ledger_user"}]}`), Constitution: row})
		if !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want it to end with %q", got, want)
		}
	}
}

func TestDecisionNamesTheRemovedMember(t *testing.T) {
	t.Parallel()
	text := []byte(`{"actions":[{"name":"remove_member","args":{"member_id":"b2"}}]}`)
	got := Describe(majority.Decision{Text: text, Actions: majority.ActionsOf(text, nil), Names: map[string]string{"b2": "Bob"}})
	if !strings.HasSuffix(got, ": Remove member Bob") {
		t.Errorf("got %q, want the name of the member", got)
	}
}
