package decisions

import (
	"path/filepath"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

func TestOnlyTheOperatorsRoutineActionsFoldAway(t *testing.T) {
	const (
		snapshot = `{"name":"trigger_snapshot"}`
		passed   = `{"state":"Accepted","proposer_id":"operator"}`
	)
	row := func(table, key, value string) kv.MapWrites {
		return kv.MapWrites{Name: table, Writes: []kv.Write{{Key: []byte(key), Value: []byte(value)}}}
	}
	s := newStore(t, filepath.Join(t.TempDir(), "index"))
	for name, c := range map[string]struct {
		actions, info string
		folded        int
	}{
		"routine":          {snapshot + `,{"name":"remove_node"}`, passed, 1},
		"one other action": {snapshot + `,{"name":"set_user"}`, passed, 0},
		"a second name":    {`{"name":"set_user","Name":"trigger_snapshot"}`, passed, 0},
		"opening":          {`{"name":"transition_service_to_open"}`, passed, 0},
		"no actions":       {"", passed, 0},
		"of a member":      {snapshot, `{"state":"Accepted","proposer_id":"alice"}`, 0},
		"open":             {snapshot, `{"state":"Open","proposer_id":"operator"}`, 0},
		"failed":           {snapshot, `{"state":"Failed","proposer_id":"operator"}`, 0},
		"voted on":         {snapshot, `{"state":"Accepted","proposer_id":"operator","ballots":{"alice":""}}`, 0},
	} {
		r := &indexer{store: s, ctx: t.Context(), key: name}
		testkit.NoError(t, r.begin())
		for _, writes := range [][]kv.MapWrites{
			{row(tables.Members, "operator", `{"status":"Active","member_data":{"is_operator":true}}`)},
			{row(tables.Members, "alice", `{"status":"Active","member_data":{"name":"operator"}}`)},
			{row(tables.Proposals, "id", `{"actions":[`+c.actions+`]}`), row(tables.ProposalsInfo, "id", c.info)},
		} {
			r.cursor.id.SeqNo++
			w := &writer{ctx: r.ctx, tx: r.tx, network: r.cursor.network, entry: entry{r.cursor.id, writes}}
			testkit.NoError(t, w.add())
		}
		testkit.NoError(t, r.tx.Commit())
		for fold, want := range map[bool]int{false: 1, true: 1 - c.folded} {
			page, err := s.List(t.Context(), name, Query{Limit: 10, FoldHousekeeping: fold})
			if err != nil || len(page.Proposals) != want || page.Total != 1 || page.Housekeeping != c.folded {
				t.Errorf("%s, fold %v: got %+v and %v, want %d of 1 listed, and %d as housekeeping", name, fold, page, err, want, c.folded)
			}
		}
	}
}
