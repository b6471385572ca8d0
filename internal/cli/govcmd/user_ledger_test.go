package govcmd

import (
	"encoding/json"
	"slices"
	"testing"

	"synod/client"
	"synod/internal/lab/testkit"
	"synod/internal/ledgerapp/wire"
)

func TestRolesFromTheHistoryAreSpelledAsTheLedgerShowsThem(t *testing.T) {
	grant := client.ChangedValue{Map: wire.GrantedMap, Key: []byte("carol"), Value: []byte(`{"roles":["administrator","auditors"]}`)}
	event := testkit.Must(json.Marshal(map[string]any{"writes": []client.ChangedValue{grant}}))
	roles := map[string][]string{}
	testkit.NoError(t, applyRoles(roles, event))
	want := []string{wire.Administrator, "auditors"}
	if !slices.Equal(roles["carol"], want) {
		t.Errorf("got %q, want %q", roles["carol"], want)
	}
}
