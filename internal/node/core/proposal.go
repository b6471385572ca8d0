package core

import (
	"encoding/json"
	"fmt"
	"slices"

	"synod/internal/crypto/attest"
	"synod/internal/node/custody"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// checkProposal keeps a constitution from leaving behind what later members cannot tell from a true
// row. It is for hardware, where the host has chosen the first constitution. Each transaction in which
// a constitution can write also records its proposal.
func checkProposal(store *kv.Store, ws *kv.WriteSet) error {
	if !slices.ContainsFunc(ws.Maps, func(m kv.MapWrites) bool { return m.Name == tables.ProposalsInfo }) {
		return nil
	}
	tx := store.Begin()
	defer tx.Release()
	for _, m := range ws.Maps {
		if m.Name != tables.Nodes {
			continue
		}
		for _, w := range m.Writes {
			// Evidence is public, and does not cover the encryption key. Only a join request shows that both are of one node.
			if was, _ := tx.Get(tables.Nodes, w.Key); isAttested(w.Value) && !isAttested(was) {
				return fmt.Errorf("node %.80q can join with SEV-SNP evidence only by its own request: start a new node", w.Key)
			}
		}
	}
	was, _, _ := tables.GetJSON[string](tx, tables.Constitution, tables.UnitKey())
	tx.Apply(ws)
	if is, _, _ := tables.GetJSON[string](tx, tables.Constitution, tables.UnitKey()); is == was {
		return nil
	}
	var err error
	tx.ForEach(tables.ProposalsInfo, func(id, row []byte) bool {
		var info tables.ProposalInfo
		if json.Unmarshal(row, &info) == nil && info.State == tables.ProposalOpen { // the old constitution can have written its ballots
			err = fmt.Errorf("the constitution changes, but proposal %.80q is still open: withdraw it, or drop it in the same proposal", id)
		}
		return err == nil
	})
	return err
}

// isAttested reports whether a row is of a node with SEV-SNP evidence that gets secrets, or waits for them.
func isAttested(row []byte) bool {
	var node tables.NodeInfo
	return json.Unmarshal(row, &node) == nil && attest.Format(node.QuoteInfo.Format) == attest.FormatSNP &&
		(node.Status == tables.NodePending || custody.GetsSecrets(&node))
}
