package browse

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/follow"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/verify/ledgercheck"
)

// recorded is a ledger that CCF wrote, through two recoveries. Its last file is incomplete.
const recorded = "../../store/check/testdata/ledger"

func recordedTail(_ context.Context, since synod.SeqNo) ([]byte, error) {
	if since > 156 {
		return make([]byte, 8), nil
	}
	return os.ReadFile(filepath.Join(recorded, "ledger_156"))
}

func newIndex(t testing.TB) (*Index, []nodefiles.File) {
	t.Helper()
	x := &Index{dir: t.TempDir()}
	testkit.NoError(t, x.reset("service"))
	t.Cleanup(func() { testkit.NoError(t, x.remove()) })
	files, err := nodefiles.Dirs{Ledgers: []string{recorded}, Unfinished: true}.Ledger(t.Context(), 1)
	testkit.NoError(t, err)
	return x, files
}

// TestIndexEqualsReplayAtEveryTransaction compares each changed table with a replay of the ledger.
func TestIndexEqualsReplayAtEveryTransaction(t *testing.T) {
	x, files := newIndex(t)
	for _, known := range [][]nodefiles.File{files[3:], files} { // the first files arrive later
		for more := true; more; {
			var err error
			more, err = x.Update(t.Context(), known, recordedTail, time.Time{})
			testkit.NoError(t, err)
		}
	}
	state := map[string]map[string]string{}
	_, err := ledgercheck.Inspect(t.Context(), ledgercheck.Options{Visit: func(e ledgercheck.Entry) error {
		if got := x.TxID(e.TxID.SeqNo); got != e.TxID {
			t.Errorf("%s is known as %s", e.TxID, got)
		}
		written, err := kv.DecodeDomain(e.PublicMaps, true)
		if e.IsSignature() {
			return err
		}
		for _, m := range written {
			want, got := map[string]string{}, map[string]string{}
			maps.Copy(want, state[m.Name])
			state[m.Name] = want
			for _, key := range m.Removes {
				delete(want, string(key))
			}
			for _, w := range m.Writes {
				want[string(w.Key)] = string(w.Value[:min(len(w.Value), shownMax)])
			}
			rows, _, err := x.Rows(t.Context(), Query{Table: m.Name, At: e.TxID.SeqNo})
			testkit.NoError(t, err)
			for _, r := range rows {
				got[string(r.Key)] = string(r.Value)
			}
			if !maps.Equal(got, want) {
				t.Errorf("%s at %s differs: %d rows, want %d", m.Name, e.TxID, len(got), len(want))
			}
		}
		return err
	}}, recorded)
	testkit.NoError(t, err)
	if names, err := x.Names(t.Context(), x.last.SeqNo); err != nil || len(names) < 10 || !slices.Equal(names, slices.Sorted(maps.Keys(state))) {
		t.Errorf("tables %q, %v", names, err)
	}
}

func TestGapInTheLedgerIsAnError(t *testing.T) {
	x, files := newIndex(t)
	absent := func(context.Context, synod.SeqNo) ([]byte, error) { return nil, os.ErrNotExist }
	if _, err := x.Update(t.Context(), slices.Delete(files, 1, 2), absent, time.Now().Add(time.Hour)); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a node without the entries: %v", err)
	}
	if _, err := x.Update(t.Context(), nil, recordedTail, time.Time{}); err == nil || x.last.SeqNo != 11 {
		t.Errorf("a node with other entries: %v, and the index ends at %s", err, x.last)
	}
}

// TestFileThatIsFetchedAheadKeepsItsTurn: the third file fails while the second is indexed, and comes back later.
func TestFileThatIsFetchedAheadKeepsItsTurn(t *testing.T) {
	x, _ := newIndex(t)
	dir := t.TempDir()
	testkit.NoError(t, os.CopyFS(dir, os.DirFS(recorded)))
	files, err := nodefiles.Dirs{Ledgers: []string{dir}}.Ledger(t.Context(), 1)
	testkit.NoError(t, err)
	third, until := filepath.Join(dir, files[2].Name), time.Now().Add(time.Hour)
	testkit.NoError(t, os.Rename(third, third+".away"))
	_, err = x.Update(t.Context(), files, recordedTail, until)
	if !errors.Is(err, os.ErrNotExist) || x.last.SeqNo != 20 {
		t.Errorf("got %v at %s, want %v at 20", err, x.last, os.ErrNotExist)
	}
	testkit.NoError(t, os.Rename(third+".away", third))
	more, err := x.Update(t.Context(), files, recordedTail, until)
	if more || err != nil || x.last.SeqNo < 156 {
		t.Errorf("got %v at %s, and more: %t, want the whole ledger", err, x.last, more)
	}
}

func TestLargeIndexStopsOnlyOnAFullDisk(t *testing.T) {
	x, files := newIndex(t)
	free := int64(0)
	x.space = func(string) (int64, int64, bool) { return free, 1 << 30, true }
	next := func() error {
		_, err := x.Update(t.Context(), files, recordedTail, time.Time{}) // one file
		return err
	}
	testkit.NoError(t, next())
	x.runs[0].size += smallBytes
	if err := next(); !errors.Is(err, ErrFull) || x.last.SeqNo != 11 {
		t.Errorf("got %v at %s, want %v at 11", err, x.last, ErrFull)
	}
	free = 1 << 29
	if testkit.NoError(t, next()); x.last.SeqNo != 20 {
		t.Errorf("with room again, the index ends at %s", x.last)
	}
}

func TestProgressCountsTheFilesThatWereRead(t *testing.T) {
	x, files := newIndex(t)
	done, complete := int64(0), files[:len(files)-1]
	for i, f := range complete {
		_, err := x.Update(t.Context(), files, recordedTail, time.Time{})
		testkit.NoError(t, err)
		done += f.SizeBytes
		if got, end := x.Progress(), i == len(complete)-1; got.Done != done || (got.Total == done) != end || end && got.Left != 0 {
			t.Errorf("after %s: got %+v, want %d bytes done", f.Name, got, done)
		}
	}
}

// addWrites adds an entry for each element to the index.
func addWrites(t testing.TB, x *Index, writes []kv.MapWrites) {
	t.Helper()
	testkit.NoError(t, addFile(t, x, fileOf(x.last.SeqNo+1, writes)))
}

func addFile(t testing.TB, x *Index, file []byte) error {
	return x.add(t.Context(), &batch{}, follow.EntriesInPlace(bytes.NewReader(file), int64(len(file)), ledger.Name{Start: x.last.SeqNo + 1}, x.next()))
}

// fileOf returns an incomplete ledger file with an entry for each element.
func fileOf(first synod.SeqNo, writes []kv.MapWrites) []byte {
	file := make([]byte, 8)
	id := synod.TxID{View: 2, SeqNo: first - 1}
	for _, m := range writes {
		id.SeqNo++
		public := kv.AppendDomain(ledger.AppendPublicHeader(nil, id.SeqNo, [32]byte{}, [32]byte{}), &kv.WriteSet{Maps: []kv.MapWrites{m}}, true)
		file = append(file, ledger.Build(0, [16]byte{}, ledger.IV(id), public, nil)...)
	}
	return file
}

// TestOldHistoryGoesAndPresentRowsStay writes a row once, and then many others again and again.
func TestOldHistoryGoesAndPresentRowsStay(t *testing.T) {
	const own, gov = "public:t", "public:ccf.gov.t"
	x, _ := newIndex(t)
	x.historyMax = 10_000
	random, state := rand.New(rand.NewPCG(1, 2)), map[string]map[string]string{own: {}, gov: {}} //nolint:gosec // a seeded test
	states := []map[string]map[string]string{nil}                                                // by seqno
	merges := 0
	for round := range 60 {
		var writes []kv.MapWrites
		for i := range 20 {
			m, key := kv.MapWrites{Name: []string{own, own, own, gov}[i%4]}, strconv.Itoa(random.IntN(8))
			if round == 0 || i == 1 || i == 2 { // only written once; after the first round, also removed
				key = fmt.Sprint(round, "-", i/3)
			}
			state = map[string]map[string]string{own: maps.Clone(state[own]), gov: maps.Clone(state[gov])}
			if round > 0 && i != 1 && (i == 2 || random.IntN(3) == 0) {
				m.Removes = [][]byte{[]byte(key)}
				delete(state[m.Name], key)
			} else {
				state[m.Name][key] = strconv.Itoa(len(states))
				m.Writes = []kv.Write{{Key: []byte(key), Value: []byte(state[m.Name][key])}}
			}
			writes, states = append(writes, m), append(states, state)
		}
		since := x.Since(own)
		addWrites(t, x, writes)
		if x.Since(own) != since {
			merges++
			wantOnlyRecentHistory(t, x, own)
		}
		for table, first := range map[string]synod.SeqNo{own: max(x.Since(own), 1), gov: 4} {
			for _, at := range []synod.SeqNo{first, (first + x.last.SeqNo) / 2, x.last.SeqNo} {
				rows, _, err := x.Rows(t.Context(), Query{Table: table, At: at})
				testkit.NoError(t, err)
				got := map[string]string{}
				for _, r := range rows {
					got[string(r.Key)] = string(r.Value)
				}
				if !maps.Equal(got, states[at][table]) {
					t.Fatalf("%s at %d of %s: got %v, want %v", table, at, x.last, got, states[at][table])
				}
			}
		}
	}
	// The index forgets when it has doubled, which is after about 25 rounds here.
	writes, _ := countWrites(t, x, own)
	if merges < 2 || writes > 450 || x.Since(gov) != 0 {
		t.Errorf("got %d of 900 writes after %d merges, and the history of governance since %d", writes, merges, x.Since(gov))
	}
}

// wantOnlyRecentHistory checks the index of that test just after it has forgotten.
func wantOnlyRecentHistory(t *testing.T, x *Index, table string) {
	t.Helper()
	writes, keys := countWrites(t, x, table)
	entries := x.last.SeqNo - x.Since(table)
	earlier, _, err := x.Around(t.Context(), table, x.Since(table))
	testkit.NoError(t, err)
	if writes > 120 || keys > 25 || entries < 50 || entries > 200 || earlier != 0 {
		t.Errorf("at %s: got %d writes to %d keys, the history of %d entries, and an earlier change at %d", x.last, writes, keys, entries, earlier)
	}
}

// countWrites returns how many writes to a table the index has, and to how many keys.
func countWrites(t *testing.T, x *Index, table string) (writes, keys int) {
	t.Helper()
	seen := map[string]bool{}
	prefix := tablePrefix(kindWrite, table)
	testkit.NoError(t, scan(t.Context(), x.runs, prefix, prefix, func(c *cursor) (bool, error) {
		writes++
		seen[string(c.key)] = true
		return true, nil
	}))
	return writes, len(seen)
}

func TestTableThatOnlyGrowsKeepsItsHistory(t *testing.T) {
	x, _ := newIndex(t)
	x.historyMax = 1
	for i := range byte(5) {
		addWrites(t, x, []kv.MapWrites{{Name: "public:t", Writes: []kv.Write{{Key: []byte{i}}}}})
	}
	if since := x.Since("public:t"); since != 0 || x.horizon != 4 || x.runs[0].level == 0 {
		t.Errorf("got history since %d with the horizon at %d and %d merges, want all, at 4 and some", since, x.horizon, x.runs[0].level)
	}
}

// BenchmarkAdd is the cost of one write of 200 bytes, to a new key or to one of a few.
func BenchmarkAdd(b *testing.B) {
	for _, keys := range []int{1 << 40, 1000} {
		b.Run(fmt.Sprint("keys=", keys), func(b *testing.B) {
			x, _ := newIndex(b)
			x.historyMax = 8 << 20
			writes := make([]kv.MapWrites, 10_000)
			for b.Loop() {
				for i := range writes {
					writes[i] = kv.MapWrites{Name: "public:records", Writes: []kv.Write{{Key: fmt.Append(nil, rand.IntN(keys)), Value: make([]byte, 200)}}} //nolint:gosec // keys of a benchmark
				}
				addWrites(b, x, writes)
			}
			b.ReportMetric(float64(sizeOf(x.runs))/1e6, "MB")
			b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(x.last.SeqNo), "µs/write")
		})
	}
}

func TestPagesListEveryMatchingRow(t *testing.T) {
	x, _ := newIndex(t)
	m := kv.MapWrites{Name: "public:t", Writes: []kv.Write{{}}} // key and value may be empty
	for i := range 250 {
		m.Writes = append(m.Writes, kv.Write{Key: []byte{0, byte(i)}, Value: fmt.Appendf(nil, "\x00%d%%'", i)})
	}
	addWrites(t, x, []kv.MapWrites{m})
	for contains, want := range map[string]int{"": 251, "7%'": 25, "\x00\xf0": 1, "__": 0} {
		var all []Row
		for q, more := (Query{Table: "public:t", At: 1, Contains: []byte(contains)}), true; more; {
			var rows []Row
			var err error
			rows, more, err = x.Rows(t.Context(), q)
			testkit.NoError(t, err)
			if all = append(all, rows...); more {
				q.After = rows[RowsMax-1].ID
			}
		}
		if len(all) != want {
			t.Errorf("%d rows have %q, want %d", len(all), contains, want)
		}
	}
}

func TestServicesShareNothing(t *testing.T) {
	_, files := newIndex(t)
	s := New(t.TempDir())
	known := ""
	for _, service := range "abcdaeab" {
		testkit.NoError(t, s.With(t.Context(), string(service), func(x *Index) error {
			if names, _ := x.Names(t.Context(), 1); len(names) > 0 {
				known += string(service)
			}
			_, err := x.Update(t.Context(), files, recordedTail, time.Time{})
			return err
		}))
	}
	if testkit.NoError(t, s.Close()); known != "aa" {
		t.Errorf("these found a filled index: %q", known)
	}
}

func TestLongNameOfATableIsNotStoredWithEachWrite(t *testing.T) {
	x, _ := newIndex(t)
	long := "public:" + strings.Repeat("n", 32<<10)
	written := []kv.MapWrites{{Name: long + "a"}, {Name: long + "b"}}
	for i := range 2 * RowsMax {
		m := &written[i%2]
		m.Writes = append(m.Writes, kv.Write{Key: fmt.Append(nil, i)})
	}
	file := fileOf(1, written)
	testkit.NoError(t, addFile(t, x, file))
	if sizeOf(x.runs) > 2*int64(len(file)) {
		t.Errorf("a ledger of %d bytes has an index of %d", len(file), sizeOf(x.runs))
	}
	names := testkit.Must(x.Names(t.Context(), 2))
	for i, m := range written {
		rows, more, err := x.Rows(t.Context(), Query{Table: m.Name, At: 2})
		testkit.NoError(t, err)
		_, later, err := x.Around(t.Context(), m.Name, 0)
		testkit.NoError(t, err)
		if names[i] != m.Name || len(rows) != RowsMax || more || later != rows[0].TxID.SeqNo {
			t.Errorf("table %d: got a name of %d bytes, %d rows, more: %t, and a change at %d", i, len(names[i]), len(rows), more, later)
		}
	}
}

func TestCompletedFileIsReadOnlyFromWhereTheTailHasEnded(t *testing.T) {
	x, files := newIndex(t)
	f := testkit.Must(files[0].Open(t.Context()))
	content := testkit.Must(os.ReadFile(f.Name()))
	testkit.NoError(t, f.Close())
	s := testkit.Must(ledger.NewScanner(bytes.NewReader(content), int64(len(content)), 1))
	testkit.Must(s.Next())
	testkit.NoError(t, addFile(t, x, append(make([]byte, 8), content[8:s.Offset()]...)))

	dir := t.TempDir()
	clear(content[8:s.Offset()]) // whoever reads this entry again fails
	testkit.NoError(t, os.WriteFile(filepath.Join(dir, files[0].Name), content, 0o600))
	completed := testkit.Must(nodefiles.Dirs{Ledgers: []string{dir}}.Ledger(t.Context(), 1))
	_, err := x.readFiles(t.Context(), &batch{}, completed, time.Now())
	name, _ := ledger.ParseName(files[0].Name)
	if err != nil || x.last.SeqNo != name.End {
		t.Errorf("got %s, %v, want the end of %s", x.last, err, name)
	}
}
