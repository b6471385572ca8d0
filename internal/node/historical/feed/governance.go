package feed

import (
	"context"
	"fmt"

	"synod"
	"synod/app"
	"synod/internal/node/nodewire"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// governancePageMax is the size of the writes after which a page ends, in bytes.
const governancePageMax = 4 << 20

// Governance returns a page of the list of governance. Unlike a feed, it has all tables of governance, also those that only a
// constitution knows. The error wraps app.ErrNotYet if the node is busy, is being recovered, or lacks a file.
func (all *Feeds) Governance(ctx context.Context, after synod.SeqNo) (*nodewire.GovernancePage, error) {
	list := all.listFor(nil)
	if list == nil {
		return nil, fmt.Errorf("%w: the service is being recovered", app.ErrNotYet)
	}
	// Anybody may ask, so a page counts as a feed that is far behind.
	if !all.counts.Enter("", true) {
		return nil, fmt.Errorf("%w: %w", app.ErrNotYet, app.ErrTooManyFeeds)
	}
	defer all.counts.Leave("", true)
	page := &nodewire.GovernancePage{Transactions: []nodewire.GovernanceTransaction{}, Complete: true}
	committed := all.source.Committed().SeqNo
	if after > committed {
		return page, nil
	}
	var err error
	page.After, err = all.source.PlaceOf(after)
	if err != nil || after == committed {
		return page, err
	}
	found, upTo, err := list(ctx, []string{tables.GovPrefix}, after+1, committed)
	if err != nil {
		return nil, err
	}
	size := 0
	for _, seqno := range found {
		if size > governancePageMax {
			upTo = seqno - 1
			break
		}
		tx := nodewire.GovernanceTransaction{TxID: all.source.IDOf(seqno)}
		_, err = all.source.Scan(seqno, seqno, false, tables.IsOfGovernance, func(_ synod.TxID, m kv.MapWrites) {
			table := nodewire.GovernanceTable{Name: []byte(m.Name), Deleted: m.Removes}
			for _, w := range m.Writes {
				table.Written = append(table.Written, nodewire.GovernanceRow{Key: w.Key, Value: w.Value})
				size += len(w.Key) + len(w.Value)
			}
			tx.Tables = append(tx.Tables, table)
		})
		if err != nil {
			return nil, err
		}
		page.Transactions = append(page.Transactions, tx)
	}
	page.Complete = upTo == committed
	page.UpTo, err = all.source.PlaceOf(upTo)
	return page, err
}
