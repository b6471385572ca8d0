package core

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"synod"
	"synod/internal/crypto/identity"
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
	return errors.Join(addsNoNode(before, ws), checkOpening(before, after, ws, origin))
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
			return fmt.Errorf("node %.80q can join with hardware evidence only by its own request: start a new node", w.Key)
		}
	}
	return nil
}

// CertifyForProposal issues a certificate for a constitution, which can have written the node's row in tx.
// On hardware, an attested node must have asked to join: allowed code also runs in the host's own service.
func CertifyForProposal(gate *custody.Gate, store *kv.Store, tx tables.Reader, request string, from time.Time, days int) (string, error) {
	csr, err := identity.ParseCSR(request)
	if err != nil {
		return "", err
	}
	id := identity.NodeIDOf(csr.PublicKey)
	stored := store.Begin()
	defer stored.Release()
	was, _ := stored.Get(tables.Nodes, []byte(id))
	is, _ := Readable[tables.NodeInfo](tx, tables.Nodes, string(id))
	if gate.OnHardware() && is.QuoteInfo.OnHardware() && !isAttested(was) {
		return "", fmt.Errorf("node %s has not asked to join this service, or has left it: start a new node", id)
	}
	return gate.Certify(tx, request, from, days)
}

// isAttested reports whether a row is of a node with hardware evidence that gets secrets, or waits for them.
func isAttested(row []byte) bool {
	var node tables.NodeInfo
	return json.Unmarshal(row, &node) == nil && node.QuoteInfo.OnHardware() &&
		(node.Status == tables.NodePending || custody.GetsSecrets(&node))
}

// checkOpening leaves the opening of a recovered service, and its first shares, to the node. That
// opening cannot rekey as a new service's does: its entry must link the secret to the lost service's.
// origin is the service's first seqno as the node knows it: a constitution can write the service's row.
func checkOpening(before, after *kv.Tx, ws *kv.WriteSet, origin synod.SeqNo) error {
	was, _ := Readable[tables.ServiceInfo](before, tables.Service, string(tables.UnitKey()))
	is, _ := Readable[tables.ServiceInfo](after, tables.Service, string(tables.UnitKey()))
	open := was.Status == tables.ServiceOpen
	if open && is.Status != tables.ServiceOpen { // the application would go on, and new rules would get no new secret
		return errors.New("the service is open: a proposal cannot undo that")
	}
	if origin != 1 && !open && (is.Status == tables.ServiceOpen || writesTo(ws, tables.Shares) != nil) {
		return fmt.Errorf("the recovered service is %s: a proposal cannot open it, or issue shares before that", was.Status)
	}
	return nil
}
