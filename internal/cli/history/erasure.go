package history

import (
	"context"
	"errors"

	"synod/client"
	"synod/internal/node/nodewire/erasure"
	"synod/internal/store/tables"
)

// Erasure is how far the trusted nodes have deleted what members have let go.
type Erasure struct {
	*erasure.Report
	// Retired has the retired nodes that the service still lists. They delete nothing any more.
	Retired []string `json:"retired_nodes,omitempty"`
	// IsLedger says that the service is the ready-made ledger.
	IsLedger bool `json:"is_ledger,omitempty"`
	// HasSeats says that hosts may have the ledgers of their earlier nodes, of which no node knows.
	HasSeats bool `json:"has_seats,omitempty"`
}

// FindErasure returns nil, and asks no other node, if the node at cl knows of no vote for retention.
func FindErasure(ctx context.Context, cl *client.Client) (*Erasure, error) {
	if stateAt(ctx, cl).Retention == nil {
		return nil, nil //nolint:nilnil // without a vote, there is nothing to say
	}
	all, err := list(ctx, cl)
	if err != nil {
		return nil, err
	}
	trusted := all.where(node.isTrusted)
	trusted.ask(ctx, cl)
	answers := make([]erasure.Node, len(trusted))
	for i, n := range trusted {
		answers[i] = erasure.Node{Name: named([]string{n.NodeID}), Responded: n.responded, Retention: n.retention}
	}
	report := erasure.Of(answers)
	if report == nil {
		return nil, errors.New("no trusted node has said what it has deleted")
	}
	retired := all.where(func(n node) bool { return n.Status == tables.NodeRetired })
	return &Erasure{Report: report, Retired: retired.ids()}, nil
}

func (e *Erasure) String() string {
	text := e.Describe(erasure.SubjectOf(e.IsLedger))
	if e.HasSeats && e.Horizon > 0 {
		text += " Not checked: the earlier ledgers that hosts keep in their seats' directories."
	}
	if len(e.Retired) > 0 {
		text += " This does not count the files of the retired " + named(e.Retired) + "."
	}
	if e.IsLedger {
		text += " " + erasure.LedgerNote
	}
	return text
}
