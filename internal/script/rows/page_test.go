package rows

import (
	"fmt"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/store/kv"
)

// countingHost counts the entries that are read.
type countingHost struct {
	Host
	tx    *kv.Tx
	reads int
}

func (h *countingHost) Get(mapName string, key []byte) ([]byte, bool) {
	h.reads++
	return h.tx.Get(mapName, key)
}

func (h *countingHost) Range(mapName string, from, to []byte, _ bool, limit int) (entries []Entry) {
	h.tx.Range(mapName, from, to, func(key, value []byte) bool {
		entries = append(entries, Entry{key, value})
		return len(entries) < limit
	})
	h.reads += len(entries)
	return entries
}

func (h *countingHost) Put(mapName string, key, value []byte) { h.tx.Put(mapName, key, value) }
func (h *countingHost) Spend(int)                             {}
func (h *countingHost) Hold(int)                              {}

func TestPageReadsOnlyItsRowsAndFillsInDefaults(t *testing.T) {
	const declared = `{"name":"t","version":1,"key":{"fields":["id"]},"views":[{"id":"by.id","fields":["id"]}],"defaults":%q}`
	h := &countingHost{tx: kv.New().Begin()}
	defer h.tx.Release()
	first := testkit.Must(ParseTable(fmt.Appendf(nil, declared, "")))
	for id := range 100 {
		if !first.Write(h, fmt.Appendf(nil, `{"id":%d%s}`, id, []string{"", `,"b":null`}[id%2]), false) {
			t.Fatalf("row %d is refused", id)
		}
	}
	h.reads = 0
	second := testkit.Must(ParseTable(fmt.Appendf(nil, declared, `{"b":[1],"a":"x"}`)))
	page, ok := second.Page(h, Query{Index: "by.id", To: []byte{0xff}, Limit: 2})
	const want = `{"id":0,"b":[1],"a":"x"},{"id":1,"b":null,"a":"x"}`
	if !ok || string(page.Rows) != want || !page.HasMore || h.reads != 3+2 {
		t.Errorf("got %s after %d reads, want %s after 3 entries and 2 rows", page.Rows, h.reads, want)
	}
}
