package tables_test

import (
	"encoding/json"
	"strings"
	"testing"

	"synod/internal/store/tables"
)

// TestProposedActionsAreReadAsConstitutionsReadThem reads proposals as constitutions do: names of
// members count exactly, and the last of two counts.
func TestProposedActionsAreReadAsConstitutionsReadThem(t *testing.T) {
	for body, want := range map[string]string{
		`{"actions":[{"name":"a","args":{}},{"name":"b"}]}`:                              "a b",
		`{"actions":[{"name":"remove_member"}],"Actions":[{"name":"trigger_snapshot"}]}`: "remove_member",
		`{"actions":[{"name":"remove_member","NAME":"trigger_snapshot"}]}`:               "remove_member",
		`{"actions":[{"name":"a"}],"actions":[{"name":"b"}]}`:                            "b",
		`{"actions":[{"name":1}]}`:                                                       "",
		`{"ACTIONS":[{"name":"a"}]}`:                                                     "",
		`{"actions":{}}`:                                                                 "its actions are not an array of objects",
	} {
		actions, err := tables.ProposedActions([]byte(body))
		var names []string
		for _, a := range actions {
			names = append(names, a.Name)
		}
		got := strings.Join(names, " ")
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%s: %q, want %q", body, got, want)
		}
	}
}

// TestPropertyNamesAreCaseSensitive reads rows that scripts put together as those scripts have
// checked them.
func TestPropertyNamesAreCaseSensitive(t *testing.T) {
	var e tables.EndpointProperties
	if err := json.Unmarshal([]byte(`{"authn_policies":["user_cert"],"Authn_policies":["no_auth"],"MODE":"readwrite","openapi":{"a":"<"}}`), &e); err != nil {
		t.Fatal(err)
	}
	if len(e.AuthnPolicies) != 1 || string(e.AuthnPolicies[0]) != `"user_cert"` || e.Mode != "" || string(e.OpenAPI) != `{"a":"<"}` {
		t.Errorf("%s, mode %q, %s", e.AuthnPolicies, e.Mode, e.OpenAPI)
	}
	var i tables.JWTIssuer
	if err := json.Unmarshal([]byte(`{"issuer":"a","Auto_refresh":true}`), &i); err != nil || i.AutoRefresh {
		t.Errorf("got %+v, %v, want Auto_refresh to be ignored", i, err)
	}
	var o tables.JSRuntimeOptions
	if err := json.Unmarshal([]byte(`{"max_heap_bytes":5,"MAX_HEAP_BYTES":-1}`), &o); err != nil || o.MaxHeapBytes != 5 {
		t.Errorf("got %+v, %v, want MaxHeapBytes 5", o, err)
	}
}
