package ask

import (
	"context"
	"encoding/json"

	"synod"
	"synod/client"
	"synod/internal/consortium/readers"
	"synod/internal/store/tables"
)

// FirstConstitution returns the constitution in the ledger's first transaction, which outlasts upgrades and recoveries.
// It returns "" if the node does not serve that within a few seconds, as one without the first ledger file.
func FirstConstitution(ctx context.Context, c *client.Client) (text string) {
	_ = part{upTo: 1, maps: []string{tables.Constitution}}.follow(ctx, c, func(id synod.TxID, writes []readers.Write) bool {
		for _, w := range writes {
			if id.SeqNo == 1 && w.Map == tables.Constitution {
				_ = json.Unmarshal(w.Value, &text) // it stays empty
			}
		}
		return false
	})
	return text
}
