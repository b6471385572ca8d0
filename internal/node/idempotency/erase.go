package idempotency

import (
	"synod"
	"synod/app"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// A record has a response, which must not outlive its transaction. But a short period of retention can end before a
// client repeats its request, and without a record that would run twice. So an erased record stays until it is too old.
// It has neither the response nor the digest of the request.

func (r *Record) isErased() bool { return r.request == [len(r.request)]byte{} }

// UpTo returns the rows of the records to erase, for a horizon. It reads the whole table, but records no read.
func UpTo(tx *kv.Tx, horizon synod.SeqNo) (rows [][]byte) {
	tx.EachKey(tables.Idempotency, func(row, value []byte, written synod.SeqNo) bool {
		if len(row) == rowSize && toErase(value, written, horizon) != nil {
			rows = append(rows, row)
		}
		return true
	})
	return rows
}

// Erase erases those of the records whose writes are not above a horizon.
func Erase(tx *kv.Tx, rows [][]byte, horizon synod.SeqNo) {
	for _, row := range rows {
		written, _ := tx.VersionOfPreviousWrite(tables.Idempotency, row)
		value, _ := tx.Get(tables.Idempotency, row)
		r := toErase(value, written, horizon)
		if r != nil {
			erased := Record{SeqNo: r.SeqNo, Time: r.Time, State: NotKept, Response: &app.Response{}}
			tx.Put(tables.Idempotency, row, erased.encode())
		}
	}
}

// toErase returns the record in a row, or nil if the row may stay as it is.
func toErase(value []byte, written, horizon synod.SeqNo) *Record {
	r, err := decode(value, written)
	if err != nil || r.SeqNo > horizon || r.isErased() {
		return nil
	}
	return r
}
