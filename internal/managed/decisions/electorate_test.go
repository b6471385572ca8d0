package decisions

import (
	"encoding/json"
	"path/filepath"
	"testing"

	"synod/constitutions"
	"synod/internal/lab/testkit"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

func TestInactiveFoundersCountOnlyUnderTheManagedConstitution(t *testing.T) {
	for want, text := range map[int]string{2: constitutions.Managed(), 1: "export function resolve() {}"} {
		constitution, err := json.Marshal(text)
		testkit.NoError(t, err)
		s := newStore(t, filepath.Join(t.TempDir(), "index"))
		r := &indexer{store: s, ctx: t.Context(), key: "bank", cursor: cursor{first: 1}, found: true}
		testkit.NoError(t, r.begin())
		for _, row := range []struct{ table, key, value string }{
			{tables.Constitution, string(tables.UnitKey()), string(constitution)},
			{tables.Members, "operator", `{"status":"Accepted","member_data":{"is_operator":true}}`},
			{tables.Members, "active", `{"status":"Active"}`},
			{tables.Members, "founder", `{"status":"Accepted"}`},
			{tables.Members, "invited", `{"status":"Accepted"}`},
			{addedMembers, "invited", "0"},
			{tables.ProposalsInfo, "id", `{"state":"Open","proposer_id":"active"}`},
		} {
			r.cursor.id.SeqNo++
			writes := []kv.MapWrites{{Name: row.table, Writes: []kv.Write{{Key: []byte(row.key), Value: []byte(row.value)}}}}
			w := &writer{ctx: r.ctx, tx: r.tx, network: r.cursor.network, entry: entry{r.cursor.id, writes}}
			testkit.NoError(t, w.add())
		}
		testkit.NoError(t, r.tx.Commit())
		p, err := s.proposal(t.Context(), "bank", "id")
		if err != nil || p.Voters != want {
			t.Errorf("got %d voters and %v, want %d", p.Voters, err, want)
		}
	}
}
