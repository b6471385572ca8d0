package history

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"synod/client"
	"synod/internal/base/printable"
	"synod/internal/member/seats"
	"synod/internal/store/tables"
)

// Removal says whether a proposal may take away the last node with a part of the ledger.
type Removal struct {
	// Warning says what may be lost, and what to do first. It is "" if nothing is.
	Warning string
	// Avoidable says that a leaving node responds, and has entries that no other is known to have. A node that does not
	// respond may be dead, and then waiting saves nothing.
	Avoidable bool
}

// CheckRemoval asks the nodes. It sends no request for a proposal that concerns no node or seat.
func CheckRemoval(ctx context.Context, cl *client.Client, body []byte) Removal {
	r, err := checkRemoval(ctx, cl, body)
	if err != nil {
		r.Warning = "Cannot tell whether a node that stays has the whole ledger, so keep the files of each node that leaves: " + err.Error()
		r.Avoidable = true // another attempt can tell
	}
	r.Warning = printable.OneLine(r.Warning)
	return r
}

func checkRemoval(ctx context.Context, cl *client.Client, body []byte) (Removal, error) {
	actions, _ := tables.ProposedActions(body) // an unreadable proposal has none
	var seated []seats.Seat
	var err error
	if slices.ContainsFunc(actions, changesSeat) {
		seated, err = seats.List(ctx, cl)
	}
	if err != nil {
		return Removal{}, err
	}
	removed := removedBy(actions, seated)
	if len(removed) == 0 {
		return Removal{}, nil
	}
	all, err := list(ctx, cl)
	if err != nil {
		return Removal{}, err
	}
	trusted := all.where(node.isTrusted)
	leaves := func(n node) bool { return removed[n.NodeID] }
	stays := func(n node) bool { return !removed[n.NodeID] }
	if !slices.ContainsFunc(trusted, leaves) || trusted.where(stays).first() == 1 {
		return Removal{}, nil
	}
	trusted.ask(ctx, cl)
	return removalOf(trusted.where(leaves), trusted.where(stays)), nil
}

func changesSeat(a tables.ProposedAction) bool {
	return a.Name == "set_seat" || a.Name == "remove_seat"
}

// removedBy returns the nodes that the shipped actions retire. It includes the node of a seat that gets
// another host, because that host retires it without a further vote.
func removedBy(actions []tables.ProposedAction, seated []seats.Seat) map[string]bool {
	hostOf, nodeOf := map[string]string{}, map[string]string{}
	for _, s := range seated {
		hostOf[s.Name] = string(s.HostID)
		nodeOf[s.Name] = string(s.NodeID)
	}
	removed := map[string]bool{}
	for _, a := range actions {
		var args map[string]any           // a struct would also match names in another case, which the constitution ignores
		_ = json.Unmarshal(a.Args, &args) // what is no object has none
		id, _ := args["node_id"].(string)
		seat, _ := args["seat"].(string)
		switch {
		case a.Name == "remove_node" || a.Name == "vacate_seat":
			removed[id] = true
		case a.Name == "set_seat" && id != "": // the host already runs this node
			nodeOf[seat] = id
		case a.Name == "remove_seat" || a.Name == "set_seat" && args["host_id"] != hostOf[seat]:
			removed[nodeOf[seat]] = true
		}
	}
	delete(removed, "")
	return removed
}

// removalOf compares the nodes with each other, and not with entry 1: history that all of them have archived
// is not lost by this proposal.
func removalOf(leaving, staying nodes) Removal {
	kept := staying.first()
	needed := leaving.where(func(n node) bool { return kept == 0 || n.first < kept })
	if kept == 1 || len(needed) == 0 {
		return Removal{}
	}
	entries := "the ledger's earlier entries"
	if kept != 0 {
		entries = fmt.Sprintf("the ledger's entries before %d", kept)
	}
	unknown := slices.Concat(needed, staying).where(node.isUnknown)
	has := "has"
	if slices.ContainsFunc(staying, node.isUnknown) {
		has = "is known to have"
	}
	warning := fmt.Sprintf("This removes or replaces %s, and no trusted node that stays %s %s.%s Unless you have an archive, that history is lost with the removed files. "+
		"First wait until another node has \"ledger_first_seqno\":%d in /node/state. Or %s.",
		named(needed.ids()), has, entries, unknownText(unknown.ids()), max(needed.first(), 1), copyAdvice)
	return Removal{Warning: warning, Avoidable: needed.first() != 0}
}
