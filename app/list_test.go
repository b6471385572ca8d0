package app_test

import (
	"errors"
	"slices"
	"testing"

	"synod"
	"synod/app"
	"synod/internal/lab/testkit"
	"synod/internal/store/kv"
)

// filled returns a transaction in which each key's value is its position.
func filled[K any](t *testing.T, m app.Map[K, int], keys ...K) app.Tx {
	t.Helper()
	tx := kv.New().Begin()
	t.Cleanup(tx.Release)
	for i, key := range keys {
		if err := m.Put(tx, key, i); err != nil {
			t.Fatal(err)
		}
	}
	return tx
}

// expectList follows the cursors in both directions, with pages of each size.
func expectList[K any](t *testing.T, m app.Map[K, int], tx app.Tx, o app.ListOptions[K], want ...int) {
	t.Helper()
	for _, o.Reverse = range []bool{false, true} {
		for o.Limit = 1; o.Limit <= len(want)+1; o.Limit++ {
			var got []int
			pages := max(1, (len(want)+o.Limit-1)/o.Limit)
			for range pages {
				page := testkit.Must(m.List(tx, o))
				for _, item := range page.Items {
					got = append(got, item.Value)
				}
				o.After = page.Cursor
			}
			if !slices.Equal(got, want) || o.After != "" {
				t.Fatalf("%+v: got %v, want %v and no cursor", o, got, want)
			}
		}
		slices.Reverse(want)
	}
}

func TestListPagesThroughTuples(t *testing.T) {
	type options = app.ListOptions[app.Tuple]
	m := app.MapOf[app.Tuple, int]("m")
	tx := filled(t, m, []app.Tuple{{}, {"a"}, {"a", -1}, {"a", 200}, {"a", 256}, {"a", 300}, {"a\x00", 1}, {"ab", 1}}...)
	a := &app.Tuple{"a"}
	expectList(t, m, tx, options{}, 0, 1, 2, 3, 4, 5, 6, 7)
	expectList(t, m, tx, options{Prefix: a}, 1, 2, 3, 4, 5)
	expectList(t, m, tx, options{Prefix: a, From: &app.Tuple{}, To: &app.Tuple{"z"}}, 1, 2, 3, 4, 5)
	expectList(t, m, tx, options{Prefix: a, From: &app.Tuple{"a", 200}, To: &app.Tuple{"a", 300}}, 3, 4)
	expectList(t, m, tx, options{Prefix: a, From: &app.Tuple{"ab"}})
	expectList(t, m, tx, options{From: &app.Tuple{"a", 300}}, 5, 6, 7)
	expectList(t, m, tx, options{To: &app.Tuple{}})
}

func TestListPagesThroughBytes(t *testing.T) {
	m := app.MapWith("m", app.StringCodec(), app.JSONCodec[int]())
	tx := filled(t, m, "", "a", "a\x00", "a\xff", "a\xff\xff", "b", "\xff\x01")
	expectList(t, m, tx, app.ListOptions[string]{Prefix: new("a")}, 1, 2, 3, 4)
	expectList(t, m, tx, app.ListOptions[string]{Prefix: new("a\xff")}, 3, 4)
	expectList(t, m, tx, app.ListOptions[string]{To: new("")})
	expectList(t, app.MapOf[[]byte, int]("m"), tx, app.ListOptions[[]byte]{Prefix: &[]byte{0xff}}, 6)
	if _, err := app.MapOf[app.Tuple, int]("m").List(tx, app.ListOptions[app.Tuple]{}); err == nil {
		t.Error("strings were read as tuples")
	}
}

func TestListRefusesForeignCursorsAndWrongLimits(t *testing.T) {
	m := app.MapOf[string, int]("m")
	tx := filled(t, m, "a1", "b1", "b2", "c1")
	cursor := testkit.Must(m.List(tx, app.ListOptions[string]{Prefix: new("b"), Limit: 1})).Cursor
	for i, o := range []app.ListOptions[string]{
		{After: cursor, Prefix: new("c")},
		{After: cursor, Prefix: new("a"), Reverse: true},
		{After: cursor, From: new("b2")},
		{After: "?"},
		{After: "\n"},
		{Limit: -1},
		{Limit: 10001},
	} {
		_, err := m.List(tx, o)
		var wire *synod.Error
		if !errors.As(err, &wire) || wire.Status != 400 {
			t.Errorf("options %d: got %v, want 400", i, err)
		}
	}
}

func listError[K any](keys app.Codec[K]) error {
	_, err := app.MapWith("m", keys, app.StringCodec()).List(mapTx{}, app.ListOptions[K]{})
	return err
}

func TestListRefusesKeysThatDoNotSort(t *testing.T) {
	own := app.StringCodec()
	own.Encode = func(s string) ([]byte, error) { return []byte("own" + s), nil }
	for i, err := range []error{listError(app.Uint64Codec()), listError(app.JSONCodec[int]()), listError(app.JSONCodec[string]()), listError(own)} {
		if !errors.Is(err, app.ErrUnsortedKeys) {
			t.Errorf("codec %d: got %v", i, err)
		}
	}
	declared := app.MapWith("m", own, app.JSONCodec[int]()).Sorted()
	expectList(t, declared, filled(t, declared, "a", "b", "c"), app.ListOptions[string]{From: new("b")}, 1, 2)
}

func TestListInReverseNeedsAReaderThatCan(t *testing.T) {
	_, err := app.MapOf[string, int]("m").List(mapTx{}, app.ListOptions[string]{Reverse: true})
	if !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("got %v", err)
	}
}
