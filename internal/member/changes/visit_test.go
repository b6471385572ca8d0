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
