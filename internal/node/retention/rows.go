package retention

import (
	"synod"
	"synod/internal/node/core"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// rows has the single rows of retention at one transaction. Each At is the transaction that wrote a row, or 0.
type rows struct {
	policy    tables.RetentionPolicy
	policyAt  synod.SeqNo
	horizon   horizon
	running   int64
	runningAt synod.SeqNo
}

// horizon is a horizon with the transaction that recorded it.
type horizon struct {
	tables.HorizonRecord
	at synod.SeqNo
}

func (r rows) voted() bool { return r.policyAt != 0 || r.horizon.at != 0 }

// cut returns the transaction that members have named, or 0. They cannot have meant one that did not exist at their vote.
func (r rows) cut() synod.SeqNo { return min(r.policy.UpTo, max(r.policyAt, 1)-1) }

func readRows(tx *kv.Tx) rows {
	var r rows
	r.policy, r.policyAt = unit[tables.RetentionPolicy](tx, tables.Retention)
	r.horizon.HorizonRecord, r.horizon.at = unit[tables.HorizonRecord](tx, tables.Horizon)
	running, at := unit[tables.RunningTime](tx, tables.RetentionClock)
	r.running, r.runningAt = running.Seconds, at
	return r
}

// unit returns a table's single row and its version. A constitution can write any bytes. A row that cannot be read
// counts as missing as a whole, so nothing is deleted because of a part of it.
func unit[T any](tx *kv.Tx, table string) (T, synod.SeqNo) {
	row, ok := core.Readable[T](tx, table, string(tables.UnitKey()))
	if !ok {
		var none T
		return none, 0
	}
	at, _ := tx.VersionOfPreviousWrite(table, tables.UnitKey())
	return row, at
}

func committedRows(store *kv.Store) rows {
	tx := store.BeginCompacted()
	defer tx.Release()
	return readRows(tx)
}
