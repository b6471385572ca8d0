package founding

import (
	"testing"

	"synod"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// counted notes whether a table was read.
type counted struct {
	*kv.Tx
	read bool
}

func (c *counted) ForEach(name string, visit func(key, value []byte) bool) {
	c.read = true
	c.Tx.ForEach(name, visit)
}

func TestDigestsAreComputedOnlyAfterAChange(t *testing.T) {
	var cache DigestCache
	check := func(s *kv.Store, view synod.View, table string, wantRead bool) {
		t.Helper()
		id := synod.TxID{View: view, SeqNo: s.Tip().SeqNo + 1}
		write := s.Begin()
		defer write.Release()
		write.Put(table, []byte(id.String()), []byte("{}"))
		if err := s.Commit(write.WriteSet(), id); err != nil {
			t.Fatal(err)
		}
		tx := &counted{Tx: s.Begin()}
		defer tx.Release()
		want, _ := DigestsOf(tx.Tx, nil)
		if got, err := cache.Of(tx, nil); err != nil || got != want || tx.read != wantRead {
			t.Errorf("%s at %s: got %+v, %v, read %t, want %+v", table, id, got, err, tx.read, want)
		}
	}
	check(kv.New(), 2, tables.Modules, true)
	s := kv.New() // another history, with the same seqno
	check(s, 3, tables.Modules, true)
	for _, table := range []string{tables.Users, tables.Shares, tables.Members, tables.BoundShares, tables.SynodPrefix + "gov.x"} {
		check(s, 3, table, true)
		check(s, 3, "records", false)
	}
}
