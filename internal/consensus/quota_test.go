package consensus

import (
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"synod/internal/consensus/apply"
	"synod/internal/lab/testkit"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// quotaGroup has one node, whose limit a test sets.
type quotaGroup struct {
	*group
	node  *member
	limit atomic.Int64
}

func newQuotaGroup(t *testing.T) *quotaGroup {
	q := &quotaGroup{}
	q.group = newGroupOf(t, 1, time.Minute, func(_ *group, c *Config) {
		c.Quota = func() Quota { return Quota{Limit: q.limit.Load(), Node: "small"} }
	})
	q.node = q.leader()
	return q
}

// submit orders a user's transaction, and waits for its commit.
func (q *quotaGroup) submit(tx *kv.Tx) error {
	p := apply.Prepare(tx, [32]byte{})
	defer p.Release()
	p.ByUser = true
	_, _, _, err := q.node.SubmitAndWait(q.t.Context(), p, false)
	return err
}

// sizes has the sizes of values by their keys.
type sizes map[string]int

const deleted = -1

func (q *quotaGroup) begin(rows sizes) *kv.Tx {
	tx := q.node.store.Begin()
	for key, size := range rows {
		if size == deleted {
			tx.Delete("rows", []byte(key))
		} else {
			tx.Put("rows", []byte(key), make([]byte, size))
		}
	}
	return tx
}

func TestFullStoreRefusesOnlyGrowth(t *testing.T) {
	q := newQuotaGroup(t)
	testkit.NoError(t, q.submit(q.begin(sizes{"ballast": 2 * reserveMin, "a": 1000, "b": 1000, "c": 1, "d": 1, "e": 1, "f": 1})))
	for _, c := range []struct {
		name    string
		beyond  int64 // by how much the state exceeds the limit
		rows    sizes
		refused bool
	}{
		{"a key that fits", -2000, sizes{"fits": 1000}, false},
		{"a key that does not", -500, sizes{"new": 1000}, true},
		{"a larger value", 0, sizes{"a": 2000}, true},
		{"an equal value", 2 * reserveMin, sizes{"a": 1000}, false},
		{"a renamed key", 2 * reserveMin, sizes{"b": deleted, "B": 1000}, false},
		{"a delete", 2 * reserveMin, sizes{"c": deleted}, false},
		{"a delete of nothing", 2 * reserveMin, sizes{"absent": deleted}, false},
		{"a delete with a note", 0, sizes{"d": deleted, "note": 300}, false},
		{"the same after the reserve", reserveMin, sizes{"e": deleted, "second note": 300}, true},
		{"a delete as a pretext", 0, sizes{"f": deleted, "new": 2 * smallWrite}, true},
	} {
		var before int64
		testkit.NoError(t, q.node.Do(t.Context(), func() { before = q.node.store.Size().State }))
		q.limit.Store(before - c.beyond)
		tip, tx := q.node.store.Tip(), q.begin(c.rows)
		tx.Put(tables.Idempotency, []byte(c.name), make([]byte, 200))
		err := q.submit(tx)
		full, refused := errors.AsType[*StoreFullError](err)
		switch {
		case refused != c.refused || !refused && err != nil:
			t.Errorf("%s: got %v, want a refusal: %v", c.name, err, c.refused)
		case refused && (q.node.store.Tip() != tip || full.Node != "small" || full.State%sizeStep != 0):
			t.Errorf("%s: got %+v at %s, after %s", c.name, full, q.node.store.Tip(), tip)
		}
	}
	if got := q.node.RefusedForState(); got != 4 {
		t.Errorf("got %d refusals, want 4", got)
	}

	q.limit.Store(1)
	stale := q.begin(sizes{"new": 1000})
	stale.Has("rows", []byte("a"))
	testkit.NoError(t, q.submit(q.begin(sizes{"a": 1000})))
	if err := q.submit(stale); !errors.Is(err, kv.ErrConflict) {
		t.Errorf("got %v, want a conflict before a refusal", err)
	}
	q.committed(q.write("not by a user", "is never refused"), q.node)
}

// A deleted key has a place in its map until the commit, also if it was absent, and the map keeps that place.
func TestDeletesDoNotGrowAFullStore(t *testing.T) {
	q := newQuotaGroup(t)
	const count = 1000
	present, renames, absent := sizes{}, sizes{}, sizes{}
	for i := range count {
		present[fmt.Sprint("a", i)] = 0
		renames[fmt.Sprint("a", i)] = deleted
		renames[fmt.Sprint("b", i)] = 0
		absent[fmt.Sprint("c", i)] = deleted
	}
	testkit.NoError(t, q.submit(q.begin(present)))
	limit := q.node.store.Size().State
	q.limit.Store(limit)
	for name, rows := range map[string]sizes{"renames": renames, "deletes of nothing": absent} {
		err := q.submit(q.begin(rows))
		if _, refused := errors.AsType[*StoreFullError](err); !refused {
			t.Errorf("%s: got %v, and %d bytes beyond the limit", name, err, q.node.store.Size().State-limit)
		}
	}
	for key := range present {
		present[key] = deleted
	}
	testkit.NoError(t, q.submit(q.begin(present)))
}

func TestOverwritesWaitForTheValuesThatASnapshotKeeps(t *testing.T) {
	q := newQuotaGroup(t)
	const count, size = 8, reserveMin / 2
	write := func(i, size int) error { return q.submit(q.begin(sizes{fmt.Sprint(i): size})) }
	for i := range count {
		testkit.NoError(t, write(i, size))
	}
	q.limit.Store(q.node.store.Size().State)
	snapshot := q.node.store.Begin()
	testkit.NoError(t, write(0, size))
	testkit.NoError(t, write(1, size))
	if err := write(2, size); !errors.Is(err, ErrTooMuch) {
		t.Fatalf("got %v with %+v, want ErrTooMuch", err, q.node.store.Size())
	}
	testkit.NoError(t, write(3, deleted))

	snapshot.Release()
	// No commit comes that could free the old values.
	q.eventually("an overwrite after the snapshot", func() bool { return write(2, size) == nil })
}

func TestDeletesLetOverwritesPassOnlyForAnotherReserve(t *testing.T) {
	q := Quota{Limit: 100 * reserveMin}
	reserve := q.Reserve()
	for name, c := range map[string]struct {
		size   kv.Size
		effect kv.Effect
		waits  bool
	}{
		"a delete with a counter":    {kv.Size{State: q.Limit, Old: 2 * reserve}, kv.Effect{Deletes: true, Removed: 100, Written: 100}, false},
		"the same after its reserve": {kv.Size{State: q.Limit, Old: 2*reserve + 1}, kv.Effect{Deletes: true, Removed: 100, Written: 100}, true},
		"the same after many notes":  {kv.Size{State: q.Limit + reserve, Old: reserve + 1}, kv.Effect{Deletes: true, Removed: 100, Written: 100}, true},
		"a delete as a pretext":      {kv.Size{State: q.Limit, Old: 3 * reserve}, kv.Effect{Deletes: true, Written: smallWrite}, true},
		"a large delete as one":      {kv.Size{State: q.Limit, Old: 3 * reserve}, kv.Effect{Deletes: true, Removed: 4 * reserve, Written: reserve}, true},
		"a delete of nothing":        {kv.Size{State: q.Limit, Old: 3 * reserve}, kv.Effect{Deletes: true}, true},
		"a delete alone":             {kv.Size{State: q.Limit, Old: 3 * reserve}, kv.Effect{Deletes: true, Removed: 100}, false},
	} {
		if got := q.awaitsOld(c.size, c.effect); got != c.waits {
			t.Errorf("%s: got %v, want %v", name, got, c.waits)
		}
	}
}
