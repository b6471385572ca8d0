package rows

import "bytes"

// pageRowsMax is the largest limit of a page.
const pageRowsMax = 10_000

// Query selects the rows of a page: From <= key < To, in the table's map or in that of an index.
type Query struct {
	Index    string // its ID, or empty
	From, To []byte
	Reverse  bool
	Limit    int
}

// Page has the JSON of some rows, with commas between them. If more rows follow, Last is the key of the last one's entry.
type Page struct {
	Rows    []byte
	HasMore bool
	Last    []byte
}

// Page reports false unless each of the rows is stored in the table's version.
func (t *Table) Page(h Host, q Query) (p Page, ok bool) {
	if q.Limit < 1 || q.Limit > pageRowsMax {
		return p, false
	}
	mapName := t.name
	if q.Index != "" {
		mapName = t.mapOf(q.Index)
	}
	entries := h.Range(mapName, q.From, q.To, q.Reverse, q.Limit+1)
	if len(entries) > q.Limit {
		entries = entries[:q.Limit]
		p.HasMore, p.Last = true, entries[q.Limit-1].Key
	}
	texts := make([][]byte, len(entries))
	size := 0
	for i, e := range entries {
		if q.Index != "" {
			e.Value, _ = h.Get(t.name, e.Value) // a missing row has no envelope
		}
		texts[i], ok = t.rowOfPage(h, e.Value)
		if !ok {
			return p, false
		}
		size += len(texts[i]) + 1
		h.Hold(size)
	}
	h.Spend(size)
	p.Rows = bytes.Join(texts, []byte{','})
	return p, true
}

func (t *Table) rowOfPage(h Host, value []byte) ([]byte, bool) {
	row, ok := t.currentRow(value)
	if !ok || len(t.defaults) == 0 {
		return row, ok
	}
	r, ok := t.read(h, row)
	return r.text, ok
}
