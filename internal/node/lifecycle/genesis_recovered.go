package lifecycle

import (
	"bytes"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"strings"
	"time"

	"synod"
	"synod/internal/consensus/apply"
	"synod/internal/crypto/identity"
	"synod/internal/node/gov"
	"synod/internal/store/founding"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
	"synod/internal/store/tree"
)

// createRecovered returns the first transaction of a recovered service. It sets a new
// identity and records the previous one. This node is the only one that is not retired
// (CCF: src/service/internal_tables_access.h, create_service).
func (f *Founder) createRecovered(ctx context.Context) (*apply.Prepared, error) {
	tx := f.Store.Begin()
	// This transaction adds the node's code to the join policy. Afterwards, no member could see that it had been banned.
	f.recovery.Previous.notAdmitted = f.Platform.NotAdmitted(tx)
	for _, write := range []func(*kv.Tx) error{f.succeedService, f.retireNodes, f.dropUnchecked, f.createNode, func(tx *kv.Tx) error { return f.putStatement(ctx, tx) }} {
		if err := write(tx); err != nil {
			tx.Release()
			return nil, fmt.Errorf("create the recovered service: %w", err)
		}
	}
	claims, err := f.applicationClaims(tx)
	if err != nil {
		tx.Release()
		return nil, err
	}
	if f.recovery.Previous.resumed {
		f.recovery.resumed.Store(&resumeStart{time.Now(), f.recovery.Previous.before})
	}
	tx.SetFlag(kv.FlagChunkBefore)
	return apply.Prepare(tx, claims), nil
}

func (f *Founder) succeedService(tx *kv.Tx) error {
	old, ok, err := tables.GetJSON[tables.ServiceInfo](tx, tables.Service, tables.UnitKey())
	switch {
	case err != nil:
		return err
	case !ok:
		return errors.New("the ledger has no service")
	case old.CurrentServiceCreateTxID == nil:
		return errors.New("the ledger does not record the first transaction of its service: it was written by a version of CCF that is too old")
	}
	if !identity.SameKey(old.Cert, f.recovery.Previous.Cert) {
		f.Log.LogAttrs(context.Background(), slog.LevelWarn, "The certificate in command.recover.previous_service_identity_file does not belong to the last service of the ledger: members cannot open the recovered service. Restart the recovery with the right certificate")
	}
	root, err := tree.SignedRoot(tx)
	if err != nil {
		return err
	}
	// These are keys of the previous service. Without them, readers use the certificate.
	tx.Clear(tables.CCFSigningIdentities)
	count := uint64(1)
	if old.RecoveryCount != nil {
		count += *old.RecoveryCount
	}
	out := f.recovery.Previous.outcome
	at := out.Last
	if f.recovery.Previous.resumed { // no member votes on what the host has configured
		f.recovery.Previous.serviceData = old.ServiceData
	}
	for _, row := range []struct {
		table string
		value any
	}{
		{tables.PreviousServiceIdentity, old.Cert},
		{tables.PreviousServiceRoot, hex.EncodeToString(root[:])},
		{tables.Recovery, tables.RecoveryReport{After: at, DroppedTo: max(out.Present, at.SeqNo), ReadableTo: max(out.Read, at.SeqNo), Resumed: f.recovery.Previous.resumed}},
		{tables.Service, tables.ServiceInfo{
			Cert: f.Service.PEM(), CurrentServiceCreateTxID: &synod.TxID{View: at.View + 2, SeqNo: at.SeqNo + 1},
			PreviousServiceIdentityVersion: new(uint64(old.CurrentServiceCreateTxID.SeqNo)),
			RecoveryCount:                  &count, ServiceData: f.recovery.Previous.serviceData, Status: tables.ServiceRecovering,
		}},
	} {
		if err := tables.PutJSON(tx, row.table, tables.UnitKey(), row.value); err != nil {
			return err
		}
	}
	return nil
}

// retireNodes retires all nodes of the previous services completely, because they do not
// take part in this service's consensus. Rows can have older formats; their other fields
// stay unchanged. It removes unreadable rows, which would stop every broadcast of secrets.
func (f *Founder) retireNodes(tx *kv.Tx) error {
	f.recovery.Previous.before = 0
	for _, w := range rowsOf(tx, tables.Nodes) {
		var info tables.NodeInfo
		var row map[string]json.RawMessage
		if json.Unmarshal(w.Value, &info) != nil || info.Status == "" || json.Unmarshal(w.Value, &row) != nil {
			tx.Delete(tables.Nodes, w.Key)
			continue
		}
		if !dropAliases(row) && string(row["status"]) == `"`+string(tables.NodeRetired)+`"` && string(row["retired_committed"]) == "true" {
			continue
		}
		if string(row["status"]) == `"`+string(tables.NodeTrusted)+`"` && !tx.Has(tables.NodeReaders, w.Key) {
			f.recovery.Previous.before++
		}
		row["status"] = json.RawMessage(`"` + tables.NodeRetired + `"`)
		row["retired_committed"] = json.RawMessage("true")
		if err := tables.PutJSON(tx, tables.Nodes, w.Key, row); err != nil {
			return err
		}
	}
	tx.Clear(tables.NodeStarts)
	if first := firstHeld(f.Ledger, f.recovery.Previous.outcome.Last.SeqNo); first != 1 {
		if first == 0 {
			first = f.recovery.Previous.outcome.Last.SeqNo + 1
		}
		return tables.PutJSON(tx, tables.NodeStarts, []byte(f.ID.Node), first-1)
	}
	return nil
}

// dropAliases removes the fields that package json would read in place of those that retire a node, such
// as "Status". A former primary can have written them. It reports whether there were any.
func dropAliases(row map[string]json.RawMessage) bool {
	before := len(row)
	for _, field := range []string{"status", "retired_committed"} {
		maps.DeleteFunc(row, func(name string, _ json.RawMessage) bool { return name != field && strings.EqualFold(name, field) })
	}
	return len(row) < before
}

// dropUnchecked ends what a former primary can have made up, and the founding statement does not show to
// members: open proposals with their ballots and suspensions, fetched token keys, and accepted statements about code.
// Each could give it the data or the keys of the recovered service. A resume keeps the key, and so these.
func (f *Founder) dropUnchecked(tx *kv.Tx) error {
	if !f.gate.OnHardware() || f.recovery.Previous.resumed {
		return nil
	}
	if err := gov.DropOpen(tx); err != nil {
		return err
	}
	tx.Clear(tables.Suspensions)
	for _, table := range founding.TokenKeyLists {
		for _, w := range rowsOf(tx, table) {
			if kept := founding.WithoutFetchedKeys(tx, w.Value); kept == nil {
				tx.Delete(table, w.Key)
			} else if !bytes.Equal(kept, w.Value) {
				tx.Put(table, w.Key, kept)
			}
		}
	}
	tx.Clear(tables.NodeStatements) // also for local unsealing, which the host can configure in any recovery
	return nil
}

func rowsOf(tx *kv.Tx, table string) (rows []kv.Write) {
	tx.ForEach(table, func(key, value []byte) bool {
		rows = append(rows, kv.Write{Key: key, Value: value})
		return true
	})
	return rows
}
