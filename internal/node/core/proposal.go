package core

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"synod"
	"synod/internal/crypto/attest"
	"synod/internal/node/custody"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// checkProposal keeps a constitution from leaving behind what later members cannot tell from a true
// row. It is for hardware, where the host has chosen the first constitution. Each transaction in which
// a constitution can write also records its proposal.
func checkProposal(store *kv.Store, ws *kv.WriteSet, origin synod.SeqNo) error {
	if writesTo(ws, tables.ProposalsInfo) == nil {
		return nil
	}
	before, after := store.Begin(), store.Begin()
	defer before.Release()
	defer after.Release()
	after.Apply(ws)
	return errors.Join(addsNoNode(before, ws), opensNoRecovery(before, after, ws, origin))
}

// writesTo returns the changes of a table, or nil.
func writesTo(ws *kv.WriteSet, table string) *kv.MapWrites {
	if i := slices.IndexFunc(ws.Maps, func(m kv.MapWrites) bool { return m.Name == table }); i >= 0 {
		return &ws.Maps[i]
	}
	return nil
}

// addsNoNode refuses to add or revive an attested node. Evidence is public, and does not cover the
// encryption key. Only a join request shows that both are of one node.
func addsNoNode(before *kv.Tx, ws *kv.WriteSet) error {
	nodes := writesTo(ws, tables.Nodes)
	if nodes == nil {
		return nil
	}
	for _, w := range nodes.Writes {
		if was, _ := before.Get(tables.Nodes, w.Key); isAttested(w.Value) && !isAttested(was) {
			return fmt.Errorf("node %.80q can join with SEV-SNP evidence only by its own request: start a new node", w.Key)
		}
	}
	return nil
}

// isAttested reports whether a row is of a node with SEV-SNP evidence that gets secrets, or waits for them.
func isAttested(row []byte) bool {
	var node tables.NodeInfo
	return json.Unmarshal(row, &node) == nil && attest.Format(node.QuoteInfo.Format) == attest.FormatSNP &&
		(node.Status == tables.NodePending || custody.GetsSecrets(&node))
}

// opensNoRecovery leaves the opening of a recovered service, and its first shares, to the node. That
// opening cannot rekey as a new service's does: its entry must link the secret to the lost service's.
// origin is the service's first seqno as the node knows it: a constitution can write the service's row.
func opensNoRecovery(before, after *kv.Tx, ws *kv.WriteSet, origin synod.SeqNo) error {
	if origin == 1 {
		return nil
	}
	was, _ := Readable[tables.ServiceInfo](before, tables.Service, string(tables.UnitKey()))
	is, _ := Readable[tables.ServiceInfo](after, tables.Service, string(tables.UnitKey()))
	open := was.Status == tables.ServiceOpen
	if open != (is.Status == tables.ServiceOpen) || !open && writesTo(ws, tables.Shares) != nil {
		return fmt.Errorf("the recovered service is %s: a proposal cannot change whether it is open, or issue shares before that", was.Status)
	}
	return nil
}
