package founding

import (
	"testing"

	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

func TestAccessDigestCoversTheNamedPublicTables(t *testing.T) {
	var cache DigestCache
	s := kv.New()
	last := digestsAfter(t, s, &cache, tables.Endpoints, `{"openapi":{"x-synod-access-tables":["public:admins","public:roles.*","public:ccf.int*","private","*"]}}`)
	for _, step := range []struct {
		table   string
		changes bool
	}{
		{"public:admins", true},
		{"public:admins", true}, // the same row, written again
		{"public:admins2", false},
		{"public:roles.reader", true},
		{"private", false},
		{tables.Tree, false},
	} {
		now := digestsAfter(t, s, &cache, step.table, "x")
		if got := now.Access != last.Access; got != step.changes {
			t.Errorf("a write to %s changes the digest: got %t, want %t", step.table, got, step.changes)
		}
		last.Access = now.Access
		if now != last {
			t.Errorf("the digests that earlier releases compare: got %+v, want %+v", now, last)
		}
	}
}

func TestNoAccessDigestWithoutAValidName(t *testing.T) {
	for _, openapi := range []string{`{}`, `""`, `{"x-synod-access-tables":7}`, `{"x-synod-access-tables":["private"]}`} {
		if got := digestsAfter(t, kv.New(), &DigestCache{}, tables.Endpoints, `{"openapi":`+openapi+`}`); got.Access != "" {
			t.Errorf("%s: got the digest %s, want none", openapi, got.Access)
		}
	}
}
