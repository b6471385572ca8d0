package browse

import (
	"context"
	"sort"
	"strings"

	"synod"
	"synod/internal/base/progress"
	"synod/internal/managed/model"
	"synod/internal/store/tables"
)

const (
	// RowsMax is how many rows of a table, or writes to a key, are returned at once.
	RowsMax = 100
	// namesMax is how many names of tables are returned.
	namesMax = 1000
	// shownMax bounds a key and a value in a list, in bytes. The ledger's entry has all of it.
	shownMax = 16 << 10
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
	return list(ctx, x, func(r model.Scanner, name *string) error { return r.Scan(name) },
		"SELECT name FROM names WHERE first <= ? ORDER BY name LIMIT ?", at, namesMax)
}

// present selects as w the rows of table ?2 after transaction ?3.
const present = `keys k CROSS JOIN writes w
	ON w.id = (SELECT id FROM writes INDEXED BY by_key WHERE name = k.name AND key = k.key AND seqno <= ?3 ORDER BY seqno DESC LIMIT 1)
	WHERE k.name = ?2 AND w.value IS NOT NULL`

// Rows returns the rows that a query selects, in the order of their keys' bytes. more: there are further ones.
func (x *Index) Rows(ctx context.Context, q Query) (rows []Row, more bool, err error) {
	rows, err = x.rows(ctx, present+` AND k.key >= coalesce((SELECT key FROM writes WHERE id = ?4), x'')
		AND k.key IS NOT (SELECT key FROM writes WHERE id = ?4)
		AND (?5 OR instr(w.key, ?6) OR instr(w.value, ?6)) ORDER BY k.key LIMIT ?7`,
		shownMax, q.Table, q.At, q.After, len(q.Contains) == 0, q.Contains, RowsMax+1)
	return rows[:min(len(rows), RowsMax)], len(rows) > RowsMax, err
}

// History returns the last writes to the key of a row, newest first, beginning with this row.
func (x *Index) History(ctx context.Context, row int64) ([]Row, error) {
	return x.rows(ctx, `writes r CROSS JOIN writes w INDEXED BY by_key ON w.name = r.name AND w.key = r.key AND w.seqno <= r.seqno
		WHERE r.id = ?2 ORDER BY w.seqno DESC LIMIT ?3`, shownMax, row, RowsMax)
}

// Around returns the changes of a table before and after the state that it had at a transaction; 0 for none.
func (x *Index) Around(ctx context.Context, table string, at synod.SeqNo) (earlier, later synod.SeqNo, err error) {
	err = x.db.QueryRowContext(ctx, `SELECT
		coalesce((SELECT max(seqno) FROM writes WHERE name = ?1 AND seqno < (SELECT max(seqno) FROM writes WHERE name = ?1 AND seqno <= ?2)), 0),
		coalesce((SELECT min(seqno) FROM writes WHERE name = ?1 AND seqno > ?2), 0)`, table, at).Scan(&earlier, &later)
	if earlier < x.Since(table) {
		earlier = 0
	}
	return earlier, later, err
}

// rows returns the writes that from selects as w. The first argument bounds keys and values, in bytes.
func (x *Index) rows(ctx context.Context, from string, args ...any) ([]Row, error) {
	return list(ctx, x, func(r model.Scanner, row *Row) error {
		err := r.Scan(&row.ID, &row.Key, &row.Value, &row.SizeBytes, &row.Removed, &row.TxID.SeqNo)
		row.TxID = x.TxID(row.TxID.SeqNo)
		return err
	}, "SELECT w.id, substr(w.key, 1, ?1), substr(w.value, 1, ?1), coalesce(length(w.value), 0), w.value IS NULL, w.seqno FROM "+from, args...)
}

func list[T any](ctx context.Context, x *Index, scan func(model.Scanner, *T) error, query string, args ...any) ([]T, error) {
	all, err := model.RowsOf(ctx, x.db, func(r model.Scanner) (one T, err error) {
		err = scan(r, &one)
		return one, err
	}, query, args...)
	return append([]T{}, all...), err
}
