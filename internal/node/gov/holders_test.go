package gov_test

import (
	"fmt"
	"testing"

	"synod/constitutions"
	"synod/internal/base/holders"
	"synod/internal/lab/testkit"
	"synod/internal/node/gov"
	"synod/internal/store/kv"
)

func TestListHasEachPermitInForceAndThoseThatHaveEndedLast(t *testing.T) {
	const many = 2500
	s := newPeople(t, constitutions.Default(), 1)
	s.setStatus("Open")
	put := func(table, prefix, row string, count int) {
		s.write(func(tx *kv.Tx) {
			for i := range count {
				tx.Put(table, fmt.Appendf(nil, "%s/%d", prefix, i), []byte(row))
			}
		})
	}
	put(holders.GivenPermits, "given", "true", many)
	put(holders.GivenPermits, "overruled", "true", 1)
	put(holders.VotedPermits, "overruled", "false", 1)
	for _, table := range holders.PermitTables {
		put(table, "earlier", "false", many)
	}
	put(holders.GivenPermits, "withdrawn", "false", 100)
	tx := s.store.Begin()
	defer tx.Release()
	listed := testkit.Must(gov.Holders(tx, nil)).Permits
	for _, want := range []struct {
		prefix    string
		count     int
		isInForce bool
	}{{"given", many, true}, {"withdrawn", 100, false}, {"overruled", 1, false}} {
		for i := range want.count {
			isInForce, isListed := listed[fmt.Sprintf("%s/%d", want.prefix, i)]
			if !isListed || isInForce != want.isInForce {
				t.Fatalf("%s/%d: listed %t, in force %t", want.prefix, i, isListed, isInForce)
			}
		}
	}
	if len(listed) >= 2*many {
		t.Errorf("the list has %d permits, so it grows with each that has ended", len(listed))
	}
}
