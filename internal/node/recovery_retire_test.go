package node_test

import (
	"encoding/json"
	"slices"
	"testing"

	"synod/client"
	"synod/examples/logging/logapp"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// A former primary can have written any row, and the founding statement has no digest of the nodes.
// Package json takes "ſtatus" for "status", and the last of them counts. Sorted, the first is the last.
func TestRecoveryRetiresNodesWithAmbiguousRows(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	old := newService(t)
	old.app, old.machine.Roots = logapp.New(), snpRoot()
	old.launch(old.startCommand(), old.directories())
	old.open()
	old.pass(append(allow('a', securityPolicy), client.Action{Name: "set_snp_minimum_tcb_version_hex", Args: object{"cpuid": "00a00f11", "tcb_version": presentTCB.String()}})...)
	old.on(allowedGuest(t))
	waiting := old.mayEnd(old.joining(nil))
	id := old.nodeID(waiting)
	old.status(id, tables.NodePending)
	certificate := waiting.Certificate()
	_ = waiting.stop()
	row := slices.Concat([]byte(`{"ſtatus":"Trusted",`), old.PublicRow(tables.Nodes, []byte(id))[1:])
	testkit.NoError(t, old.RogueWrite(func(tx *kv.Tx) error {
		tx.Put(tables.Nodes, []byte(id), row)
		return nil
	}))
	old.allCommitted()
	old.status(id, tables.NodePending)

	old.on(allowedGuest(t))
	s := old.recover(false)
	s.reopen()
	a, err := s.requestAs(certificate, s.nodes[0], "main", "POST", "/node/join", `{"synod":{"oldest":3,"newest":3}}`, "content-type", "application/json")
	testkit.NoError(t, err)
	wantNoKeys(t, a)
	var info tables.NodeInfo
	testkit.NoError(t, json.Unmarshal(s.PublicRow(tables.Nodes, []byte(id)), &info))
	if info.Status != tables.NodeRetired || !info.RetiredCommitted {
		t.Errorf("got status %s and retired_committed %v, want Retired and true", info.Status, info.RetiredCommitted)
	}
}
