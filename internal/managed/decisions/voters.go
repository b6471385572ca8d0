package decisions

import (
	"bytes"
	"context"
	"encoding/json"

	"synod/internal/managed/model"
	"synod/internal/store/tables"
)

const (
	// addedMembers has the members that a proposal has added. All others are founders.
	addedMembers = tables.GovPrefix + "synod.added_members"
	// allFoundersCount is the rule in constitutions/managed/resolve.js that networks of earlier releases lack.
	allFoundersCount = "voters.size + awaited) return"
)

// stateRow is a present row of a governance table.
type stateRow struct{ key, value []byte }

func stateRows(ctx context.Context, db model.Querier, network int64, table string) ([]stateRow, error) {
	return model.RowsOf(ctx, db, func(row model.Scanner) (r stateRow, err error) {
		err = row.Scan(&r.key, &r.value)
		if err == nil {
			r.value, err = unpack(r.value)
		}
		return r, err
	}, "SELECT key, value FROM state WHERE network = ? AND name = ?", network, table)
}

// electorate returns the number of active members who are no operators, and the IDs of the founders who count in
// every vote although they are not active.
func electorate(ctx context.Context, db model.Querier, network int64) (active int, awaited map[string]bool, err error) {
	members, err := stateRows(ctx, db, network, tables.Members)
	if err != nil {
		return 0, nil, err
	}
	awaited = map[string]bool{}
	for _, m := range members {
		var info tables.MemberInfo
		unreadable := json.Unmarshal(m.value, &info) != nil
		switch {
		case unreadable:
		case tables.IsVoter(info.Status, info.MemberData):
			active++
		case info.Status == tables.MemberAccepted && !tables.IsOperator(info.MemberData):
			awaited[string(m.key)] = true
		}
	}
	added, err := stateRows(ctx, db, network, addedMembers)
	for _, m := range added {
		delete(awaited, string(m.key))
	}
	if err != nil || len(awaited) == 0 {
		return active, nil, err
	}
	constitution, err := stateRows(ctx, db, network, tables.Constitution)
	if err != nil || len(constitution) == 0 || !bytes.Contains(constitution[0].value, []byte(allFoundersCount)) {
		return active, nil, err
	}
	return active, awaited, nil
}
