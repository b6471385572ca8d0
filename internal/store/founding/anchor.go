package founding

import (
	"fmt"
	"slices"

	"synod"
)

// AnchorVersion is the version of an anchor's format.
const AnchorVersion = 1

// Anchor is the newest state of a service that a member knows. The host can cut a ledger after
// any signature, and only such memory outside the host shows it.
type Anchor struct {
	Version    int         `json:"version"`
	ServiceKey string      `json:"service_key"`
	Statement  string      `json:"statement,omitempty"` // digest; "" if the service has none
	Since      synod.SeqNo `json:"since,omitempty"`     // the transaction with that statement
	Committed  synod.TxID  `json:"committed"`
	Hardware   bool        `json:"hardware"` // the node that responded ran on hardware
	Tables     Digests     `json:"tables"`
}

// LossError says that a ledger lacks transactions that a member has seen committed.
type LossError struct {
	Anchor, Last synod.TxID
	Lost         uint64 // at least
}

// Error says how many transactions are missing.
func (e *LossError) Error() string {
	return fmt.Sprintf("the ledger that ends at %s lacks transaction %s, which you saw committed: %d or more transactions would be lost", e.Last, e.Anchor, e.Lost)
}

// Lacks returns nil if the ledger contains an anchor. Two recoveries of one ledger can use the
// same transaction IDs, so it must also contain the anchor's statement.
func (p *Previous) Lacks(a *Anchor) *LossError {
	// kept is the last entry that the two histories can have in common.
	kept := min(p.Last.SeqNo, a.Committed.SeqNo)
	view := synod.View(0)
	for _, first := range p.ViewStarts {
		if first > kept {
			break
		}
		if view == a.Committed.View {
			kept = first - 1 // a later view begins here
			break
		}
		view++
	}
	named := a.Statement == "" || slices.Contains(p.Statements, a.Statement)
	if named && kept == a.Committed.SeqNo && view == a.Committed.View {
		return nil
	}
	if !named && a.Since > 0 {
		kept = min(kept, a.Since-1)
	}
	return &LossError{Anchor: a.Committed, Last: p.Last, Lost: max(uint64(a.Committed.SeqNo-kept), 1)}
}
