package governance

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"synod"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// takeNodeTables removes the writes that nodes of CCF 7 add to all kinds of transactions. A
// write that a node would not make stays, so that the other checks report it.
func (t *transaction) takeNodeTables() {
	t.maps = slices.DeleteFunc(slices.Clone(t.maps), func(m kv.MapWrites) bool {
		switch m.Name {
		case tables.CCFSnapshotStatus, tables.CCFSnapshotCreate, tables.CCFSealingNames:
			return true // they give no rights
		case tables.CCFSealedKeys:
			// A node brings its key when it joins, and nobody replaces it.
			return !slices.ContainsFunc(m.Writes, func(w kv.Write) bool {
				return t.before.Has(tables.Nodes, w.Key) || t.nodeAfter(synod.NodeID(w.Key)) == ""
			})
		case tables.CCFSealedShares:
			return t.sealedForTrusted()
		}
		return strings.HasPrefix(m.Name, tables.CCFDecisionPrefix) && (t.service().Status != tables.ServiceOpen || t.created())
	})
}

// takeSecondEndorsement removes the endorsement by an ML-DSA identity, which CCF 8 writes beside the other
// one. The check of the ledger's files reports it as unchecked. If the service has no such identity, the row
// stays, so that the other checks report it.
func (t *transaction) takeSecondEndorsement() {
	m := t.writes(tables.ServiceEndorsement)
	if m == nil || len(m.Writes) != 2 || t.before.Len(tables.CCFSigningIdentities) < 2 {
		return
	}
	first := slices.IndexFunc(m.Writes, func(w kv.Write) bool { return bytes.Equal(w.Key, tables.UnitKey()) })
	if first >= 0 {
		m.Writes = m.Writes[first : first+1]
	}
}

// sealedForTrusted reports whether the sealed shares are only for nodes that were trusted.
func (t *transaction) sealedForTrusted() bool {
	var shares struct {
		Keys map[synod.NodeID]json.RawMessage `json:"encrypted_wrapping_keys"`
	}
	if value, ok := t.unitValue(tables.CCFSealedShares); !ok || json.Unmarshal(value, &shares) != nil {
		return false
	}
	for id := range shares.Keys {
		if status := t.nodeAfter(id); status != tables.NodeTrusted && status != tables.NodeRetired {
			return false
		}
	}
	return true
}

// nodeAfter returns a node's status after the transaction, or "" if it has no valid record.
func (t *transaction) nodeAfter(id synod.NodeID) tables.NodeStatus {
	value, written := rowsOf(t.maps)[row{tables.Nodes, string(id)}]
	if !written {
		value, _ = t.before.Get(tables.Nodes, []byte(id))
	}
	var info tables.NodeInfo
	if json.Unmarshal(value, &info) != nil {
		return ""
	}
	return info.Status
}
