package browse

import (
	"bytes"
	"context"
	"encoding/binary"
	"slices"
	"sort"
	"strings"

	"synod"
	"synod/internal/base/progress"
	"synod/internal/store/tables"
)

const (
	// RowsMax is how many rows of a table, or writes to a key, are returned at once.
	RowsMax = 100
	// namesMax is how many names of tables are returned.
	namesMax = 1000
	// shownMax bounds a key and a value in a list, in bytes. The ledger's entry has all of it.
	shownMax = 16 << 10
	// placesMax is the number of returned rows whose places an index remembers.
	placesMax = 10_000
)

// Row is one write to a key.
type Row struct {
	ID        int64      `json:"id"` // for Query.After and History
	Key       []byte     `json:"key" null:"true"`
	Value     []byte     `json:"value" null:"true"` // its beginning, if it is shorter than SizeBytes
	SizeBytes int        `json:"size"`
	Removed   bool       `json:"removed,omitempty"`
	TxID      synod.TxID `json:"tx"`
}

// Query selects rows of a table as they were after a transaction.
type Query struct {
	Table    string
	At       synod.SeqNo
	Contains []byte // a part of the key or of the value
	After    int64  // only keys after that of the row with this ID; 0: from the first on
}

// Range returns the first and the last entry that were read. They are zero if there is none.
func (x *Index) Range() (first, last synod.TxID) {
	if len(x.views) > 0 {
		first = x.views[0]
	}
	return first, x.last
}

// Since returns the first entry after which the state of a table is still known. It is 0 if nothing was forgotten.
func (x *Index) Since(table string) synod.SeqNo {
	if strings.HasPrefix(table, tables.GovPrefix) {
		return 0
	}
	return x.since
}

// Pruned returns the entry up to which the index lacks the transactions of applications, or 0. So it also lacks the
// rows that they have written.
func (x *Index) Pruned() synod.SeqNo { return x.pruned }

// Progress returns how much of the complete ledger files was read.
func (x *Index) Progress() progress.Status {
	left := progress.Estimate(x.readBytes, x.readBytes+x.totalBytes-x.doneBytes, x.readTime)
	return progress.Status{Step: "reading the ledger", Done: x.doneBytes, Total: x.totalBytes, Left: left}
}

// TxID returns the ID of an entry, or zero if the index does not have it.
func (x *Index) TxID(seqno synod.SeqNo) synod.TxID {
	i := sort.Search(len(x.views), func(i int) bool { return x.views[i].SeqNo > seqno })
	if i == 0 || seqno > x.last.SeqNo {
		return synod.TxID{}
	}
	return synod.TxID{View: x.views[i-1].View, SeqNo: seqno}
}

// Names returns the tables that were written up to a transaction, in order.
func (x *Index) Names(ctx context.Context, at synod.SeqNo) ([]string, error) {
	names := []string{}
	prefix := []byte{kindName}
	known := newestAt{seqno: at}
	err := scan(ctx, x.runs, prefix, prefix, func(c *cursor) (bool, error) {
		if known.finds(&c.record) {
			names = append(names, string(c.key[len(prefix):]))
		}
		return len(names) < namesMax, nil
	})
	return names, err
}

// Rows returns the rows that a query selects, in the order of their keys' bytes. more: there are further ones.
func (x *Index) Rows(ctx context.Context, q Query) (rows []Row, more bool, err error) {
	rows, err = x.rows(ctx, q, RowsMax+1, shownMax)
	return rows[:min(len(rows), RowsMax)], len(rows) > RowsMax, err
}

// rows returns the first count rows that a query selects. most bounds each key and value, in bytes.
func (x *Index) rows(ctx context.Context, q Query, count, most int) ([]Row, error) {
	prefix := tablePrefix(kindWrite, q.Table)
	from := prefix
	after, err := x.locate(ctx, q.After)
	if err != nil {
		return nil, err
	}
	if after != nil {
		_, key := splitKey(after)
		from = slices.Concat(prefix, key, []byte{0}) // the lowest key above it
	}
	rows := []Row{}
	newest := newestAt{seqno: q.At}
	err = scan(ctx, x.runs, prefix, from, func(c *cursor) (bool, error) {
		if !newest.finds(&c.record) || c.removed {
			return true, nil
		}
		if !bytes.Contains(c.key[len(prefix):], q.Contains) {
			value, err := c.value(whole)
			if err != nil || !bytes.Contains(value, q.Contains) {
				return true, err
			}
		}
		row, err := x.row(c, most)
		rows = append(rows, row)
		return len(rows) < count, err
	})
	return rows, err
}

// TableOf returns the table of a row, or "" if there is no such row. Of a very long name, only the beginning is right.
func (x *Index) TableOf(ctx context.Context, id int64) (string, error) {
	key, err := x.locate(ctx, id)
	if key == nil {
		return "", err
	}
	table, _ := splitKey(key)
	return string(table), nil
}

// History returns the last writes to the key of a row, newest first, beginning with this row.
func (x *Index) History(ctx context.Context, id int64) ([]Row, error) {
	rows := []Row{}
	key, err := x.locate(ctx, id)
	if key == nil {
		return rows, err
	}
	err = scan(ctx, x.runs, key, key, func(c *cursor) (bool, error) {
		if len(c.key) > len(key) {
			return false, nil
		}
		if c.id > id {
			return true, nil
		}
		row, err := x.row(c, shownMax)
		rows = append(rows, row)
		return len(rows) < RowsMax, err
	})
	return rows, err
}

// place is the position of a record in a run.
type place struct {
	run *run
	at  int64
}

// row returns the write at a cursor. most bounds its key and its value, in bytes.
func (x *Index) row(c *cursor, most int) (Row, error) {
	if len(x.shown) >= placesMax {
		clear(x.shown)
	}
	x.shown[c.id] = place{c.run, c.at}
	_, key := splitKey(c.key)
	row := Row{ID: c.id, Key: bytes.Clone(key[:min(len(key), most)]), SizeBytes: c.size, Removed: c.removed, TxID: x.TxID(c.seqno)}
	if c.removed {
		return row, nil
	}
	value, err := c.value(most)
	row.Value = bytes.Clone(value)
	return row, err
}

// locate returns the key of the record of a write, or nil if the index does not have it. Runs are not sorted by ID,
// so it must read a whole one, unless the row was returned lately. That is the case if a user comes from a list.
func (x *Index) locate(ctx context.Context, id int64) (key []byte, err error) {
	if p, ok := x.shown[id]; ok {
		c := &cursor{run: p.run}
		err = c.moveTo(p.at)
		if err != nil {
			return nil, err
		}
		return c.key, nil
	}
	i := slices.IndexFunc(x.runs, func(r *run) bool { return r.lastID >= id })
	if id <= 0 || i < 0 {
		return nil, nil
	}
	prefix := []byte{kindWrite}
	err = scan(ctx, x.runs[i:i+1], prefix, prefix, func(c *cursor) (bool, error) {
		if c.id == id {
			key = bytes.Clone(c.key)
		}
		return key == nil, nil
	})
	return key, err
}

// Around returns the changes of a table before and after the state that it had at a transaction; 0 for none.
func (x *Index) Around(ctx context.Context, table string, at synod.SeqNo) (earlier, later synod.SeqNo, err error) {
	// Each list has a change, so the two lists that end before the transaction, and the next one, are enough.
	var lists []place
	prefix := tablePrefix(kindChanges, table)
	err = scan(ctx, x.runs, prefix, prefix, func(c *cursor) (bool, error) {
		lists = append(lists[max(len(lists)-2, 0):], place{c.run, c.at})
		return c.seqno <= at, nil
	})
	if err != nil {
		return 0, 0, err
	}
	var seqnos []synod.SeqNo
	for _, p := range lists {
		c := &cursor{run: p.run}
		err = c.moveTo(p.at)
		if err == nil {
			seqnos, err = appendChanges(seqnos, c)
		}
		if err != nil {
			return 0, 0, err
		}
	}
	next := sort.Search(len(seqnos), func(i int) bool { return seqnos[i] > at })
	if next >= 2 && seqnos[next-2] >= x.Since(table) {
		earlier = seqnos[next-2]
	}
	if next < len(seqnos) {
		later = seqnos[next]
	}
	return earlier, later, nil
}

// appendChanges appends the entries that a record of kindChanges lists.
func appendChanges(seqnos []synod.SeqNo, c *cursor) ([]synod.SeqNo, error) {
	distances, err := c.value(whole)
	if err != nil {
		return nil, err
	}
	var seqno synod.SeqNo
	for len(distances) > 0 {
		distance, n := binary.Uvarint(distances)
		if n <= 0 {
			return nil, errDamaged
		}
		seqno += synod.SeqNo(distance)
		seqnos = append(seqnos, seqno)
		distances = distances[n:]
	}
	return seqnos, nil
}
