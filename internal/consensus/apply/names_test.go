package apply

import (
	"errors"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"synod"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// randomWrites has a transaction write to maps with any names, keys and values.
func randomWrites(r *rand.Rand, tx *kv.Tx) {
	text := func(most int) []byte {
		b := make([]byte, r.IntN(most))
		for i := range b {
			b[i] = byte(r.Uint32()) //nolint:gosec // a test's numbers are small
		}
		return b
	}
	for range 1 + r.IntN(4) {
		name := []string{"", "public:"}[r.IntN(2)] + string(text(4))
		if r.IntN(50) == 0 {
			name += strings.Repeat("n", kv.NameMax)
		}
		for range r.IntN(4) {
			if key := text(3); r.IntN(3) == 0 {
				tx.Delete(name, key)
			} else {
				tx.Put(name, key, text(20))
			}
		}
	}
}

// TestReceiveWhatIsOrdered: a follower takes every entry that a leader orders, and those
// that a leader without a rule for names has ordered. Both see the same.
func TestReceiveWhatIsOrdered(t *testing.T) {
	leader, follower := newFixture(), newFixture()
	r := rand.New(rand.NewPCG(1, 2)) //nolint:gosec // a seeded test
	refusals := 0
	for range 3000 {
		tx := leader.store.Begin()
		randomWrites(r, tx)
		if !tx.Written() {
			tx.Release()
			continue
		}
		id := synod.TxID{View: 2, SeqNo: leader.store.Tip().SeqNo + 1}
		p := Prepare(tx, [32]byte{})
		if p.Refused() != nil {
			refusals++
			p = &Prepared{tx: tx, ws: p.ws, frame: layOut(p.ws, [32]byte{})} // as a release before the rule did
		}
		entry, err := leader.Order(p, id)
		if err != nil {
			t.Fatal(err)
		}
		tx.Release()
		rec, err := follower.Receive(entry)
		if err != nil {
			t.Fatalf("entry %s of %+v: %v", id, p.ws, err)
		}
		if !reflect.DeepEqual(plainOf(rec.WriteSet), plainOf(p.ws)) {
			t.Fatalf("entry %s writes %+v, want %+v", id, rec.WriteSet, p.ws)
		}
		follower.Install(id, rec.WriteSet)
	}
	if follower.Tree.Root() != leader.Tree.Root() {
		t.Error("the trees differ")
	}
	if refusals < 1000 {
		t.Errorf("only %d transactions have names that are refused", refusals)
	}
}

// plainOf is a write set as text, in which no bytes and none at all are the same.
func plainOf(ws *kv.WriteSet) map[string]string {
	all := map[string]string{}
	for _, m := range ws.Maps {
		for _, w := range m.Writes {
			all[m.Name+"\n"+string(w.Key)] = "=" + string(w.Value)
		}
		for _, k := range m.Removes {
			all[m.Name+"\n"+string(k)] = "removed"
		}
	}
	return all
}

func TestPrepareRefusesInvalidMapNames(t *testing.T) {
	f := newFixture()
	for name, why := range map[string]string{
		"\xff":                            `the map "\xff" cannot be written to: its name is not UTF-8 text`,
		"public:a\nb\xc3":                 `the map "public:a\nb\xc3" cannot be written to: its name is not UTF-8 text`,
		strings.Repeat("n", kv.NameMax+1): `the map "` + strings.Repeat("n", 100) + `"… cannot be written to: its name has 65537 bytes; the maximum is 65536`,
		tables.Signatures:                 "the map public:ccf.internal.signatures is reserved for signatures",
		tables.COSESignatures:             "the map public:ccf.internal.cose_signatures is reserved for signatures",
		tables.Tree:                       "the map public:ccf.internal.tree is reserved for signatures",
	} {
		tx := f.store.Begin()
		put(name, "k", "v")(tx)
		p := Prepare(tx, [32]byte{})
		if err := p.Refused(); !errors.Is(err, ErrRefused) || err.Error() != why {
			t.Errorf("%.20q: %v, want %s", name, err, why)
		}
		if _, err := f.Order(p, synod.TxID{View: 2, SeqNo: 1}); !errors.Is(err, ErrRefused) {
			t.Errorf("%.20q is ordered: %v", name, err)
		}
		tx.Release()
	}
}
