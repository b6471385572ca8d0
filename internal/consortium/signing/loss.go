package signing

import (
	"fmt"
	"strings"

	"synod"
	"synod/internal/consortium/recovery"
	"synod/receipt"
)

// losses has all that a history lacks. A member sees them together, because one number accepts them all.
type losses struct {
	found []recovery.Finding
	count uint64 // of transactions, at least
	// noProof is the response of a node that lacks the ledger files for a proof.
	noProof error
}

func (l *losses) add(count uint64, text string) {
	l.found = append(l.found, recovery.Finding{Kind: recovery.Loss, Text: text, Lost: max(count, 1)})
	l.count = max(l.count, count, 1)
}

func (l *losses) refuse(accepted uint64) error {
	if l.count > accepted {
		return RefusalOf(&recovery.DoubtError{Doubts: l.found, Needs: recovery.Consent{Loss: l.count}})
	}
	// A fork of the same length counts as one lost transaction, and a missing proof could hide just that.
	if l.noProof != nil && accepted == 0 {
		return &Error{Reason: ReasonNoProof, Message: fmt.Sprintf("the node cannot prove that it continues the history that you know: %v", l.noProof), Lost: 1}
	}
	return nil
}

// lacksLedgerFile reports whether a node has refused a proof for that reason. Released nodes use the same status
// and code when they are only busy.
func lacksLedgerFile(err error) bool {
	return hasStatus(err, statusUnavailable) && strings.Contains(err.Error(), "lacks the ledger file")
}

// compare demands a history that extends the records and the trust file. No root of an earlier key can
// be later than the transaction kept.
func (d *decision) compare(records []*Record, kept synod.SeqNo) (*losses, error) {
	lost := &losses{}
	demand := func(root *receipt.SignedRoot, what string) error {
		seqno := root.TxID.SeqNo
		if seqno <= kept || d.isPresent(root) {
			ok, err := d.extends(root)
			if lacksLedgerFile(err) {
				lost.noProof = err
				return nil
			}
			if ok || err != nil {
				return err
			}
		}
		lost.add(uint64(seqno-min(seqno, kept)), fmt.Sprintf("the node's history does not extend %s, %s", root.TxID, what))
		return nil
	}
	for _, r := range records {
		what := "which you have recorded for the service " + r.lastKey()
		if len(r.Successions) > 0 {
			what += ", whose succession you have signed"
		}
		err := demand(r.Root, what)
		if err != nil {
			return nil, err
		}
		// Whoever holds a replaced key can sign any history with it, also that of its successor.
		if r.index(d.key) >= 0 && r.lastKey() != d.key {
			lost.add(1, "by your record, the service "+r.lastKey()+" has replaced this one")
		}
	}
	if d.file == nil {
		return lost, nil
	}
	return lost, demand(d.file.Floor, "which your trust file demands")
}
