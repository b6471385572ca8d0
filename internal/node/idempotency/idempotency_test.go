package idempotency

import (
	"encoding/hex"
	"reflect"
	"slices"
	"strconv"
	"testing"
	"time"

	"synod"
	"synod/app"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

var now = time.Unix(1_800_000_000, 0)

// request returns a request with a key, and its response.
func request(t *testing.T, caller *app.Caller, key string) (*Key, *app.Context) {
	t.Helper()
	c := app.NewContext(t.Context(), &app.Request{Method: "POST", Header: app.Header{{Name: Header, Value: key}}}, nil, nil, nil)
	c.Caller = caller
	c.Status(201)
	c.Text("body")
	c.SetFinalHeader("at", "{txid}")
	k, err := KeyOf(c, "/add")
	if err != nil {
		t.Fatal(err)
	}
	return k, c
}

func write(t *testing.T, s *kv.Store, f func(*kv.Tx)) {
	t.Helper()
	tx := s.Begin()
	defer tx.Release()
	f(tx)
	if err := s.Commit(tx.WriteSet(), synod.TxID{View: 2, SeqNo: s.Tip().SeqNo + 1}); err != nil {
		t.Fatal(err)
	}
}

// Later releases must find and read the rows of this one, or a retry during an upgrade runs twice.
func TestRowKeepsItsFormat(t *testing.T) {
	const want = "39ac5aecbd6d1df4afa1c3b39d02d83f42643daec351361486d289b50c205828 " +
		"0100c90000d2496b000000000000000000000000c7e9a9a4e5d3be3ab36e47b89947ac4e4fdfd34c1b39e3d5bf09879cf197d3c6" +
		"010c636f6e74656e742d747970650a746578742f706c61696e01026174067b747869647d626f6479"
	k, c := request(t, &app.Caller{ID: "ann"}, "1")
	s := kv.New()
	write(t, s, func(tx *kv.Tx) { k.Put(tx, c, now) })
	tx := s.Begin()
	defer tx.Release()
	value, _ := tx.Get(tables.Idempotency, k.row[:])
	if got := hex.EncodeToString(k.row[:]) + " " + hex.EncodeToString(value); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	r, err := k.Find(tx)
	if err != nil || r.SeqNo != 1 || !r.Time.Equal(now) || !reflect.DeepEqual(r.Response, c.Response()) || !slices.Equal(r.Final, c.FinalHeaders()) {
		t.Errorf("got %+v, %v", r, err)
	}
	for n := range len(value) - len("body") {
		if _, err := decode(value[:n], 1); err == nil {
			t.Errorf("the first %d bytes are accepted", n)
		}
	}
}

func TestSurplusIsFair(t *testing.T) {
	users := func(names string) (list []*app.Caller) {
		for _, name := range names {
			list = append(list, &app.Caller{ID: string(name)})
		}
		return list
	}
	for name, x := range map[string]struct {
		callers []*app.Caller // of each write
		room    int           // in records
		lost    []int
	}{
		"there is room":        {users("abb"), 3, nil},
		"one caller has most":  {users("aabbbbb"), 4, []int{2, 3, 4}},
		"two have most":        {users("abbbccc"), 5, []int{1, 4}},
		"each has one":         {users("dcba"), 2, []int{0, 1}},
		"strangers share room": {append(users("aa"), &app.Caller{Cert: []byte{1}}, &app.Caller{Cert: []byte{2}}, &app.Caller{Cert: []byte{3}}, nil), 4, []int{2, 3}},
	} {
		s := kv.New()
		var keys []*Key
		for i, caller := range x.callers {
			k, c := request(t, caller, strconv.Itoa(i))
			write(t, s, func(tx *kv.Tx) { k.Put(tx, c, now) })
			k.retry, k.since = true, s.Tip().SeqNo
			keys = append(keys, k)
		}
		write(t, s, func(tx *kv.Tx) { Forget(tx, Surplus(tx, now, x.room*weightMin)) })
		tx := s.Begin()
		for i, k := range keys {
			r, err := k.Find(tx)
			if lost := slices.Contains(x.lost, i); lost != (r == nil) || lost != (err != nil) {
				t.Errorf("%s: write %d has %+v, %v; lost: %v", name, i, r, err, lost)
			}
		}
		// The losses of others do not make a new key look forgotten.
		k, _ := request(t, &app.Caller{ID: "z"}, "new")
		k.retry = true
		if r, err := k.Find(tx); r != nil || err != nil {
			t.Errorf("%s: a new key has %+v, %v", name, r, err)
		}
		tx.Release()
	}
}

// secret is a name that does not print.
type secret string

func (secret) GoString() string { return "***" }

func TestOtherCallersFindNoRecord(t *testing.T) {
	token := func(keyIssuer, claims string) *app.Caller {
		return &app.Caller{JWT: &app.JWTIdentity{KeyIssuer: keyIssuer, Payload: []byte(claims)}}
	}
	for name, x := range map[string]struct {
		first, other *app.Caller
		refused      bool
	}{
		// A key's constraint can name another issuer.
		"an issuer names another":   {token("a", `{"iss":"a","sub":"ann"}`), token("b", `{"iss":"a","sub":"ann"}`), true},
		"issuers name nobody":       {token("a", `{"sub":"ann"}`), token("b", `{"sub":"ann"}`), false},
		"names that print the same": {&app.Caller{Custom: secret("ann")}, &app.Caller{Custom: secret("eve")}, false},
	} {
		s := kv.New()
		first, c := request(t, x.first, "1")
		write(t, s, func(tx *kv.Tx) { first.Put(tx, c, now) })
		other, _ := request(t, x.other, "1")
		tx := s.Begin()
		if r, err := other.Find(tx); r != nil || (err != nil) != x.refused {
			t.Errorf("%s: got %+v, %v", name, r, err)
		}
		tx.Release()
	}
}
