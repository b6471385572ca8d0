package browse

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/store/kv"
)

// written is a write as the model keeps it. Each entry has one, so its ID is its sequence number.
type written struct {
	table, key string
	value      []byte // nil: removed
}

// model has all writes of a ledger, and answers queries by reading them all.
type model []written

func (m model) rows(q Query) (ids []int64) {
	present := map[string]int64{}
	for i, w := range m[:q.At] {
		if w.table == q.Table {
			present[w.key] = int64(i + 1)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(present)) {
		value := m[present[key]-1].value
		if value != nil && (strings.Contains(key, string(q.Contains)) || bytes.Contains(value, q.Contains)) {
			ids = append(ids, present[key])
		}
	}
	return ids
}

func (m model) history(id int64) (ids []int64) {
	for i := id; i > 0 && len(ids) < RowsMax; i-- {
		if m[i-1].table == m[id-1].table && m[i-1].key == m[id-1].key {
			ids = append(ids, i)
		}
	}
	return ids
}

func (m model) around(table string, at synod.SeqNo) (earlier, later synod.SeqNo) {
	var current, seqno synod.SeqNo
	for _, w := range m {
		seqno++
		switch {
		case w.table != table:
		case seqno > at:
			return earlier, seqno
		default:
			earlier, current = current, seqno
		}
	}
	return earlier, 0
}

func (m model) names(at synod.SeqNo) []string {
	names := map[string]bool{}
	for _, w := range m[:at] {
		names[w.table] = true
	}
	return slices.Sorted(maps.Keys(names))
}

// idsOf returns the IDs of rows, and checks that each row has the content of its write.
func (m model) idsOf(t *testing.T, rows []Row) (ids []int64) {
	t.Helper()
	for _, r := range rows {
		w := m[r.ID-1]
		same := string(r.Key) == w.key && bytes.Equal(r.Value, w.value[:min(len(w.value), shownMax)])
		if !same || r.SizeBytes != len(w.value) || r.Removed != (w.value == nil) || fmt.Sprint(r.TxID) != fmt.Sprint("2.", r.ID) {
			t.Fatalf("row %d has the key %q, %d bytes and the transaction %s, want %q and %d", r.ID, r.Key, r.SizeBytes, r.TxID, w.key, len(w.value))
		}
		ids = append(ids, r.ID)
	}
	return ids
}

// compare puts each kind of query to the index and to the model.
func (m model) compare(t *testing.T, x *Index, q Query) {
	t.Helper()
	var all []Row
	for page, more := q, true; more; {
		rows, further, err := x.Rows(t.Context(), page)
		testkit.NoError(t, err)
		all, more = append(all, rows...), further
		if more {
			page.After = rows[RowsMax-1].ID
		}
		if len(all) > RowsMax {
			clear(x.shown) // as for a link from yesterday
		}
	}
	if got, want := m.idsOf(t, all), m.rows(q); !slices.Equal(got, want) {
		t.Fatalf("%+v: got the rows %v, want %v", q, got, want)
	}
	for _, r := range all[:min(len(all), 3)] {
		rows, err := x.History(t.Context(), r.ID)
		testkit.NoError(t, err)
		got, want := m.idsOf(t, rows), m.history(r.ID)
		forgotten := len(got) > 0 && len(got) < len(want) && want[len(got)] <= int64(x.Since(q.Table)) //nolint:gosec // small
		if forgotten {
			want = want[:len(got)]
		}
		if !slices.Equal(got, want) {
			t.Fatalf("row %d: got the history %v, want %v", r.ID, got, want)
		}
	}
	earlier, later, err := x.Around(t.Context(), q.Table, q.At)
	testkit.NoError(t, err)
	wantEarlier, wantLater := m.around(q.Table, q.At)
	if wantEarlier < x.Since(q.Table) {
		wantEarlier = 0
	}
	if earlier != wantEarlier || later != wantLater {
		t.Fatalf("%+v: got the changes %d and %d, want %d and %d", q, earlier, later, wantEarlier, wantLater)
	}
	names, err := x.Names(t.Context(), q.At)
	if err != nil || !slices.Equal(names, m.names(q.At)) {
		t.Fatalf("at %d: got the tables %q and %v, want %q", q.At, names, err, m.names(q.At))
	}
}

// TestQueriesAgreeWithAModelThroughMerges has tables and keys that begin with others, and values of all sizes.
func TestQueriesAgreeWithAModelThroughMerges(t *testing.T) {
	for _, historyMax := range []int64{historyBytesMax, 50_000} {
		x, _ := newIndex(t)
		x.historyMax = historyMax
		random := rand.New(rand.NewPCG(3, 4)) //nolint:gosec // a seeded test
		names := []string{"public:t", "public:t1", "public:ccf.gov.t", "public:late"}
		var m model
		const files = mergeWidth*mergeWidth + 2*mergeWidth
		for file := range files {
			var writes []kv.MapWrites
			for range 1 + random.IntN(5) {
				w := written{table: names[random.IntN(3+2*file/files)], key: fmt.Sprint(random.IntN(400))[random.IntN(2):]}
				entry := kv.MapWrites{Name: w.table, Removes: [][]byte{[]byte(w.key)}}
				if random.IntN(6) > 0 {
					w.value = fmt.Append(make([]byte, random.IntN(200)), len(m))
					if random.IntN(100) == 0 {
						w.value = append(make([]byte, random.IntN(3*readMax)), w.value...)
					}
					entry = kv.MapWrites{Name: w.table, Writes: []kv.Write{{Key: []byte(w.key), Value: w.value}}}
				}
				m, writes = append(m, w), append(writes, entry)
			}
			addWrites(t, x, writes)
			if file%5 == 0 {
				q := Query{Table: names[random.IntN(4)], Contains: []byte([]string{"", "", "7"}[random.IntN(3)])}
				first := max(x.Since(q.Table), 1)
				q.At = []synod.SeqNo{first, first + synod.SeqNo(random.Uint64N(uint64(x.last.SeqNo-first+1))), x.last.SeqNo}[random.IntN(3)]
				m.compare(t, x, q)
			}
		}
		if forgot := x.since > 0; len(x.runs) > 3*mergeWidth || forgot != (historyMax < historyBytesMax) {
			t.Errorf("with %d bytes of history: got %d runs, and history since %d", historyMax, len(x.runs), x.since)
		}
	}
}

// TestDamagedFileAddsNothing uses a file that is several runs long.
func TestDamagedFileAddsNothing(t *testing.T) {
	x, _ := newIndex(t)
	var m model
	var writes []kv.MapWrites
	for i := range 3 {
		m = append(m, written{"public:t", fmt.Sprint(i), make([]byte, batchBytesMax)})
		writes = append(writes, kv.MapWrites{Name: m[i].table, Writes: []kv.Write{{Key: []byte(m[i].key), Value: m[i].value}}})
	}
	file := fileOf(1, writes)
	err := addFile(t, x, file[:len(file)-1])
	if err == nil || len(x.runs) != 0 || x.last.SeqNo != 0 {
		t.Fatalf("got %v, and %d runs up to %s", err, len(x.runs), x.last)
	}
	testkit.NoError(t, addFile(t, x, file))
	if len(x.runs) != 3 {
		t.Errorf("got %d runs, want 3", len(x.runs))
	}
	m.compare(t, x, Query{Table: "public:t", At: 3})
}

func TestDamagedRunIsAnError(t *testing.T) {
	for name, damage := range map[string][]byte{"zeros": make([]byte, 8), "a huge size": {1, 0xff, 0xff, 0xff, 0x7f}, "no integer": bytes.Repeat([]byte{0xff}, 12)} {
		x, _ := newIndex(t)
		addWrites(t, x, []kv.MapWrites{{Name: "public:t", Writes: []kv.Write{{}}}})
		_, err := x.runs[0].file.WriteAt(damage, 0)
		testkit.NoError(t, err)
		_, _, err = x.Rows(t.Context(), Query{Table: "public:t", At: 1})
		if !errors.Is(err, errDamaged) {
			t.Errorf("%s: got %v, want %v", name, err, errDamaged)
		}
	}
}

func TestMergeWaitsForRoom(t *testing.T) {
	x, _ := newIndex(t)
	x.historyMax = 1
	large := []kv.MapWrites{{Name: "public:t", Writes: []kv.Write{{Value: make([]byte, 1000)}}}}
	addWrites(t, x, []kv.MapWrites{{Name: "public:t", Writes: []kv.Write{{}}}})
	addWrites(t, x, large)
	x.space = func(string) (int64, int64, bool) { return 1<<30/reserve.Divisor + smallBytes, 1 << 30, true }
	x.runs[1].size += smallBytes
	err := addFile(t, x, fileOf(3, large))
	if !errors.Is(err, ErrFull) || len(x.runs) != 2 || x.since != 0 {
		t.Errorf("got %v, %d runs and history since %d, want %v and no change", err, len(x.runs), x.since, ErrFull)
	}
}

// TestNoFileOutlastsTheProcess: a server that is killed leaves nothing, and it removes what 0.3.0 has left.
func TestNoFileOutlastsTheProcess(t *testing.T) {
	dir := t.TempDir()
	testkit.NoError(t, os.WriteFile(filepath.Join(dir, "3.db"), []byte("SQLite format 3"), 0o600))
	s := New(dir)
	testkit.NoError(t, s.With(t.Context(), "service", func(x *Index) error {
		addWrites(t, x, []kv.MapWrites{{Name: "public:t", Writes: []kv.Write{{}}}})
		return nil
	}))
	left, err := os.ReadDir(dir)
	if err != nil || len(left) > 0 {
		t.Errorf("got the files %v and %v, want none", left, err)
	}
	testkit.NoError(t, s.Close())
}
