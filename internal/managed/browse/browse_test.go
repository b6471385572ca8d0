package browse

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	_ "modernc.org/sqlite" // the driver of the index

	"synod"
	"synod/internal/managed/backup"
	"synod/internal/store/check"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
)

// recorded is a ledger that CCF wrote, through two recoveries. Its last file is incomplete.
const recorded = "../../store/check/testdata/ledger"

func recordedTail(_ context.Context, since synod.SeqNo) ([]byte, error) {
	if since > 156 {
		return make([]byte, 8), nil
	}
	return os.ReadFile(filepath.Join(recorded, "ledger_156"))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newIndex(t *testing.T) (*Index, []backup.SourceFile) {
	t.Helper()
	x := &Index{file: filepath.Join(t.TempDir(), "index")}
	must(t, x.reset(t.Context(), "service"))
	t.Cleanup(func() { must(t, x.remove()) })
	files, err := backup.Dirs{Ledgers: []string{recorded}, Unfinished: true}.Ledger(t.Context(), 1)
	must(t, err)
	return x, files
}

// TestIndexEqualsReplayAtEveryTransaction compares each changed table with a replay of the ledger.
func TestIndexEqualsReplayAtEveryTransaction(t *testing.T) {
	x, files := newIndex(t)
	for _, known := range [][]backup.SourceFile{files[3:], files} { // the first files arrive later
		for more := true; more; {
			var err error
			more, err = x.Update(t.Context(), known, recordedTail, time.Time{})
			must(t, err)
		}
	}
	state := map[string]map[string]string{}
	_, err := check.Replay(t.Context(), func(e *ledger.Entry, _ *check.Verifier) error {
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
			must(t, err)
			for _, r := range rows {
				got[string(r.Key)] = string(r.Value)
			}
			if !maps.Equal(got, want) {
				t.Errorf("%s at %s differs: %d rows, want %d", m.Name, e.TxID, len(got), len(want))
			}
		}
		return err
	}, recorded)
	must(t, err)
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

func TestFullIndexKeepsRoomForGovernance(t *testing.T) {
	x, files := newIndex(t)
	grow := func(size int64) error {
		must(t, os.Truncate(x.file, size))
		_, err := x.Update(t.Context(), files, recordedTail, time.Time{}) // one file
		return err
	}
	must(t, errors.Join(grow(1<<20), grow(indexBytesMax+4096)))
	if own, gov := x.End("public:records"), x.End("public:ccf.gov.modules"); own.SeqNo != 11 || gov.SeqNo != 20 {
		t.Errorf("the application's tables end at %s, those of governance at %s", own, gov)
	}
	if err := grow(2 * indexBytesMax); !errors.Is(err, ErrFull) {
		t.Errorf("got %v, want %v", err, ErrFull)
	}
}

func TestPagesListEveryMatchingRow(t *testing.T) {
	x, _ := newIndex(t)
	tx, err := x.db.BeginTx(t.Context(), nil)
	must(t, err)
	w, err := newWriter(t.Context(), tx)
	must(t, err)
	m := kv.MapWrites{Name: "t", Writes: []kv.Write{{}}} // key and value may be empty
	for i := range 250 {
		m.Writes = append(m.Writes, kv.Write{Key: []byte{0, byte(i)}, Value: fmt.Appendf(nil, "\x00%d%%'", i)})
	}
	must(t, errors.Join(w.maps(t.Context(), 1, []kv.MapWrites{m}), tx.Commit()))
	for contains, want := range map[string]int{"": 251, "7%'": 25, "\x00\xf0": 1, "__": 0} {
		var all []Row
		for q, more := (Query{Table: "t", At: 1, Contains: []byte(contains)}), true; more; {
			var rows []Row
			rows, more, err = x.Rows(t.Context(), q)
			must(t, err)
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
		must(t, s.With(t.Context(), string(service), func(x *Index) error {
			if names, _ := x.Names(t.Context(), 1); len(names) > 0 {
				known += string(service)
			}
			_, err := x.Update(t.Context(), files, recordedTail, time.Time{})
			return err
		}))
	}
	if must(t, s.Close()); known != "aa" {
		t.Errorf("these found a filled index: %q", known)
	}
}
