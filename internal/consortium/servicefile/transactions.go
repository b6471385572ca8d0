package servicefile

import (
	"slices"

	"synod"
	"synod/internal/store/founding"
)

// Transaction is one that a member has seen committed.
type Transaction struct {
	TxID synod.TxID `json:"transaction_id"`
	// Rules is the last transaction up to this one at which a command has read governance, and so may have shown a ban.
	Rules synod.SeqNo `json:"rules,omitempty"`
}

// Transactions has the newest of each view. One of a later view does not stand for it: an election or a resume may have dropped it.
type Transactions []Transaction

// With adds transactions. It may change the receiver.
func (all Transactions) With(more ...Transaction) Transactions {
	for _, tx := range more {
		i := slices.IndexFunc(all, func(old Transaction) bool { return old.TxID.View == tx.TxID.View })
		switch {
		case tx.TxID.IsZero():
		case i < 0:
			all = append(all, tx)
		default:
			all[i].TxID.SeqNo = max(all[i].TxID.SeqNo, tx.TxID.SeqNo)
			all[i].Rules = max(all[i].Rules, tx.Rules)
		}
	}
	return all
}

// Newest returns the values of recovery.Seen.Committed and OtherViews.
func (all Transactions) Newest() (newest synod.TxID, otherViews []synod.TxID) {
	for _, tx := range all {
		if tx.TxID.SeqNo > newest.SeqNo {
			newest = tx.TxID
		}
	}
	for _, tx := range all {
		if tx.TxID != newest {
			otherViews = append(otherViews, tx.TxID)
		}
	}
	return newest, otherViews
}

// Transactions returns all that the file has.
func (f *File) Transactions() Transactions {
	all := slices.Clone(f.Shown)
	for _, s := range append([]State{{Anchor: f.Anchor}, {Anchor: f.Newest}}, f.Others...) {
		all = all.With(Transaction{TxID: committedOf(s.Anchor)})
	}
	return all
}

// HasLaterRules reports whether a command has shown governance that is newer than the last comparison.
func (f *File) HasLaterRules() bool {
	return f.Newest != nil && slices.ContainsFunc(f.Shown, func(tx Transaction) bool { return tx.Rules > f.Newest.Committed.SeqNo })
}

func committedOf(a *founding.Anchor) synod.TxID {
	if a == nil {
		return synod.TxID{}
	}
	return a.Committed
}

// IsLater reports whether an anchor is later than another. Both may be nil.
func IsLater(a, than *founding.Anchor) bool { return committedOf(a).SeqNo > committedOf(than).SeqNo }
