package signing

import (
	"fmt"
	"slices"
	"strings"

	"synod"
	"synod/internal/consortium/recovery"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
	"synod/receipt"
)

// losses has all that a history lacks. A member sees them together, because one number accepts them all.
type losses struct {
	floors []recovery.Floor
	// noProof is the response of a node that lacks the ledger files for a proof.
	noProof error
}

// lacksLedgerFile reports whether a node has refused a proof for that reason. Released nodes use the same status
// and code when they are only busy.
func lacksLedgerFile(err error) bool {
	return synod.HasStatus(err, statusUnavailable) && strings.Contains(err.Error(), "lacks the ledger file")
}

// compare demands a history that extends the records, Recovery.Read and the trust file. No root of an earlier key can
// be later than the transaction kept.
func (d *decision) compare(records []*Record, kept synod.SeqNo, want Recovery) (*losses, error) {
	lost := &losses{}
	demand := func(root *receipt.SignedRoot, floor recovery.Floor) error {
		if root.TxID.SeqNo <= kept || d.isPresent(root) {
			ok, err := d.extends(root)
			if lacksLedgerFile(err) {
				lost.noProof = err
				return nil
			}
			if ok || err != nil {
				return err
			}
		}
		lost.floors = append(lost.floors, floor)
		return nil
	}
	for _, r := range records {
		floor := r.Floor()
		floor.Source += " for the service " + r.lastKey()
		if len(r.Successions) > 0 {
			floor.Source += ", whose succession you have signed"
		}
		// Whoever holds a replaced key can sign any history with it, also that of its successor.
		if r.index(d.key) >= 0 && r.lastKey() != d.key {
			floor.Source += ": according to your saved state, that service has replaced this one"
			lost.floors = append(lost.floors, floor)
			continue
		}
		err := demand(r.Root, floor)
		if err != nil {
			return nil, err
		}
	}
	if want.Read != nil {
		if want.Read.TxID.SeqNo > d.root.TxID.SeqNo && d.isPresent(want.Read) && want.AcceptLoss == 0 {
			return nil, fmt.Errorf("the node's history ends at %s, but you have seen %s: it lags behind, or was rolled back", d.root.TxID, want.Read.TxID)
		}
		err := demand(want.Read, recovery.NewFloor(want.ReadKey, want.Read.TxID, "which you saw committed"))
		if err != nil {
			return nil, err
		}
	}
	if d.file == nil {
		return lost, nil
	}
	return lost, demand(d.file.Floor, fileFloor(d.in.Policy))
}

// refuseLoss returns an error unless the member accepts all losses.
func (d *decision) refuseLoss(lost *losses, want Recovery) error {
	doubts, err := d.count(lost.floors, want.State)
	if err != nil {
		return err
	}
	if doubts.Needs.Loss > want.AcceptLoss {
		return RefusalOf(doubts)
	}
	// A missing proof could hide a fork with the same transaction IDs, which only a holder of the service's key can make.
	if lost.noProof != nil && want.AcceptLoss == 0 {
		return &Error{Reason: ReasonNoProof, Message: fmt.Sprintf("the node cannot prove that it continues the history that you know: %v", lost.noProof), Lost: 1}
	}
	return nil
}

func (d *decision) count(floors []recovery.Floor, state State) (*recovery.DoubtError, error) {
	doubts := &recovery.DoubtError{}
	if len(floors) == 0 {
		return doubts, nil
	}
	answer, err := d.readFoundings()
	if err != nil {
		return nil, err
	}
	offer := recovery.NewOffer(d.key, answer, nil)
	known := recovery.Known{Lacking: floors}
	err = known.Recall(offer, state.seen)
	if err != nil {
		return nil, err
	}
	for _, floor := range floors {
		loss := floor.Unproven(known.Lost(d.ledgerFor(floor, answer.Current), floor, offer.Has))
		doubts.Doubts = append(doubts.Doubts, *loss)
		doubts.Needs.Loss = max(doubts.Needs.Loss, loss.Lost)
	}
	return doubts, nil
}

// ledgerFor returns the ledger that the service has continued, if a floor can be from before that. current may be nil.
func (d *decision) ledgerFor(floor recovery.Floor, current *tables.Founding) *founding.Previous {
	if current == nil {
		return founding.UpTo(d.root.TxID, "")
	}
	s, err := founding.Parse(current.Statement)
	isSinceKey := floor.ServiceKey == d.key || slices.Contains(floor.Before, d.key)
	if err != nil || s.Previous == nil || (isSinceKey && s.Kind == founding.Recovery) {
		return founding.UpTo(d.root.TxID, founding.Digest(current.Statement))
	}
	return s.Previous
}
