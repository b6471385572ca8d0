package history

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/member/seats"
	"synod/internal/node/nodewire"
	"synod/internal/store/tables"
)

// having returns trusted nodes whose ledgers begin at these entries, named as in "old0".
func having(name string, firsts ...synod.SeqNo) (all nodes) {
	for i, first := range firsts {
		all = append(all, node{NodeInfo: nodewire.NodeInfo{NodeID: fmt.Sprint(name, i), Status: tables.NodeTrusted}, first: first})
	}
	return all
}

func TestEachShippedActionThatRemovesANodeCounts(t *testing.T) {
	seated := []seats.Seat{{Name: "a", HostID: "alice", NodeID: "A"}, {Name: "empty", HostID: "eve"}}
	for actions, want := range map[string]string{
		`{"name":"remove_node","args":{"node_id":"A"}},{"name":"remove_node","args":{"node_id":"B"}}`:                      "A B",
		`{"name":"remove_node","args":{"node_id":"A","Node_ID":"B"}}`:                                                      "A",
		`{"name":"vacate_seat","args":{"seat":"a","node_id":"A"}}`:                                                         "A",
		`{"name":"remove_seat","args":{"seat":"a"}}`:                                                                       "A",
		`{"name":"remove_seat","args":{"seat":"empty"}}`:                                                                   "",
		`{"name":"set_seat","args":{"seat":"a","host_id":"bob"}}`:                                                          "A",
		`{"name":"set_seat","args":{"seat":"a","host_id":"alice"}}`:                                                        "",
		`{"name":"set_seat","args":{"seat":"a","host_id":"bob","node_id":"A"}}`:                                            "",
		`{"name":"set_seat","args":{"seat":"b","host_id":"bob","node_id":"B"}},{"name":"remove_seat","args":{"seat":"b"}}`: "B",
		`{"name":"set_node_data","args":{"node_id":"A"}}`:                                                                  "",
	} {
		removed := removedBy(testkit.Must(tables.ProposedActions([]byte(`{"actions":[`+actions+`]}`))), seated)
		got := strings.Join(slices.Sorted(maps.Keys(removed)), " ")
		if got != want {
			t.Errorf("%s: got %q, want %q", actions, got, want)
		}
	}
}

func TestVotersAreWarnedOnlyIfEntriesMayLeave(t *testing.T) {
	for name, c := range map[string]struct {
		leaving, staying nodes
		want             string // a part of the warning; "" for none
	}{
		"another node is whole":       {having("old", 1, 0), having("new", 50, 0, 1), ""},
		"all have archived the same":  {having("old", 50), having("new", 50), ""},
		"the leaving node has less":   {having("old", 70), having("new", 50, 0), ""},
		"the last whole node":         {having("old", 1, 70), having("new", 50, 60), "node old0, and no trusted node that stays has the ledger's entries before 50. Unless"},
		"both whole nodes at once":    {having("old", 1, 1), having("new", 50), "nodes old0, old1, and"},
		"more than was archived":      {having("old", 20), having("new", 50), `"ledger_first_seqno":20 `},
		"the leaving node is silent":  {having("old", 0), having("new", 50), "could not learn which entries are on node old0."},
		"a staying node is silent":    {having("old", 1), having("new", 50, 0), "is known to have the ledger's entries before 50. This machine could not learn which entries are on node new1."},
		"only a pending node follows": {having("old", 1), nil, "no trusted node that stays has the ledger's earlier entries"},
	} {
		got := removalOf(c.leaving, c.staying).Warning
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestOnlyARespondingNodeHoldsUpItsRemoval(t *testing.T) {
	for first, want := range map[synod.SeqNo]bool{0: false, 1: true, 50: false} {
		got := removalOf(having("old", first), having("new", 50)).Avoidable
		if got != want {
			t.Errorf("a node that reports entry %d: got %t, want %t", first, got, want)
		}
	}
}

func TestAGapClaimsNothingOfSilentNodes(t *testing.T) {
	gap := gapOf(having("node", 0, 0))
	if gap != nil {
		t.Errorf("got %q for nodes that do not report their entries, want no gap", gap)
	}
	got := gapOf(having("node", 70, 0, 50)).String()
	want := "No trusted node is known to have the entries before 50. This machine could not learn which entries are on node node1."
	if !strings.HasPrefix(got, want) {
		t.Errorf("got %q, want %q first", got, want)
	}
}
