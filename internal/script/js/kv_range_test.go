package js

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"synod"
	"synod/app"
	"synod/internal/store/kv"
)

func TestRangeReturnsItsPartOrAnError(t *testing.T) {
	const rows = `const m = ccf.kv.rows; for (const k of ["c", "", "a", "b"]) m.set(S(k), S(k + "!"));
		const keys = (o) => m.range({ limit: 9, ...o }).map(([k, v]) => (eq(T(v), T(k) + "!"), T(k) || "_")).join("");`
	onBackends(t, func(t *testing.T, s *service) {
		scripts(t, s, map[string]string{
			"bounds": rows + `eq(keys({}), "_abc"); eq(keys({ from: undefined, to: undefined, reverse: undefined }), "_abc");
				eq(keys({ from: S("a"), to: S("c") }), "ab"); eq(keys({ from: S("a"), to: S("c"), reverse: true }), "ba");
				eq(keys({ from: S(""), reverse: true }), "cba_"); eq(keys({ to: S("") }), ""); eq(keys({ from: S("c"), to: S("a") }), "");`,
			"limits": rows + `eq(keys({ limit: 0 }), ""); eq(keys({ limit: 2, reverse: true }), "cb"); eq(keys({ limit: 2 ** 53 }), "_abc");`,
			"copies": rows + `new Uint8Array(m.range({ limit: 1 })[0][1]).fill(0); eq(keys({}), "_abc");`,
			"long":   `for (let i = 0; i < 600; i++) ccf.kv.long.set(S("" + i), S("")); eq(T(ccf.kv.long.range({ limit: 999 })[599][0]), "99");`,
			"past":   `eq(T(ccf.historical.getStateRange(1, 3, 3, 9)[0].kv.t.range({ reverse: true, limit: 5 })[0][1]), "2.3");`,
			"arguments": rows + `throws(() => m.range(), "TypeError: Passed 0 arguments, but expected 1");
				throws(() => m.range(null), "TypeError: range: the argument must be an object, such as { from, to, reverse, limit: 100 }");
				for (const limit of [undefined, null, -1, 0.5, NaN, Infinity, "1", 1n]) {
					throws(() => keys({ limit }), 'TypeError: range: "limit" must be a whole number, 0 or more');
				}
				const detached = S("a"); detached.transfer();
				for (const name of ["from", "to"]) for (const bound of [null, "a", new Uint8Array(1), detached]) {
					throws(() => keys({ [name]: bound }), 'TypeError: range: "' + name + '" must be an ArrayBuffer or undefined');
				}
				throws(() => keys({ reverse: "false" }), 'TypeError: range: "reverse" must be true, false or undefined');
				throws(() => keys({ prefix: S("a") }), 'TypeError: range: "prefix" is not an option; use from, to, reverse and limit');
				throws(() => m.range({ get limit() { throw "mine" } }), "mine");`,
			"a getter cannot change the table": rows + `eq(m.range({ get limit() { try { ccf.kv["ccf.gov.x"].size } catch {} return 9 } }).length, 4);`,
		})
	})
}

// rangeTable is a table that CallGov may read.
const rangeTable = "public:ccf.gov.rows"

// callWithTable runs statements in which m is rangeTable.
func callWithTable(t testing.TB, e *Engine, tx app.Tx, statements string) error {
	source := fmt.Sprintf("export function f() { const m = ccf.kv[%q]; %s }", rangeTable, statements)
	_, err := e.CallGov(t.Context(), GovCall{Module: "m", Source: source, Function: "f", Access: GovReadOnly, Tx: tx})
	return err
}

func commitKeys(t testing.TB, s *kv.Store, keys ...string) {
	t.Helper()
	tx := s.Begin()
	defer tx.Release()
	for _, key := range keys {
		tx.Put(rangeTable, []byte(key), make([]byte, 100))
	}
	if err := s.Commit(tx.WriteSet(), synod.TxID{View: 2, SeqNo: s.Tip().SeqNo + 1}); err != nil {
		t.Fatal(err)
	}
}

func TestRangeReadsOnlyWhatItVisits(t *testing.T) {
	e := newTestEngine(t, Wasm2Go)
	for options, conflicts := range map[string]string{
		`limit: 0`:                "",
		`limit: 2`:                "abcd",
		`limit: 2, reverse: true`: "defg",
		`limit: 9, reverse: true, to: ccf.strToBuf("d")`: "abc",
		`limit: 9, to: new ArrayBuffer(0)`:               "",
	} {
		for key := range strings.SplitSeq("abcdefg", "") {
			s := kv.New()
			commitKeys(t, s, "b", "d", "f")
			tx := s.Begin()
			if err := callWithTable(t, e, tx, "m.range({"+options+"})"); err != nil {
				t.Fatal(err)
			}
			commitKeys(t, s, key)
			if err := s.Check(tx); errors.Is(err, kv.ErrConflict) != strings.Contains(conflicts, key) {
				t.Errorf("{%s}, then a write of %s: got %v", options, key, err)
			}
			tx.Release()
		}
	}
}

// endlessTx has tables without an end, and cannot read in reverse.
type endlessTx struct {
	app.Tx
	value   []byte
	visited atomic.Int64
}

func (tx *endlessTx) Range(_ string, _, _ []byte, visit func(k, v []byte) bool) {
	for visit(nil, tx.value) {
		tx.visited.Add(1)
	}
}

func TestRangeEndsAtTheHeapLimit(t *testing.T) {
	tx := &endlessTx{Tx: newFakeTx(), value: make([]byte, 1<<20)}
	// The second range fits only if the first has freed its entries.
	err := callWithTable(t, newTestEngine(t, Wasm2Go), tx, `try { m.range({ limit: 1e9 }) } catch (e) { throw m.range({ limit: 9 }).length + " " + e }`)
	if x := exceptionOf(t, err); x == nil || x.Reason != "9 "+ReasonOutOfMemory {
		t.Errorf("got %v", err)
	}
}

func TestRangeEndsAtTheTimeLimit(t *testing.T) {
	tx := &endlessTx{Tx: newFakeTx()}
	e := newEngineOn(t, Wasm2Go, Config{Now: func() time.Time { return time.Unix(tx.visited.Load(), 0) }})
	err := callWithTable(t, e, tx, `try { m.range({ limit: 1e9 }) } catch {}`)
	if !isTimeout(err) || tx.visited.Load() > entriesPerPoll {
		t.Errorf("got %v after %d entries", err, tx.visited.Load())
	}
}

func TestRangeThrowsIfTheTransactionCannotReverse(t *testing.T) {
	err := callWithTable(t, newTestEngine(t, Wasm2Go), &endlessTx{Tx: newFakeTx()}, `m.range({ limit: 1, reverse: true })`)
	if err == nil || !strings.Contains(err.Error(), "needs a method RangeReverse") {
		t.Errorf("got %v", err)
	}
}

// BenchmarkRange400 is a call that reads one page of 400 entries.
func BenchmarkRange400(b *testing.B) {
	e, s := newTestEngine(b, Wasm2Go), kv.New()
	for i := range 1000 {
		commitKeys(b, s, fmt.Sprint("invoice-", i))
	}
	for b.Loop() {
		tx := s.Begin()
		if err := callWithTable(b, e, tx, `m.range({ limit: 400, reverse: true })`); err != nil {
			b.Fatal(err)
		}
		tx.Release()
	}
}
