package decisions

import (
	"path/filepath"
	"testing"

	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

func TestOnlyTheConstitutionsMarkHidesAVoter(t *testing.T) {
	s := newStore(t, filepath.Join(t.TempDir(), "index"))
	r := &indexer{store: s, ctx: t.Context(), key: "bank"}
	if err := r.begin(); err != nil {
		t.Fatal(err)
	}
	defer r.abort()
	for _, row := range []struct{ table, key, value string }{
		{tables.Members, "operator", `{"status":"Active","member_data":{"is_operator":true}}`},
		{tables.Members, "first", `{"status":"Active"}`},
		{tables.Members, "second", `{"status":"Active","member_data":{"isOperator":true}}`},
		{tables.MemberCerts, "second", "a certificate"},
		{tables.ProposalsInfo, "id", `{"state":"Accepted","proposer_id":"second","final_votes":{"first":true,"second":true}}`},
	} {
		r.cursor.id.SeqNo++
		writes := []kv.MapWrites{{Name: row.table, Writes: []kv.Write{{Key: []byte(row.key), Value: []byte(row.value)}}}}
		w := &writer{ctx: r.ctx, tx: r.tx, network: r.cursor.network, entry: entry{r.cursor.id, writes}}
		if err := w.add(); err != nil {
			t.Fatal(err)
		}
	}
	if err := r.tx.Commit(); err != nil {
		t.Fatal(err)
	}
	p, err := s.proposal(t.Context(), "bank", "id")
	if err != nil || p.For != 2 || p.Voters != 2 || p.Proposer == "operator" {
		t.Errorf("got %+v, %v, want 2 of 2 votes, and a proposer that is not the operator", p, err)
	}
}
