package founding

import (
	"synod"
)

// AnchorVersion is the version of an anchor's format. A further field needs no new one.
const AnchorVersion = 1

// ViewsMax is the number of views whose beginnings an anchor has.
const ViewsMax = 256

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

	// An anchor that a member has kept from a node up to 0.5.0 has none of the fields below.

	// Views has the first transaction of each of the last views. It shows where another history branches off.
	Views []synod.TxID `json:"views,omitempty"`
	// Link is the digest of the newest link between two ledger secrets; see Previous.Links.
	Link string `json:"link,omitempty"`
	// Root is that of the Merkle tree, which programs of 0.6.0 read here. Open has the IDs of the open proposals, and
	// BeforeOpen is the transaction before the oldest of them.
	Root       string     `json:"root,omitempty"`
	Open       []string   `json:"open,omitempty"`
	BeforeOpen synod.TxID `json:"before_open,omitzero"`
}

// IsOfApproval reports whether the anchor is from a member's check of a recovery, and not from an open service.
func (a *Anchor) IsOfApproval() bool { return a.Committed.SeqNo < a.Since }

// LastViews returns the value of Anchor.Views. starts has the first seqnos of the views 1, 2, …, in which a view
// without transactions has that of the next view.
func LastViews(starts []synod.SeqNo, last synod.SeqNo) []synod.TxID {
	var views []synod.TxID
	for i, first := range starts {
		isEmpty := i+1 < len(starts) && starts[i+1] == first
		if first <= last && !isEmpty {
			views = append(views, synod.TxID{View: synod.View(i) + 1, SeqNo: first})
		}
	}
	return views[max(0, len(views)-ViewsMax):]
}
