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
		want, _ := DigestsOf(tx.Tx, JoinPolicyTables)
		if got, err := cache.Of(tx); err != nil || got != want || tx.read != wantRead {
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

// digestsAfter commits a row, and returns the digests. The cache must give the same.
func digestsAfter(t *testing.T, s *kv.Store, cache *DigestCache, table, value string) Digests {
	t.Helper()
	write := s.Begin()
	defer write.Release()
	write.Put(table, tables.UnitKey(), []byte(value))
	if err := s.Commit(write.WriteSet(), synod.TxID{View: 2, SeqNo: s.Tip().SeqNo + 1}); err != nil {
		t.Fatal(err)
	}
	tx := s.Begin()
	defer tx.Release()
	want, err := DigestsOf(tx, JoinPolicyTables)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := cache.Of(tx); err != nil || got != want {
		t.Errorf("cached digests after %s in %s: got %+v, %v, want %+v", value, table, got, err, want)
	}
	return want
}

// A forged entry can have the ID of the true one, and anybody can fill the cache while it is applied.
func TestCachedDigestsEndWithTheirEpoch(t *testing.T) {
	var cache DigestCache
	s := kv.New()
	digestsAfter(t, s, &cache, tables.Shares, "first")
	forged := digestsAfter(t, s, &cache, tables.Shares, "forged")
	s.Rollback(synod.TxID{View: 2, SeqNo: 1})
	if digestsAfter(t, s, &cache, tables.Shares, "true") == forged {
		t.Error("got the digests of the forged shares, want others")
	}
}
