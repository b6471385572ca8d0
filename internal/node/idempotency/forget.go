package idempotency

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"
	"time"

	"synod"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

const (
	// AgeMax is how long a record is kept if there is room.
	AgeMax = time.Hour
	// weightMin is the least weight of a record. So a limit of their total weight also limits their number.
	weightMin = 256
	// markSize is the length of a mark's name, which is the beginning of its owners' rows. A mark has
	// the newest seqno whose record was forgotten. There are few enough to keep them for ever, and
	// enough that a busy caller rarely shares one with another caller.
	markSize = 2
)

func weight(value []byte) int { return max(rowSize+len(value), weightMin) }

func markOf(row []byte) []byte { return row[:markSize:markSize] }

// forgotten returns the seqno in a mark, or 0.
func forgotten(tx *kv.Tx, mark []byte) synod.SeqNo {
	value, _, ok := tx.Peek(tables.Idempotency, mark)
	switch {
	case !ok:
		return 0
	case len(value) != 8:
		return math.MaxUint64
	}
	return synod.SeqNo(binary.LittleEndian.Uint64(value))
}

// held is a record in the table.
type held struct {
	row    []byte
	seqno  synod.SeqNo
	weight int
	depth  int // weight of this record and its owner's newer ones
}

func (h *held) owner() uint64 { return binary.BigEndian.Uint64(h.row) }

// Surplus returns the rows of the records to forget: those that are too old, and those that exceed
// a total weight of room. The caller who holds most loses its oldest first, so nobody loses a
// record while another caller holds more. Surplus reads the whole table, but records no read.
func Surplus(tx *kv.Tx, now time.Time, room int) (rows [][]byte) {
	var young []held
	total := 0
	// A record from the future would stay for as long as a clock was once ahead.
	from, to := now.Add(-AgeMax).Unix(), now.Add(AgeMax).Unix()
	tx.EachKey(tables.Idempotency, func(row, value []byte, seqno synod.SeqNo) bool {
		switch t := timeOf(value); {
		case len(row) != rowSize: // a mark
		case t < from || t > to:
			rows = append(rows, row)
		default:
			young = append(young, held{row: row, seqno: seqno, weight: weight(value)})
			total += weight(value)
		}
		return true
	})
	if total <= room {
		return rows
	}
	slices.SortFunc(young, func(a, b held) int {
		return cmp.Or(cmp.Compare(a.owner(), b.owner()), cmp.Compare(b.seqno, a.seqno))
	})
	for i := range young {
		young[i].depth = young[i].weight
		if i > 0 && young[i-1].owner() == young[i].owner() {
			young[i].depth += young[i-1].depth
		}
	}
	slices.SortFunc(young, func(a, b held) int {
		return cmp.Or(cmp.Compare(b.depth, a.depth), cmp.Compare(a.seqno, b.seqno))
	})
	for i := 0; total > room; i++ {
		rows, total = append(rows, young[i].row), total-young[i].weight
	}
	return rows
}

// Forget removes records and raises their marks, in one transaction.
func Forget(tx *kv.Tx, rows [][]byte) {
	marks := map[[markSize]byte]synod.SeqNo{}
	for _, row := range rows {
		if seqno, ok := tx.VersionOfPreviousWrite(tables.Idempotency, row); ok {
			tx.Delete(tables.Idempotency, row)
			mark := [markSize]byte(row)
			marks[mark] = max(marks[mark], seqno)
		}
	}
	for mark, seqno := range marks {
		tx.Has(tables.Idempotency, mark[:]) // so a mark never falls
		if seqno > forgotten(tx, mark[:]) {
			tx.Put(tables.Idempotency, mark[:], binary.LittleEndian.AppendUint64(nil, uint64(seqno)))
		}
	}
}
